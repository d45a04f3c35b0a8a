import { indexBy } from '../lib/collections.ts';
import { onlyUrgent } from './model/goals.ts';
import { byVmid } from './model/order.ts';
import { type BalanceSettings, type Plan, targetsOf } from './model/plan.ts';

/**
 * Plans without moving the guests that are marked as hard to migrate. Plans again with those guests if the
 * first plan leaves a rule broken or a drain unfinished, or does nothing about a lack of memory. The second
 * plan serves only those needs. A lack of CPU is not among them, because it only slows guests down, whereas a
 * long pause breaks their connections.
 */
export function planWithLastResort(
  settings: BalanceSettings,
  planFor: (settings: BalanceSettings) => Plan,
): Plan {
  const plan = planFor(settings);
  const spared = plan.skipped.filter(({ block }) => block === 'HardToMigrate');
  const lacksMemory =
    plan.migrations.length === 0 && plan.fullNodes.some(({ resource }) => resource === 'memory');
  if (spared.length === 0 || (plan.unmet.after === 0 && !lacksMemory)) return plan;
  const forced = planFor({ ...onlyUrgent(settings), reliefScope: 'MemoryShortage', usesLastResort: true });
  const helps = forced.unmet.after < plan.unmet.after || (lacksMemory && forced.migrations.length > 0);
  if (!helps) return plan;
  const moved = targetsOf(forced.migrations);
  const staying = [...forced.skipped, ...spared.filter(({ vmid }) => !moved.has(vmid))];
  return {
    ...forced,
    // The second plan overlooks the nodes that lack CPU.
    fullNodes: plan.fullNodes.filter(({ isContended }) => !isContended),
    skipped: [...indexBy(staying, ({ vmid }) => vmid).values()].sort(byVmid),
  };
}
