import { withExaminations } from '../../balancing/model/cluster.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { planWithCache } from './cached-plan.ts';
import { commitmentsOnDemand } from './commitments-on-demand.ts';
import { examinationsOf } from './examine-guests.ts';
import type { LivePlan, Planning } from './plan-migrations.ts';
import type { PlanRequest } from './planning-input.ts';

/**
 * Returns a plan with the forecast of Cslb's later rounds. What is read for them cannot change the plan itself
 * (docs/development/decisions/cslb.md#rounds).
 */
export async function forecastRounds(
  planning: Planning,
  { inventory, isRequested }: Pick<PlanRequest, 'inventory' | 'isRequested'>,
  { plan, settings, cluster, clusterWithCooldowns }: LivePlan,
): Promise<Plan> {
  if (settings.strategy !== 'Cslb' || settings.repeatsRounds || plan.migrations.length === 0) return plan;
  const room = commitmentsOnDemand(planning, inventory);
  const knownExaminations = examinationsOf(cluster.guests);
  const { plan: planOfAllRounds, examinations } = await planWithCache(planning, {
    cluster: withExaminations(clusterWithCooldowns, knownExaminations),
    compute: (view) =>
      room.planWithCommittedMemory(view, { ...settings, repeatsRounds: true, firstRound: plan }),
    settings,
    budget: { ...planning.budget, carriedOver: new Map() },
    proxmoxTime: inventory.proxmoxTime,
    isRequested,
    isForecast: true,
  });
  const { predicted, nodes, postponed, leavesWork, estimatedNodes } = planOfAllRounds;
  const migrations = planOfAllRounds.migrations
    .slice(plan.migrations.length)
    .map((migration) => ({ ...migration, isForecast: true }) as const);
  const unreadGuests = [...examinations].filter(
    ([vmid, { kind }]) => kind === 'Unread' && !knownExaminations.has(vmid),
  );
  return {
    ...plan,
    leavesWork,
    ...(estimatedNodes && { estimatedNodes }),
    unreadInForecast: unreadGuests.length,
    forecast: { migrations, predicted, nodes, ...(postponed && { postponed }) },
  };
}
