import { createHash } from 'node:crypto';
import type { ProxmoxCluster } from '../../../proxmox/proxmox-cluster.ts';
import type { Connection } from '../../../resources/credentials.ts';

/** Creates the connection to a cluster. Throws when its endpoints, credentials or certificates cannot work. */
export type OpenProxmox = (connection: OwnedConnection) => ProxmoxCluster;

interface OwnedConnection extends Connection {
  readonly requestTimeoutMs: number;
  /** The PveCluster's namespace. */
  readonly tenant: string;
}

/**
 * Keeps one connection for each PveCluster until its endpoints, credentials or certificates change. A
 * replaced connection stays open until the next call to `open`, because policies keep using it until the new
 * connection has been probed. Closing the old connection earlier would look like an outage to those policies.
 */
export type Connections = ReturnType<typeof createConnections>;

interface OpenConnection {
  readonly digest: string;
  readonly proxmox: ProxmoxCluster;
}

export function createConnections(openProxmox: OpenProxmox) {
  const current = new Map<string, OpenConnection>();
  const replaced = new Map<string, OpenConnection>();

  async function closeIn(connections: Map<string, OpenConnection>, key: string): Promise<void> {
    const known = connections.get(key);
    connections.delete(key);
    await known?.proxmox.close();
  }

  async function close(key: string): Promise<void> {
    await closeIn(replaced, key);
    await closeIn(current, key);
  }

  return {
    /**
     * Returns the PveCluster's connection, and replaces the connection if its settings have changed.
     *
     * @param request The value of the annotation with which a user requests a reconcile. A new value also
     *   replaces the connection, and thereby resets the login backoff.
     */
    async open(key: string, connection: OwnedConnection, request?: string): Promise<ProxmoxCluster> {
      const digest = createHash('sha256')
        .update(JSON.stringify([connection, request]))
        .digest('hex');
      await closeIn(replaced, key);
      const known = current.get(key);
      if (known?.digest === digest) return known.proxmox;
      if (known) {
        current.delete(key);
        replaced.set(key, known);
      }
      const proxmox = openProxmox(connection);
      current.set(key, { digest, proxmox });
      return proxmox;
    },
    close,
    async closeAll() {
      for (const key of new Set([...current.keys(), ...replaced.keys()])) await close(key);
    },
  };
}
