import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import { listMigrations } from '../../../src/proxmox/inventory/listed-migrations.ts';
import type { TaskEntry } from '../../../src/proxmox/responses/cluster.ts';

/** Reads a task list for a cluster whose guests are all readable. */
export function migrationsIn(
  tasks: readonly TaskEntry[],
  { guests, ha }: Pick<Cluster, 'guests' | 'ha'>,
  now: number,
) {
  const find = (vmid: number) => guests.find((guest) => guest.vmid === vmid);
  return listMigrations(
    tasks,
    { nodeOf: (vmid) => find(vmid)?.node, serviceOf: (vmid) => find(vmid)?.ha, rules: ha.rules },
    now,
  );
}
