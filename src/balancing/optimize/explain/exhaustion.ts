import { formatPercent } from '../../../lib/percent.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { describeFullNodes } from '../../load/load-messages.ts';
import { isAboutPermission } from '../../model/block.ts';
import type { Plan, SkippedGuest } from '../../model/plan.ts';
import type { PlanResult } from '../../model/plan-result.ts';

type Situation = Pick<Plan, 'imbalance' | 'unmet' | 'fullNodes' | 'cutShort'> & {
  readonly ignoresSpreads: boolean;
};

/** Explains why the plan is empty although the cluster needs changes. */
export function describeExhaustion(
  { imbalance, unmet: { before: unmet }, fullNodes, ignoresSpreads, cutShort }: Situation,
  skipped: readonly SkippedGuest[],
): Extract<PlanResult, { kind: 'Exhausted' }> {
  const excessSpreads = imbalance.resources
    .filter(({ spread }) => !ignoresSpreads && spread > imbalance.tolerance)
    .map(({ name, spread }) => `${name === 'cpu' ? 'CPU' : 'memory'} is ${formatPercent(spread)} apart`);
  const unmetPhrase = unmet === 1 ? '1 guest breaks a rule or is' : `${unmet} guests break a rule or are`;
  const problems = [
    ...excessSpreads,
    ...(fullNodes.length === 0 ? [] : [describeFullNodes(fullNodes)]),
    ...(unmet === 0 ? [] : [`${unmetPhrase} on a drained node`]),
  ];
  if (cutShort) {
    const reason = `Planning timed out before Optimize found a migration that helps, although ${problems.join(' and ')}`;
    return { kind: 'Exhausted', reason };
  }
  // Templates cause no load, so they never explain an empty plan. What permissions free is left to `describeRemedy`.
  const reasons = mostFrequent(
    skipped.filter(({ block }) => block !== 'Template' && !isAboutPermission(block)),
  );
  const finding = `Optimize finds no migration that helps, although ${problems.join(' and ')}`;
  if (reasons.length === 0) return { kind: 'Exhausted', reason: finding };
  return { kind: 'Exhausted', reason: `${finding}; of the guests: ${abbreviateList(reasons)}`, finding };
}

function mostFrequent(skipped: readonly SkippedGuest[]): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)]
    .sort(([one, guests], [other, others]) => others.length - guests.length || (one < other ? -1 : 1))
    .slice(0, 2)
    .map(([reason, guests]) => `${guests.length} × ${reason}`);
}
