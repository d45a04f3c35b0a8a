import { descending, partition, unique } from '../../lib/collections.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import type { NodeView, Scale } from '../cluster-view.ts';

const MAX_NAMED = 3;

/** Formats a load for an axis or a label: `258` for a Cslb load score (`weight`), `62%` for CPU or memory. */
export function formatLoad({ name }: Scale, load: number): string {
  return name === 'weight' ? String(Math.round(load)) : `${Math.round(load * 100)}%`;
}

/** Sorts the nodes by the scale's metric, the busiest first. Nodes without a value are omitted. */
export function rankNodes(scale: Scale, nodes: readonly NodeView[]) {
  return nodes
    .flatMap(({ name, loads: { [scale.name]: load } }) => (load ? { name, ...load } : []))
    .toSorted(descending(({ now }) => now));
}

/** Summarizes the node loads for one metric, and names the outliers if there are any. */
export function summarizeScale(scale: Scale, nodes: readonly NodeView[]): string {
  const ranked = rankNodes(scale, nodes);
  const [highest, lowest] = [ranked[0], ranked.at(-1)];
  if (!highest || !lowest) return 'No load is known.';
  const [from, to] = [formatLoad(scale, lowest.now), formatLoad(scale, highest.now)];
  const range = `${countOf(ranked.length, 'node')} ${from === to ? `at ${to}` : `from ${from} to ${to}`}`;
  const outliers = ranked.filter(({ isOut }) => isOut);
  const list = (some: typeof ranked) =>
    abbreviateList(
      some.map(({ name, now }) => `${name} (${formatLoad(scale, now)})`),
      MAX_NAMED,
    );
  if (outliers.length === 0) return `${range}.`;
  if (outliers.length > ranked.length / 2)
    return `${range}, widely spread. The busiest is ${list([highest])}.`;
  const [above, below] = partition(outliers, ({ now }) => now > (scale.band?.[1] ?? 0));
  const describe = (some: typeof ranked, side: string) =>
    some.length > 0 &&
    `${some.length} of ${ranked.length} nodes ${some.length === 1 ? 'is' : 'are'} well ${side} the rest: ${list(some)}.`;
  return present([describe(above, 'above'), describe(below.toReversed(), 'below')]).join(' ');
}

/** Counts the nodes' failover verdicts, the worst first. Undefined if failover is not checked. */
export function summarizeNodeFailover(nodes: readonly NodeView[]): string | undefined {
  const parts = (['No', 'Unknown', 'Yes'] as const).flatMap((answer) => {
    const names = nodes.filter(({ failover }) => failover?.answer === answer).map(({ name }) => name);
    if (names.length === 0) return [];
    return `${answer} for ${names.length > MAX_NAMED ? `${names.length} nodes` : names.join(', ')}.`;
  });
  const nodesWithGuestsDown = nodes.filter(({ failover }) => failover?.guestsDown).length;
  const caveat =
    nodesWithGuestsDown > 0 && `On ${nodesWithGuestsDown} of these, some guests would stay down.`;
  return present([...parts, caveat]).join(' ') || undefined;
}

/**
 * Returns the nodes of a large cluster that deserve a table row, the most urgent first.
 *
 * @param migrating The names of the nodes that a guest is leaving or arriving at.
 */
export function notableNodes(nodes: readonly NodeView[], migrating: readonly string[]): readonly NodeView[] {
  // Ignore the failover verdicts if all nodes have the same verdict.
  const verdictsDiffer = new Set(nodes.flatMap(({ failover }) => failover?.answer ?? [])).size > 1;
  const criteria: readonly ((node: NodeView) => boolean)[] = [
    ({ state }) => state !== 'Active' && state !== 'Excluded',
    ({ name }) => migrating.includes(name),
    ({ failover }) => verdictsDiffer && failover?.answer === 'No',
    ({ loads }) => Object.values(loads).some(({ isOut }) => isOut),
    ({ failover }) => verdictsDiffer && failover?.answer === 'Unknown',
  ];
  const peak = ({ loads }: NodeView) => Math.max(loads.memory?.now ?? 0, loads.cpu?.now ?? 0);
  const busiestFirst = nodes.toSorted(descending(peak));
  return unique(criteria.flatMap((matches) => busiestFirst.filter(matches)));
}
