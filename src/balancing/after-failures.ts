import { unique } from '../lib/collections.ts';
import type { Cluster } from './model/cluster.ts';
import { onlyUrgent } from './model/goals.ts';
import { type BalanceSettings, type Plan, targetsOf } from './model/plan.ts';
import { failuresAgainst, makesFailureLikely } from './model/recent-failures.ts';

/** Plans the relief of nodes after migrations have failed (docs/development/decisions/exchanges-after-failures.md). */

export type PlanFor = (settings: BalanceSettings) => Plan;

/**
 * Returns a plan that takes a guest off a node that an unfinished exchange has left too full, if there is one. A second
 * failure would close a target, so a node that a guest has failed to reach is first offered only the guest that came
 * from it. That undoes the exchange, although it takes that node back above its CPU threshold.
 *
 * @param urgent The settings of the last resort against a lack of memory.
 */
export function planHalfwayRelief(
  { guests }: Cluster,
  settings: BalanceSettings,
  urgent: BalanceSettings,
  planFor: PlanFor,
): Plan | undefined {
  const { halfwayGuests = [], recentFailures } = settings;
  if (halfwayGuests.length === 0) return undefined;
  const relieves = ({ migrations }: Plan) =>
    migrations.some(({ source }) => halfwayGuests.some(({ node }) => node === source));
  const first = planFor({ ...onlyUrgent(settings), avoidsFailedTargets: true });
  if (relieves(first)) return first;
  // The last resort overlooks the nodes that lack CPU.
  const fullNodes = first.fullNodes.filter(({ isContended }) => !isContended);
  const elsewhere = planFor({ ...urgent, avoidsFailedTargets: true });
  if (relieves(elsewhere) || awaitsStatistics(first, settings)) return { ...elsewhere, fullNodes };
  if (recentFailures === undefined) return undefined;
  const sparedVmids = guests
    .map(({ vmid }) => vmid)
    .filter((vmid) => recentFailures.guests.has(vmid) || !halfwayGuests.some((each) => each.vmid === vmid));
  const undo = planFor({ ...urgent, sparedVmids });
  const plan = relieves(undo) ? undo : planAroundFailures(urgent, planFor);
  return relieves(plan) ? { ...plan, fullNodes } : undefined;
}

/** Whether a guest that overfills its node may leave within seconds, once the statistics show its arrival. */
export function awaitsStatistics(
  { skipped, fullNodes }: Plan,
  { halfwayGuests = [] }: BalanceSettings,
): boolean {
  return halfwayGuests.some(
    ({ vmid, node }) =>
      fullNodes.some(({ name }) => name === node) &&
      skipped.some((guest) => guest.vmid === vmid && guest.block === 'Settling'),
  );
}

/** Plans the relief of a full node with guests that have failed less often, if those can relieve it too. */
export function planAroundFailures(settings: BalanceSettings, planFor: PlanFor): Plan {
  const plan = planFor(settings);
  const { recentFailures } = settings;
  if (recentFailures === undefined) return plan;
  if (plan.migrations.length === 0) return withAvoidedExchange(plan, settings, planFor);
  const countOf = (vmid: number) => recentFailures.guests.get(vmid)?.count ?? 0;
  const worst = Math.max(...[...targetsOf(plan.migrations).keys()].map(countOf));
  if (worst === 0 || plan.fullNodes.length === 0) return plan;
  const failed = [...recentFailures.guests.keys()];
  for (const limit of unique([1, worst])) {
    const other = planFor({ ...settings, sparedVmids: failed.filter((vmid) => countOf(vmid) >= limit) });
    const relieves = other.migrations.some(({ source }) =>
      plan.fullNodes.some(({ name }) => name === source),
    );
    if (relieves && other.unmet.after <= plan.unmet.after) return other;
  }
  return plan;
}

/** Adds the migration whose likely failure is all that keeps a node from being relieved. */
function withAvoidedExchange(plan: Plan, settings: BalanceSettings, planFor: PlanFor): Plan {
  const { recentFailures, ...trusting } = settings;
  if (plan.unrelievedNodes === undefined) return plan;
  const [avoidedMigration] = planFor(trusting).migrations.flatMap(({ vmid, target, companions }) => {
    const vmids = [vmid, ...companions.map((each) => each.vmid)];
    const likely = failuresAgainst(recentFailures, vmids, target).filter(makesFailureLikely);
    return likely.length === 0
      ? []
      : { vmid, target, untilMs: Math.max(...likely.map(({ untilMs }) => untilMs)) };
  });
  return avoidedMigration === undefined ? plan : { ...plan, avoidedMigration };
}
