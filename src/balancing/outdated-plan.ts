import { sumBy } from '../lib/collections.ts';
import { exceeds } from './constraints/budget.ts';
import { measureKeptRoom } from './constraints/kept-room.ts';
import { limitsFor, purposeOf } from './constraints/target-limits.ts';
import { currentLoad, currentNodeLoad } from './load/load.ts';
import { NOTICEABLE_CPU_SHARE } from './load/minimum-gain.ts';
import { type Guest, onlineNodes } from './model/cluster.ts';
import { type PlannedMigration, targetsOf } from './model/plan.ts';
import type { PlanBasis } from './model/plan-basis.ts';
import type { ClusterIndex } from './rules/cluster-index.ts';

/**
 * Whether an earlier plan would now use a target's kept room, or take a target out of CPU. The plan is judged by its
 * end state, because a step of an exchange may do either for a while.
 */
export function harmsTarget(
  migrations: readonly PlannedMigration[],
  basis: PlanBasis,
  index: ClusterIndex,
): boolean {
  const lacking = basis.relieves.filter(({ resource, isAboveLimit }) => isAboveLimit || resource === 'cpu');
  const limits = limitsFor(
    purposeOf(
      lacking.map(({ resource }) => resource),
      basis.repairedGuests > 0,
    ),
  );
  if (!limits.includes('Saturation')) return false;
  const targets = targetsOf(migrations);
  const moved = index.cluster.guests.filter(({ vmid }) => targets.has(vmid));
  const budgets = measureKeptRoom(index).filter(({ limit }) => limits.includes(limit));
  return onlineNodes(index.cluster).some((node) => {
    const added = (amountOf: (guest: Guest) => number) =>
      sumBy(
        moved,
        (guest) =>
          amountOf(guest) *
          (Number(targets.get(guest.vmid) === node.name) - Number(guest.node === node.name)),
      );
    if (budgets.some(({ taken, left }) => exceeds(added(taken), left(node)))) return true;
    const { cpuThreads, loadAverage } = node.stats;
    // The load average of five minutes keeps a burst from costing the plan.
    const lastingCpus = Math.min(currentNodeLoad(node).busyCpus, loadAverage[1]);
    const addedCpus = added((guest) => currentLoad(guest).busyCpus);
    return (
      index.settings.weights.cpu > 0 &&
      addedCpus >= NOTICEABLE_CPU_SHARE * cpuThreads &&
      lastingCpus + addedCpus > cpuThreads
    );
  });
}
