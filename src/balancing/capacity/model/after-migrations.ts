import { addTo } from '../../../lib/collections.ts';
import { copiedBytes } from '../../constraints/volumes.ts';
import { withHiddenMemoryMoved } from '../../load/hidden-memory.ts';
import { currentLoad } from '../../load/load.ts';
import { type Cluster, type ClusterStorage, type Guest, withStats } from '../../model/cluster.ts';
import { type PlannedMigration, targetsOf } from '../../model/plan.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { withGuestsMoved } from './what-if.ts';

/**
 * Predicts the cluster once its statistics show some migrations: the nodes' memory, CPU use and load averages, and
 * their local storages. The averages that Optimize compares stay as they are.
 *
 * @param index That of the cluster before the first of the migrations.
 */
export function clusterAfter(migrations: readonly PlannedMigration[], index: ClusterIndex): Cluster {
  const { cluster } = index;
  if (migrations.length === 0) return cluster;
  const targets = targetsOf(migrations);
  const moved = cluster.guests.filter(({ vmid }) => targets.has(vmid));
  const arrivals = Map.groupBy(moved, (guest) => targets.get(guest.vmid) ?? guest.node);
  const addedCpus = new Map<string, number>();
  for (const [target, guests] of arrivals) {
    for (const guest of guests) {
      addTo(addedCpus, guest.node, -currentLoad(guest).busyCpus);
      addTo(addedCpus, target, currentLoad(guest).busyCpus);
    }
  }
  const withMemory = withHiddenMemoryMoved(withGuestsMoved(cluster, targets), index);
  const withCpus = withStats(withMemory, ({ name, stats }) => {
    const cpus = addedCpus.get(name) ?? 0;
    const shifted = (average: number) => Math.max(0, average + cpus);
    const [one, five, fifteen] = stats.loadAverage;
    return {
      cpuUsedShare: Math.max(0, stats.cpuUsedShare + cpus / Math.max(1, stats.cpuThreads)),
      loadAverage: [shifted(one), shifted(five), shifted(fifteen)],
    };
  });
  return { ...withCpus, storages: withCopiedDisks(arrivals, index) };
}

/** Disks that leave a node do not count as free space, because they are deleted only after a migration has succeeded. */
function withCopiedDisks(
  arrivals: ReadonlyMap<string, readonly Guest[]>,
  index: ClusterIndex,
): readonly ClusterStorage[] {
  const copied = new Map([...arrivals].map(([node, guests]) => [node, copiedBytes(guests, index)]));
  return index.cluster.storages.map((storage) => {
    const fills = storage.fills?.map((fill) => ({
      ...fill,
      usedBytes: fill.usedBytes + (copied.get(fill.node)?.get(storage.name) ?? 0),
    }));
    return fills ? { ...storage, fills } : storage;
  });
}
