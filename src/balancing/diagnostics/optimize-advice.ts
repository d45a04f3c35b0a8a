import { maxBy } from '../../lib/collections.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { RESOURCE_NAMES } from '../load/load-messages.ts';
import type { BalanceSettings, Imbalance, Plan } from '../model/plan.ts';
import { NEAR_SHORTAGE } from '../model/thresholds.ts';
import { SHARE_FIELDS } from './relief.ts';

/** Whether the Cslb strategy plans no migration despite uneven load, a broken rule or an unfinished drain. */
export function isCslbStuck({ strategy, migrations, result, violations = [] }: Plan): boolean {
  if (strategy !== 'Cslb' || result.kind === 'Undecided' || migrations.length > 0) return false;
  return result.kind === 'Exhausted' || violations.length > 0;
}

/** A node is also near a shortage once it comes this close to `relieveAbove.memory`. */
const NEAR_SHORTAGE_MARGIN = 0.1;

/**
 * Describes the loads if Cslb counts the cluster as balanced, although a node is near a shortage of memory and memory is
 * further apart than the tolerance.
 * CPU alone does not count, because Cslb sees only its current use.
 */
export function describeLopsided(
  { strategy, result, nodes }: Plan,
  { weights, tolerance, relieveAbove }: BalanceSettings,
): string | undefined {
  if (strategy !== 'Cslb' || result.kind !== 'Balanced' || weights.memory === 0) return undefined;
  const scored = nodes.filter(({ weight }) => weight !== undefined);
  const memory = scored.flatMap(({ memoryUsedShare }) => memoryUsedShare ?? []);
  const fullest = Math.max(...memory);
  if (fullest < Math.min(NEAR_SHORTAGE, relieveAbove.memory - NEAR_SHORTAGE_MARGIN)) return undefined;
  if (fullest - Math.min(...memory) <= tolerance) return undefined;
  const cpu = scored.flatMap(({ cpuUsedShare }) => cpuUsedShare ?? []);
  const range = (shares: readonly number[]) =>
    `from ${Math.round(Math.min(...shares) * 100)}% to ${Math.round(Math.max(...shares) * 100)}%`;
  return `Cslb compares one score per node, which hides that memory ranges ${range(memory)} and CPU ${range(cpu)}.`;
}

/**
 * Describes what switching to the Optimize strategy would achieve, or why it would not help either. The last
 * sentence has no period.
 *
 * @param plan Optimize's plan for the same cluster and policy.
 */
export function describeOptimizePlan(plan: Plan): string {
  const { migrations, result, unmet } = plan;
  if (result.kind === 'Undecided') return `Optimize cannot be compared yet. ${result.reason}`;
  if (migrations.length === 0) return describeEmptyPlan(plan);
  const [before, after] = [points(plan.imbalance), points(plan.predicted)];
  const count = countOf(migrations.length, 'migration');
  if (after >= before && unmet.before === 0) return describeRelief(plan, count);
  const effects = present([
    before !== after && `the spread from ${before} to ${after} points`,
    unmet.before > 0 && `the number of misplaced guests from ${unmet.before} to ${unmet.after}`,
  ]).join(' and ');
  return `Optimize would take ${effects} with ${count}${describeRemainder(plan)}`;
}

/**
 * Describes a plan that does not narrow the spread by the highest load that it lowers. It promises no figure, because
 * the remaining guests of a saturated node take the CPUs that a migration frees.
 */
function describeRelief({ nodes, imbalance, evensOut }: Plan, count: string): string {
  const changes = nodes.flatMap((node) =>
    imbalance.resources.map(({ name: resource }) => {
      const field = SHARE_FIELDS[resource];
      const [from, to] = [node[field], node.planned?.[field] ?? node[field]];
      return { node: node.name, resource, from: points({ value: from }), to: points({ value: to }) };
    }),
  );
  const lowered = changes.filter(({ from, to }) => to < from);
  const highest = maxBy(lowered, ({ from }) => from);
  if (highest === undefined) return `Optimize would plan ${count}, but would not narrow the spread either`;
  const { node, resource, from } = highest;
  const run = evensOut === 'InPart' ? ' in its first run' : '';
  return `Optimize would take load off ${node}, which uses ${from}% of its ${RESOURCE_NAMES[resource]}, with ${count}${run}`;
}

function describeEmptyPlan(plan: Plan): string {
  const { result, countsTowardsDailyLimit, cpuSpread, imbalance, unmet, cutShort } = plan;
  if (result.kind === 'Exhausted')
    return unmet.before > 0 && !cutShort
      ? 'Optimize would then meet a second obstacle'
      : 'Optimize finds no migration either';
  if (countsTowardsDailyLimit) return 'Optimize has a plan, but maxMigrationsPerDay is used up';
  if (cpuSpread === undefined) {
    return `Optimize would migrate nothing either: it accepts the spread of ${points(imbalance)} points`;
  }
  switch (cpuSpread) {
    case 'Unknown':
      return 'Optimize cannot be compared yet: it needs more CPU history';
    case 'Harmless':
    case 'NotWorthwhile':
      return 'Optimize would migrate nothing either: evening out the CPU load would not pay off';
    case 'Burst':
      return 'Optimize would migrate nothing either: the CPU spread is a burst';
  }
}

function describeRemainder({ evensOut, predicted: { value = 0, tolerance } }: Plan): string {
  if (evensOut === 'InPart') return ' in its first run';
  return value > tolerance ? ', still above the tolerance' : '';
}

function points({ value = 0 }: Pick<Imbalance, 'value'>): number {
  return Math.round(value * 100);
}
