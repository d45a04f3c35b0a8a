import { createHash } from 'node:crypto';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import type { Connection } from './credentials.ts';

/** Creates the connection to a cluster. Throws when its endpoints, credentials or certificates cannot work. */
export type OpenProxmox = (connection: OwnedConnection) => ProxmoxCluster;

interface OwnedConnection extends Connection {
  readonly requestTimeoutMs: number;
  /** The namespace of its PveCluster. */
  readonly tenant: string;
}

/**
 * Keeps one connection for each PveCluster until its endpoints, credentials or certificates change. A
 * replaced connection is closed only at the next `open`, because policies use it until the new one is probed.
 * Closing it earlier would look like an outage.
 */
export interface Connections {
  /**
   * Returns the PveCluster's connection, and replaces it if its settings have changed.
   *
   * @param request The token of a user's reconcile request. A new token also replaces the connection, which
   *   resets the login backoff.
   */
  open(key: string, connection: OwnedConnection, request?: string): Promise<ProxmoxCluster>;
  close(key: string): Promise<void>;
  closeAll(): Promise<void>;
}

interface OpenConnection {
  readonly digest: string;
  readonly proxmox: ProxmoxCluster;
}

export function createConnections(openProxmox: OpenProxmox): Connections {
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
    async open(key, connection, request) {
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
