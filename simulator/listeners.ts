import type { ApiServer } from './http/server.ts';
import type { Node } from './world/node.ts';

/**
 * The listening ports of a cluster's nodes. A port is open while it is enabled and its node is powered on.
 */
export interface Listeners {
  /**
   * Opens all ports and returns the port numbers, keyed by node name. The nodes get consecutive ports
   * starting at `port`. If `port` is 0, the operating system picks free ports.
   */
  open(port: number): Promise<ReadonlyMap<string, number>>;
  set(node: string, wanted: boolean): void;
  powered(node: string, online: boolean): void;
  /** Resolves when the ports reflect all earlier calls to `set` and `powered`. */
  settled(): Promise<void>;
  close(): Promise<void>;
}

interface Listener {
  readonly server: ApiServer;
  port: number;
  wanted: boolean;
  powered: boolean;
}

export function createListeners(
  servers: readonly { readonly node: Node; readonly server: ApiServer }[],
  host: string,
): Listeners {
  const listeners = new Map(
    servers.map(({ node, server }): [string, Listener] => [
      node.name,
      { server, port: 0, wanted: true, powered: true },
    ]),
  );
  let pending: Promise<unknown> = Promise.resolve();

  function change(node: string, changes: Partial<Pick<Listener, 'wanted' | 'powered'>>): void {
    const listener = listeners.get(node);
    if (!listener) throw new Error(`node ${node} has no port of its own; use listen: perNode`);
    Object.assign(listener, changes);
    pending = pending.then(async () => {
      if (listener.wanted && listener.powered) await listener.server.listen(listener.port, host);
      else await listener.server.close();
    });
  }

  return {
    async open(port) {
      let next = port;
      for (const listener of listeners.values()) {
        listener.port = await listener.server.listen(next, host);
        if (next !== 0) next += 1;
      }
      return new Map([...listeners].map(([node, listener]) => [node, listener.port]));
    },
    set: (node, wanted) => change(node, { wanted }),
    powered: (node, powered) => change(node, { powered }),
    settled: () => pending.then(() => undefined),
    async close() {
      await pending;
      for (const { server } of listeners.values()) await server.close();
    },
  };
}
