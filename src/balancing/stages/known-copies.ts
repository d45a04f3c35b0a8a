import { sumBy, unique } from '../../lib/collections.ts';
import { hasUnsizedCopy, rankOfRestart } from '../constraints/copy-time.ts';
import { hasAvoidableCopy, replicaFault } from '../constraints/unknown-copies.ts';
import { COMPARABLE_GAIN } from '../load/minimum-gain.ts';
import { withSpared } from '../model/attempt-settings.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import { type BalanceSettings, type Plan, type Resource, targetsOf } from '../model/plan.ts';
import { movesGuestOff } from '../model/urgency.ts';
import { mustRestart } from '../optimize/problem/unit.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import type { PlanFor } from './after-failures.ts';

/**
 * Makes a plan of Optimize. If it has a copy of unknown length, this plans again
 * without such copies, and returns the second plan if that does the job (docs/development/decisions/cslb.md#unknown-copies).
 */
export function preferKnownCopies(cluster: Cluster, settings: BalanceSettings, planFor: PlanFor): Plan {
  if (!(settings.localDisks || settings.replicatedDisks)) return planFor(settings);
  const plan = withoutRestartsForGuess(cluster, settings, planFor);
  if (plan.migrations.length === 0) return plan;
  const index = indexCluster(cluster, { ...settings, unknownCopies: 'Avoid' as const });
  if (!guestsWithTargets(plan, index).some(({ guest, target }) => hasAvoidableCopy(guest, target, index)))
    return plan;
  const cautiousPlan = planFor(index.settings);
  return isPreferable(cautiousPlan, plan, index) ? cautiousPlan : plan;
}

function guestsWithTargets({ migrations }: Plan, index: ClusterIndex) {
  return [...targetsOf(migrations)].flatMap(([vmid, target]) => {
    const guest = index.guest(vmid);
    return guest ? [{ guest, target }] : [];
  });
}

/** Makes a plan that restarts no container of another node only to make room where a drained guest's guessed disk fits. */
function withoutRestartsForGuess(cluster: Cluster, settings: BalanceSettings, planFor: PlanFor): Plan {
  const plan = planFor(settings);
  const index = indexCluster(cluster, settings);
  const isLeaving = ({ node }: Guest) => isDrained(node, settings.placement);
  const isBystander = (guest: Guest) => mustRestart(guest) && !isLeaving(guest);
  const movedIn = (each: Plan) => guestsWithTargets(each, index).map(({ guest }) => guest);
  const restartedGuests = movedIn(plan).filter(isBystander);
  if (
    restartedGuests.length === 0 ||
    !movedIn(plan).some((guest) => isLeaving(guest) && hasUnsizedCopy(guest, index))
  )
    return plan;
  const neededGuests = movedIn(planFor({ ...settings, unknownCopies: 'Ignore' }));
  if (restartedGuests.every((guest) => neededGuests.includes(guest))) return plan;
  const sparedGuests = cluster.guests.filter((guest) => isBystander(guest) && !neededGuests.includes(guest));
  return planFor(
    withSpared(
      settings,
      sparedGuests.map(({ vmid }) => vmid),
    ),
  );
}

/** Whether the cautious plan takes a target above `relieveAbove`, and further than the first plan does. */
function overfillsTargetFurther(
  resource: Resource,
  cautiousPlan: Plan,
  plan: Plan,
  { settings }: ClusterIndex,
): boolean {
  const maxUseOf = (node: string) =>
    Math.max(settings.relieveAbove[resource], useOf(plan, node, resource).after);
  return cautiousPlan.migrations.some(
    ({ target }) => useOf(cautiousPlan, target, resource).after > maxUseOf(target),
  );
}

function isPreferable(cautiousPlan: Plan, plan: Plan, index: ClusterIndex): boolean {
  if (
    overfillsTargetFurther('memory', cautiousPlan, plan, index) ||
    !meetsSameNeeds(cautiousPlan, plan, index)
  )
    return false;
  // A migration that is likely to fail has no gain or cost to compare with.
  if (guestsWithTargets(plan, index).some(({ guest, target }) => replicaFault(guest, target) === 'Failing'))
    return true;
  if (overfillsTargetFurther('cpu', cautiousPlan, plan, index)) return false;
  if (restartSeconds(cautiousPlan, index) > restartSeconds(plan, index)) return false;
  return onlyRepairs(index.settings)
    ? !disturbsMore(cautiousPlan, plan, index)
    : gainsAsMuch(cautiousPlan, plan, index);
}

