import { formatPercent } from '../../../lib/percent.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { describeFullNodes } from '../../load/load-messages.ts';
import type { Plan, SkippedGuest } from '../../model/plan.ts';

type Situation = Pick<Plan, 'imbalance' | 'unmet' | 'fullNodes' | 'cutShort'> & {
  readonly ignoresSpreads: boolean;
};

/** Explains why the plan is empty although the cluster needs changes. The message has no final period. */
export function describeExhaustion(
  { imbalance, unmet: { before: unmet }, fullNodes, ignoresSpreads, cutShort }: Situation,
  skipped: readonly SkippedGuest[],
): string {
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
    return `Planning timed out before Optimize found a migration that helps, although ${problems.join(' and ')}`;
  }
  // Leave out templates: they cause no load, so skipping them never explains an empty plan.
  const reasons = mostFrequent(skipped.filter(({ block }) => block !== 'Template'));
  const why = reasons.length === 0 ? '' : `; of the guests: ${abbreviateList(reasons)}`;
  return `Optimize finds no migration that helps, although ${problems.join(' and ')}${why}`;
}

function mostFrequent(skipped: readonly SkippedGuest[]): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)]
    .sort(([one, guests], [other, others]) => others.length - guests.length || (one < other ? -1 : 1))
    .slice(0, 2)
    .map(([reason, guests]) => `${guests.length} × ${reason}`);
}
