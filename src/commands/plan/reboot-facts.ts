import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { startsOnlyByOnboot } from '../../maintenance/drain/node-facts.ts';
import { type Permissions, permissions } from '../../proxmox/access/missing-privileges.ts';
import { readOnbootGuests } from '../../proxmox/nodes/restart.ts';
import { type HaOnReboot, haOnRebootOf } from '../../proxmox/nodes/shutdown-impact.ts';
import { datacenterOptions } from '../../proxmox/responses/cluster.ts';
import type { BoundReader } from '../../proxmox/responses/reader.ts';

/** What the preview of a maintenance reads from a live cluster or a snapshot, besides the failover facts. */
export interface RebootFacts {
  readonly haOnReboot: HaOnReboot;
  /** Undefined if a snapshot lacks them. */
  readonly permissions: Permissions | undefined;
  /** Reads which stopped guests the node's boot would start. */
  wouldStart(node: string): Promise<readonly Guest[]>;
}

export async function readRebootFacts(reader: BoundReader, { guests }: Cluster): Promise<RebootFacts> {
  const [options, granted] = await Promise.all([
    reader.read(datacenterOptions, '/cluster/options'),
    reader.read(permissions, '/access/permissions').catch((error: unknown) => {
      if (!isOperatorError(error, 'InvalidInput')) throw error;
      return undefined;
    }),
  ]);
  return {
    haOnReboot: haOnRebootOf(options.data),
    permissions: granted?.data,
    async wouldStart(node) {
      const stopped = guests.filter((guest) => guest.node === node && startsOnlyByOnboot(guest));
      const vmids = await readOnbootGuests(reader, stopped);
      return stopped.filter(({ vmid }) => vmids.includes(vmid));
    },
  };
}