/** Whether the cautious plan repairs as much, and takes guests off the same full nodes, or drains and returns the same guests. */
function meetsSameNeeds(cautiousPlan: Plan, plan: Plan, index: ClusterIndex): boolean {
  const { settings, placementRules } = index;
  if (cautiousPlan.migrations.length === 0 || cautiousPlan.unmet.after > plan.unmet.after) return false;
  if (!onlyRepairs(settings)) return reliefsOf(plan).every(({ name }) => movesGuestOff(cautiousPlan, name));
  const returningVmids = placementRules.filter(({ isReturn }) => isReturn).flatMap(({ vmids }) => vmids);
  const targets = targetsOf(cautiousPlan.migrations);
  return guestsWithTargets(plan, index).every(({ guest: { vmid, node }, target }) =>
    returningVmids.includes(vmid)
      ? targets.get(vmid) === target
      : targets.has(vmid) || !isDrained(node, settings.placement),
  );
}

function reliefsOf(plan: Plan) {
  return plan.fullNodes.filter(({ name }) => movesGuestOff(plan, name));
}

/** Whether the cautious plan restarts more containers, or separates the guests of an Affinity rule, which a maintenance only prefers. */
function disturbsMore(cautiousPlan: Plan, plan: Plan, index: ClusterIndex): boolean {
  if (restartsOf(cautiousPlan, index).length > restartsOf(plan, index).length) return true;
  const [oldTargets, newTargets] = [targetsOf(plan.migrations), targetsOf(cautiousPlan.migrations)];
  return index.placementRules.some(({ type, vmids }) => {
    const nodeCount = (targets: typeof oldTargets) =>
      unique(vmids.map((vmid) => targets.get(vmid) ?? index.guest(vmid)?.node)).length;
    return type === 'Affinity' && nodeCount(newTargets) > nodeCount(oldTargets);
  });
}

/** Whether the cautious plan achieves so much that the avoided migrations need not follow it. */
function gainsAsMuch(cautiousPlan: Plan, plan: Plan, { settings }: ClusterIndex): boolean {
  const relievedNodes = reliefsOf(plan);
  if (relievedNodes.length > 0) {
    return relievedNodes.every(({ name, resource, relieveAbove }) =>
      isComparable(useOf(cautiousPlan, name, resource).after, useOf(plan, name, resource), relieveAbove),
    );
  }
  const mayContinue = cautiousPlan.migrations.length >= settings.maxMigrations;
  const imbalance = { before: plan.imbalance.value ?? 0, after: plan.predicted.value ?? 0 };
  return mayContinue || isComparable(cautiousPlan.predicted.value ?? 0, imbalance, settings.tolerance);
}

function restartsOf(plan: Plan, index: ClusterIndex) {
  return guestsWithTargets(plan, index).filter(({ guest }) => mustRestart(guest));
}

function restartSeconds(plan: Plan, index: ClusterIndex): number {
  return sumBy(restartsOf(plan, index), ({ guest, target }) => rankOfRestart(guest, target, index));
}

/** A load or an imbalance, before and after a plan. */
interface PlannedChange {
  readonly before: number;
  readonly after: number;
}

/** Whether a figure reaches its goal, or falls about as far as in another plan. */
function isComparable(figure: number, { before, after }: PlannedChange, goal: number): boolean {
  return figure <= Math.max(goal, after, before - COMPARABLE_GAIN * (before - after));
}

function useOf({ nodes }: Plan, name: string, resource: Resource): PlannedChange {
  const node = nodes.find((each) => each.name === name);
  const before = node?.[`${resource}UsedShare`] ?? 0;
  return { before, after: node?.planned?.[`${resource}UsedShare`] ?? before };
}
