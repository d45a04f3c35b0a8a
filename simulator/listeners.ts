import type { ApiServer } from './http/server.ts';
import type { Node } from './world/node.ts';

/**
 * The listening ports of a cluster's nodes. A port is open while it is enabled and its node is powered on.
 */
export interface Listeners {
  /**
   * Opens all ports and returns the port numbers, keyed by node name. The nodes of one address get consecutive ports
   * starting at `port`. If `port` is 0, the operating system picks free ports. If one fails, none stays open.
   */
  open(port: number): Promise<ReadonlyMap<string, number>>;
  set(node: string, wanted: boolean): void;
  powered(node: string, online: boolean): void;
  /** Closes all ports and connections, and opens the ports that were open again. */
  restart(): Promise<void>;
  /** Resolves when the ports reflect all earlier calls to `set` and `powered`. */
  settled(): Promise<void>;
  close(): Promise<void>;
}

interface Listener {
  readonly server: ApiServer;
  readonly host: string;
  port: number;
  wanted: boolean;
  powered: boolean;
}

export function createListeners(
  servers: readonly { readonly node: Node; readonly server: ApiServer; readonly host: string }[],
): Listeners {
  const listeners = new Map(
    servers.map(({ node, server, host }): [string, Listener] => [
      node.name,
      { server, host, port: 0, wanted: true, powered: true },
    ]),
  );
  let pending: Promise<unknown> = Promise.resolve();

  function change(node: string, changes: Partial<Pick<Listener, 'wanted' | 'powered'>>): void {
    const listener = listeners.get(node);
    if (!listener) throw new Error(`node ${node} has no port of its own; use listen: perNode`);
    Object.assign(listener, changes);
    pending = pending.then(async () => {
      if (listener.wanted && listener.powered) await listener.server.listen(listener.port, listener.host);
      else await listener.server.close();
    });
  }

  async function close(): Promise<void> {
    await pending;
    for (const { server } of listeners.values()) await server.close();
  }

  return {
    async open(port) {
      try {
        for (const sharing of Map.groupBy(listeners.values(), ({ host }) => host).values()) {
          for (const [index, listener] of sharing.entries())
            listener.port = await listener.server.listen(port === 0 ? 0 : port + index, listener.host);
        }
      } catch (error) {
        await close();
        throw error;
      }
      return new Map([...listeners].map(([node, listener]) => [node, listener.port]));
    },
    set: (node, wanted) => change(node, { wanted }),
    powered: (node, powered) => change(node, { powered }),
    async restart() {
      for (const [node, { server }] of listeners) {
        pending = pending.then(() => server.close());
        change(node, {});
      }
      await pending;
    },
    settled: () => pending.then(() => undefined),
    close,
  };
}
