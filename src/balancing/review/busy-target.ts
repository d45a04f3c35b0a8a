import { sumBy } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import { exceededCpuLimit } from '../constraints/limit-check.ts';
import { presentPurpose } from '../constraints/recheck.ts';
import { limitsFor } from '../constraints/target-limits.ts';
import { currentLoad } from '../load/load.ts';
import { decidesByUse } from '../load/minimum-gain.ts';
import type { PlannedMigration } from '../model/plan.ts';
import { FULL_CAPACITY, SATURATED_SHARE } from '../model/thresholds.ts';
import { cpuSpeedOf } from '../optimize/problem/resource-load.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/**
 * Returns a phrase if a migration would take its target above all of its CPUs now. A run can last for hours, so the
 * check of the whole plan at its start is not enough.
 *
 * @param lost The plan's migrations that were dropped or have failed, and so free no CPUs.
 */
export function whyTargetIsTooBusy(
  step: PlannedMigration,
  plan: readonly PlannedMigration[],
  lost: readonly PlannedMigration[],
  index: ClusterIndex,
): string | undefined {
  const { settings } = index;
  const target = index.node(step.target);
  if (target?.availability !== 'Online' || !keepsCpuLimit(step, index)) return undefined;
  const stayed = lost.find(({ source }) => source === step.target);
  if (stayed && target.stats.cpuUsedShare >= SATURATED_SHARE)
    return `${target.name} is out of CPU, and guest ${stayed.vmid} has not left it as planned`;
  if (!stayed && belongsToExchange(step, plan)) return undefined;
  const guests = [step, ...step.companions].flatMap(({ vmid }) => index.guest(vmid) ?? []);
  // Only Optimize plans with the nodes' speeds.
  const speedOf = (node: string) => (settings.strategy === 'Optimize' ? cpuSpeedOf(node, settings) : 1);
  const busyCpus = sumBy(guests, (guest) => currentLoad(guest).busyCpus);
  const addedCpus = (busyCpus * speedOf(step.source)) / speedOf(step.target);
  const limit = exceededCpuLimit(addedCpus, target, settings, FULL_CAPACITY);
  return limit === undefined ? undefined : describeBusyTarget(target.name, limit);
}

export function describeBusyTarget(name: string, limit: number): string {
  return `${name} would need more than ${formatPercent(limit)} of its CPUs`;
}

function keepsCpuLimit(step: PlannedMigration, index: ClusterIndex): boolean {
  const { settings } = index;
  // A maintenance has no basis, and any migration of a repair may make room for another one.
  if (settings.planBasis?.repairedGuests !== 0) return false;
  if (!limitsFor(presentPurpose(step, index)).includes('Cpu')) return false;
  return (settings.strategy === 'Optimize' || decidesByUse(settings)) && settings.weights.cpu > 0;
}

/** Whether the step's target gives a guest away too, or its source has already received one and may be too full. */
function belongsToExchange(step: PlannedMigration, plan: readonly PlannedMigration[]): boolean {
  const earlier = plan.slice(0, plan.indexOf(step));
  return (
    plan.some(({ source }) => source === step.target) || earlier.some(({ target }) => target === step.source)
  );
}
