import { hasAvoidableCopy, replicaFault } from '../constraints/unknown-copies.ts';
import { fullStorage } from '../constraints/volumes.ts';
import { COMPARABLE_GAIN } from '../load/minimum-gain.ts';
import type { Cluster } from '../model/cluster.ts';
import { onlyRepairs } from '../model/goals.ts';
import { type BalanceSettings, type Plan, type Resource, targetsOf } from '../model/plan.ts';
import { movesGuestOff } from '../model/urgency.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import type { PlanFor } from './after-failures.ts';

/**
 * Makes a plan of Optimize. If it has a copy of unknown length, or one that may not fit on its target, this plans again
 * without such copies, and returns the second plan if that does the job (docs/development/decisions/cslb.md#unknown-copies).
 */
export function preferKnownCopies(cluster: Cluster, settings: BalanceSettings, planFor: PlanFor): Plan {
  const plan = planFor(settings);
  if (plan.migrations.length === 0 || !(settings.localDisks || settings.replicatedDisks)) return plan;
  const index = indexCluster(cluster, { ...settings, unknownCopies: 'Avoid' as const });
  if (!takesAvoidableRisk(plan, index)) return plan;
  const cautious = planFor(index.settings);
  return !overfills(cautious, plan, settings) && doesTheJob(cautious, plan, index) ? cautious : plan;
}

function movesOf({ migrations }: Plan, index: ClusterIndex) {
  return [...targetsOf(migrations)].flatMap(([vmid, target]) => {
    const guest = index.guest(vmid);
    return guest ? [{ guest, target }] : [];
  });
}

function takesAvoidableRisk(plan: Plan, index: ClusterIndex): boolean {
  return [...Map.groupBy(movesOf(plan, index), ({ target }) => target)].some(([target, moves]) => {
    const guests = moves.map(({ guest }) => guest);
    const mayNotFit = fullStorage(guests, target, index) !== undefined;
    return mayNotFit || guests.some((guest) => hasAvoidableCopy(guest, target, index));
  });
}

/** Whether the cautious plan takes a target's memory above `relieveAbove`, and further than the first plan does. */
function overfills(cautious: Plan, first: Plan, { relieveAbove }: BalanceSettings): boolean {
  const limitOf = (node: string) => Math.max(relieveAbove.memory, useOf(first, node, 'memory').after);
  return cautious.migrations.some(({ target }) => useOf(cautious, target, 'memory').after > limitOf(target));
}

/** Whether the cautious plan achieves so much that the avoided migrations need not follow it. */
function doesTheJob(cautious: Plan, first: Plan, index: ClusterIndex): boolean {
  const { settings } = index;
  if (cautious.migrations.length === 0 || cautious.unmet.after > first.unmet.after) return false;
  const moves = movesOf(first, index);
  const targets = targetsOf(cautious.migrations);
  if (onlyRepairs(settings)) return moves.every(({ guest }) => targets.has(guest.vmid));
  const relieved = first.fullNodes.filter(({ name }) => movesGuestOff(first, name));
  if (!relieved.every(({ name }) => movesGuestOff(cautious, name))) return false;
  // A migration that is likely to fail has no gain to compare with.
  if (moves.some(({ guest, target }) => replicaFault(guest, target) === 'Failing')) return true;
  if (relieved.length > 0) {
    return relieved.every(({ name, resource, relieveAbove }) =>
      isComparable(useOf(cautious, name, resource).after, useOf(first, name, resource), relieveAbove),
    );
  }
  const mayContinue = cautious.migrations.length >= settings.maxMigrations;
  const imbalance = { before: first.imbalance.value ?? 0, after: first.predicted.value ?? 0 };
  return mayContinue || isComparable(cautious.predicted.value ?? 0, imbalance, settings.tolerance);
}

/** A load or an imbalance, before and after a plan. */
interface PlannedChange {
  readonly before: number;
  readonly after: number;
}

/** Whether a figure reaches its goal, or falls about as far as in another plan. */
function isComparable(reached: number, { before, after }: PlannedChange, goal: number): boolean {
  return reached <= Math.max(goal, after, before - COMPARABLE_GAIN * (before - after));
}

function useOf({ nodes }: Plan, name: string, resource: Resource): PlannedChange {
  const node = nodes.find((each) => each.name === name);
  const before = node?.[`${resource}UsedShare`] ?? 0;
  return { before, after: node?.planned?.[`${resource}UsedShare`] ?? before };
}
