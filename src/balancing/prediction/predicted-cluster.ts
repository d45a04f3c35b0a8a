import { sumBy } from '../../lib/collections.ts';
import { withoutHaRefusals } from '../constraints/mobility.ts';
import { knownCopiedBytes, neededBytes } from '../constraints/volumes.ts';
import { withHiddenMemoryMoved } from '../load/hidden-memory.ts';
import { asMigrated, currentLoad, memoryChanges } from '../load/load.ts';
import { type Cluster, examined, type Guest, hasAverageCpu, withStats } from '../model/cluster.ts';
import { isRunningContainer } from '../model/guest-activity.ts';
import { type PlannedMigration, targetsOf } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/** A move, with the guest as it was on its source. */
type PredictedMove = { readonly guest: Guest; readonly target: string };

/** Applies one effect of some moves to a cluster in which the guests are already relocated. */
type PredictionStep = (cluster: Cluster, moves: readonly PredictedMove[]) => Cluster;

/** The new node of each guest that moves, by VMID. */
type Targets = ReadonlyMap<number, string>;

/** Predicts the cluster for the failover check, which needs only memory and replicas. */
export function predictCapacity(cluster: Cluster, targets: Targets): Cluster {
  return predict(cluster, targets, [reverseReplication, shiftMemory]);
}

/**
 * Predicts the cluster for the next step or round of a plan. The sources' disks are not free yet, because they are
 * deleted only after a migration has succeeded. The averages that Optimize compares stay as they are.
 */
export function predictDuringRun(migrations: readonly PlannedMigration[], before: ClusterIndex): Cluster {
  if (migrations.length === 0) return before.cluster;
  const fillDisksAsPlanned = shiftDisks(
    ({ target }) => target,
    1,
    (guests) => neededBytes(guests, before),
  );
  const steps = [reverseReplication, shiftMemory, shiftCpuDemand, fillDisksAsPlanned];
  return withHiddenMemoryMoved(predict(before.cluster, targetsOf(migrations), steps), before);
}

/** Predicts what Proxmox would report once a drain or a return has ended, so that the guests can move again. */
export function predictAfterRun(cluster: Cluster, targets: Targets): Cluster {
  const moved = new Map(targets);
  for (const { vmid, node } of cluster.guests) if (moved.get(vmid) === node) moved.delete(vmid);
  if (!cluster.guests.some(({ vmid }) => moved.has(vmid))) return cluster;
  const steps = [
    reverseReplication,
    allowReturn,
    restartContainers,
    shiftMemory,
    shiftCpuUse,
    fillTargetDisks,
    freeSourceDisks,
  ];
  return predict({ ...cluster, guests: cluster.guests.map(withoutHaRefusals) }, moved, steps);
}

function predict(cluster: Cluster, targets: Targets, steps: readonly PredictionStep[]) {
  const moves = cluster.guests.flatMap((guest) => {
    const target = targets.get(guest.vmid);
    return target === undefined ? [] : [{ guest, target }];
  });
  return steps.reduce((known, step) => step(known, moves), relocate(cluster, targets));
}

/** Puts the guests and their HA services on their targets, which is all that rules need. */
export function relocate(cluster: Cluster, targets: Targets): Cluster {
  function placed<T extends Pick<Guest, 'vmid' | 'node'>>(each: T): T {
    const node = targets.get(each.vmid);
    return node === undefined ? each : { ...each, node };
  }
  const ha = { ...cluster.ha, services: cluster.ha.services.map(placed) };
  return { ...cluster, ha, guests: cluster.guests.map(placed) };
}

/** Returns a step that changes each moved guest. `reversed` replaces its target by its source in a list of nodes. */
function changeGuests(
  change: (guest: Guest, reversed: (nodes: readonly string[]) => readonly string[]) => Guest,
): PredictionStep {
  return (cluster, moves) => {
    const sources = new Map(moves.map(({ guest }) => [guest.vmid, guest.node]));
    const guests = cluster.guests.map((guest) => {
      const source = sources.get(guest.vmid);
      if (source === undefined) return guest;
      return change(guest, (nodes) => nodes.map((name) => (name === guest.node ? source : name)));
    });
    return { ...cluster, guests };
  };
}

