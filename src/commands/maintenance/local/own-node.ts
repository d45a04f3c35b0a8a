import { join } from 'node:path';
import { fieldsOf, parseFields } from '../../../lib/fields.ts';
import type { ProxmoxClient } from '../../../proxmox/client/client.ts';
import { readClusterStatus } from '../../../proxmox/responses/cluster.ts';
import { bind } from '../../../proxmox/responses/reader.ts';
import { readIfPresent } from '../../files/state-directory.ts';

interface Machine {
  /** Whether the client runs `pvesh` on this machine. */
  readonly usesLocalBackend: boolean;
  /** Where the Proxmox cluster file system is mounted, if this machine is a node. */
  readonly mountPoint: string;
}

/** Returns the names of the cluster's nodes, and which of them this command runs on. */
export async function findOwnNode(
  client: ProxmoxClient,
  { usesLocalBackend, mountPoint }: Machine,
  signal: AbortSignal,
): Promise<{ readonly own: string | undefined; readonly names: readonly string[] }> {
  const { name: clusterName, nodes } = (await readClusterStatus(bind(client, signal))).corosync;
  const names = nodes.map(({ name }) => name).sort();
  if (usesLocalBackend) return { own: nodes.find(({ isLocal }) => isLocal)?.name, names };
  const { nodename, cluster } = parseFields((await readIfPresent(join(mountPoint, '.members'))) ?? '');
  // A node of another cluster may have the same name as one of this cluster.
  const { name: ownCluster = nodename } = fieldsOf(cluster);
  return { own: ownCluster === clusterName ? names.find((name) => name === nodename) : undefined, names };
}
