import { withoutHaRefusals } from '../../balancing/constraints/mobility.ts';
import { copiedBytes } from '../../balancing/constraints/volumes.ts';
import { asMigrated, memoryChanges } from '../../balancing/load/load.ts';
import { type Cluster, examined, type Guest, withStats } from '../../balancing/model/cluster.ts';
import { NO_PLACEMENT } from '../../balancing/model/placement.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { sumBy } from '../../lib/collections.ts';

/**
 * Predicts the cluster after guests have moved.
 *
 * @param targets The new node of each guest that moves, by VMID.
 */
export function afterMoves(cluster: Cluster, targets: ReadonlyMap<number, string>): Cluster {
  const moves = cluster.guests.flatMap((guest) => {
    const target = targets.get(guest.vmid);
    return target === undefined || target === guest.node ? [] : [{ guest, target }];
  });
  if (moves.length === 0) return cluster;
  const gain = (node: string, amountOf: (guest: Guest) => number) =>
    sumBy(
      moves,
      ({ guest, target }) => amountOf(guest) * (Number(target === node) - Number(guest.node === node)),
    );
  const index = indexCluster(cluster, { placement: NO_PLACEMENT, exclusions: { nodes: [] } });
  const copied = new Map(moves.map(({ guest }) => [guest, copiedBytes([guest], index)]));
  const moved: Cluster = {
    ...cluster,
    guests: cluster.guests.map((guest) =>
      movedTo(withoutHaRefusals(guest), targets.get(guest.vmid) ?? guest.node),
    ),
    ha: {
      ...cluster.ha,
      services: cluster.ha.services.map(({ vmid, node }) => ({ vmid, node: targets.get(vmid) ?? node })),
    },
    storages: cluster.storages.map((storage) => {
      const fills = storage.fills?.map((fill) => ({
        ...fill,
        usedBytes: Math.max(
          0,
          fill.usedBytes + gain(fill.node, (guest) => copied.get(guest)?.get(storage.name) ?? 0),
        ),
      }));
      return { ...storage, ...(fills && { fills }) };
    }),
  };
  const addedBytes = memoryChanges(moves);
  return withStats(moved, ({ name, stats }) => {
    const bytes = addedBytes.get(name) ?? 0;
    const busyCpus = gain(name, ({ cpuUsedShare, cpuCount }) => cpuUsedShare * cpuCount);
    return {
      memoryUsedBytes: Math.max(0, stats.memoryUsedBytes + bytes),
      cpuUsedShare: Math.min(1, Math.max(0, stats.cpuUsedShare + busyCpus / Math.max(1, stats.cpuThreads))),
    };
  });
}

/** Proxmox reverses the replication job to the target. The node that the guest leaves suits it, too. */
function movedTo(guest: Guest, target: string): Guest {
  if (target === guest.node) return guest;
  const swapped = (nodes: readonly string[]) => nodes.map((node) => (node === target ? guest.node : node));
  const examination = examined(guest);
  return {
    ...asMigrated(guest, target),
    replicationTargets: guest.replicationTargets && swapped(guest.replicationTargets),
    ...(guest.disabledReplicationTargets && {
      disabledReplicationTargets: swapped(guest.disabledReplicationTargets),
    }),
    ...(examination?.allowedNodes && {
      examination: { ...examination, allowedNodes: swapped(examination.allowedNodes) },
    }),
  };
}
