import { guestsUnderWayTo, hiddenMemoryOf, withHiddenArrivals } from '../../balancing/load/hidden-memory.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import type { MigrationContext } from '../migration-context.ts';

/** Reads the balloons of the VMs that are migrating to the target already. Their locks prevent an examination. */
export async function readArrivingBalloons(
  { proxmox, signal }: MigrationContext,
  target: string,
  index: ClusterIndex,
): Promise<Cluster> {
  const vms = guestsUnderWayTo(target, index).filter(({ type }) => type === 'qemu');
  const hiddenMemory = await Promise.all(
    vms.map(async (vm) => {
      const reading = await proxmox.readGuest(vm, signal);
      return hiddenMemoryOf(vm, index, reading.kind === 'Present' ? reading.balloonedBytes : undefined) ?? [];
    }),
  );
  return withHiddenArrivals(index.cluster, (node) => (node === target ? hiddenMemory.flat() : []));
}
