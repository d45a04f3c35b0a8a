import { formatPercent } from '../../../lib/percent.ts';
import { RESOURCE_NAMES } from '../../load/load-messages.ts';
import type { Plan } from '../../model/plan.ts';

type Situation = Pick<Plan, 'imbalance' | 'cutShort'> & { readonly ignoresSpreads: boolean };

/** Says that the plan is empty although the cluster needs changes. The message has no final period. */
export function describeExhaustion({ imbalance, ignoresSpreads, cutShort }: Situation): string {
  const finding = cutShort
    ? 'Planning timed out before Optimize found a migration that helps'
    : 'Optimize finds no migration that helps';
  const spreads = imbalance.resources
    .filter(({ spread }) => !ignoresSpreads && spread > imbalance.tolerance)
    .map(({ name, spread }) => `${RESOURCE_NAMES[name]} is ${formatPercent(spread)} apart`);
  return spreads.length === 0 ? finding : `${finding}, although ${spreads.join(' and ')}`;
}
