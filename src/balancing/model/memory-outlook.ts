import { maxBy } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import type { Plan } from './plan.ts';

/** What a plan does to the memory of its targets, in the same words for a new plan and for a stored one. */

interface PlannedMemory {
  readonly name: string;
  /** The fraction of its memory that the node uses after the plan. A stored plan may lack it. */
  readonly usedShare: number | undefined;
}

/** Names the strategy, and says how full the fullest target will be if the plan has a target. */
export function describeMemoryOutlook(
  strategy: string,
  migrations: readonly { readonly target: string }[],
  nodes: readonly PlannedMemory[],
): string {
  const targets = nodes.filter(
    ({ name, usedShare }) => usedShare !== undefined && migrations.some(({ target }) => target === name),
  );
  const fullest = maxBy(targets, ({ usedShare = 0 }) => usedShare);
  return fullest === undefined
    ? `Strategy: ${strategy}.`
    : `Strategy: ${strategy}. The fullest target, ${fullest.name}, will use ${formatPercent(fullest.usedShare)} of its memory.`;
}

export function memoryOutlookOf({ strategy, migrations, nodes }: Plan): string {
  const planned = nodes.map(({ name, planned }) => ({ name, usedShare: planned?.memoryUsedShare }));
  return describeMemoryOutlook(strategy, migrations, planned);
}