/** If a guest moves to its replication target, Proxmox reverses the direction of the replication job. */
const reverseReplication = changeGuests((guest, reversed) => {
  const { replicationTargets: all, disabledReplicationTargets: disabled } = guest;
  const replicationTargets = all && reversed(all);
  return {
    ...guest,
    replicationTargets,
    ...(disabled && { disabledReplicationTargets: reversed(disabled) }),
  };
});

/** The node that a guest has left suits it, too. */
const allowReturn = changeGuests((guest, reversed) => {
  const examination = examined(guest);
  if (!examination?.allowedNodes) return guest;
  return { ...guest, examination: { ...examination, allowedNodes: reversed(examination.allowedNodes) } };
});

/** A restarted container counts with its whole memory limit towards a `placement.overcommit` that a user has chosen. */
const restartContainers = changeGuests((guest) =>
  isRunningContainer(guest) ? { ...guest, uptimeSeconds: 0, arrivedByRestart: true } : guest,
);

const shiftMemory: PredictionStep = (cluster, moves) => {
  const added = memoryChanges(moves);
  const migrated = changeGuests((guest) => asMigrated(guest, guest.node))(cluster, moves);
  return withStats(migrated, ({ name, stats }) => ({
    memoryUsedBytes: Math.max(0, stats.memoryUsedBytes + (added.get(name) ?? 0)),
  }));
};

/** Shifts what Proxmox would report as a node's CPU use, which is at most 100%. */
const shiftCpuUse: PredictionStep = (cluster, moves) =>
  withStats(cluster, ({ name, stats }) => {
    const share = stats.cpuUsedShare + addedCpus(name, moves) / Math.max(1, stats.cpuThreads);
    return { cpuUsedShare: Math.min(1, Math.max(0, share)) };
  });

/** Shifts the CPU use without a cap, and the load averages, so that an overloaded target shows. */
const shiftCpuDemand: PredictionStep = (cluster, moves) =>
  withStats(cluster, ({ name, stats }) => {
    const cpus = addedCpus(name, moves);
    const shifted = (average: number) => Math.max(0, average + cpus);
    const [one, five, fifteen] = stats.loadAverage;
    const shiftedShare = (share: number) => Math.max(0, share + cpus / Math.max(1, stats.cpuThreads));
    return {
      cpuUsedShare: shiftedShare(stats.cpuUsedShare),
      ...(hasAverageCpu(stats) && { presentCpuShare: shiftedShare(stats.presentCpuShare) }),
      loadAverage: [shifted(one), shifted(five), shifted(fifteen)],
    };
  });

function addedCpus(node: string, moves: readonly PredictedMove[]): number {
  const signOf = ({ guest, target }: PredictedMove) => Number(target === node) - Number(guest.node === node);
  return sumBy(moves, (move) => signOf(move) * currentLoad(move.guest).busyCpus);
}

const fillTargetDisks = shiftDisks(({ target }) => target, 1);
const freeSourceDisks = shiftDisks(({ guest }) => guest.node, -1);

function shiftDisks(
  nodeOf: (move: PredictedMove) => string,
  sign: 1 | -1,
  bytesOf = knownCopiedBytes,
): PredictionStep {
  return (cluster, moves) => {
    const index = { storage: (name: string) => cluster.storages.find((each) => each.name === name) };
    const guestsAt = (node: string) =>
      moves.filter((move) => nodeOf(move) === node).map(({ guest }) => guest);
    const storages = cluster.storages.map((storage) => {
      const fills = storage.fills?.map((fill) => {
        const bytes = bytesOf(guestsAt(fill.node), index).get(storage.name) ?? 0;
        return { ...fill, usedBytes: Math.max(0, fill.usedBytes + sign * bytes) };
      });
      return fills ? { ...storage, fills } : storage;
    });
    return { ...cluster, storages };
  };
}
