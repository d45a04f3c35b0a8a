import { indexBy } from '../lib/collections.ts';
import { byVmid } from './model/order.ts';
import { type BalanceSettings, type Plan, targetsOf } from './model/plan.ts';

/**
 * Plans without moving the guests that are marked as hard to migrate. Plans again with those guests if the
 * first plan leaves a rule broken or a drain unfinished, or does nothing about a full node.
 */
export function planWithLastResort(
  settings: BalanceSettings,
  planFor: (settings: BalanceSettings) => Plan,
): Plan {
  const plan = planFor(settings);
  const spared = plan.skipped.filter(({ block }) => block === 'HardToMigrate');
  const lacksRelief = plan.fullNodes.length > 0 && plan.migrations.length === 0;
  if (spared.length === 0 || (plan.unmet.after === 0 && !lacksRelief)) return plan;
  const forced = planFor({ ...settings, usesLastResort: true });
  const helps = forced.unmet.after < plan.unmet.after || (lacksRelief && forced.migrations.length > 0);
  if (!helps) return plan;
  const moved = targetsOf(forced.migrations);
  const staying = [...forced.skipped, ...spared.filter(({ vmid }) => !moved.has(vmid))];
  return { ...forced, skipped: [...indexBy(staying, ({ vmid }) => vmid).values()].sort(byVmid) };
}
