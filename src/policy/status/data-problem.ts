import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { MAX_LISTED_ITEMS, present } from '../../lib/text/listing.ts';

export interface DataProblem {
  readonly reason: 'DataIncomplete' | 'StaleData';
  readonly message: string;
  /** Whether only examinations have failed, so that the balance can still be judged. */
  readonly areLoadsKnown?: boolean;
}

/**
 * Describes the nodes and guests whose data is missing or stale. Returns undefined if there are none.
 *
 * @param skipped A plan's blocked guests. Those whose examination has failed are named too.
 */
export function dataProblem(cluster: Cluster, skipped: Plan['skipped'] = []): DataProblem | undefined {
  const nodes = cluster.nodes.flatMap((node) =>
    node.availability === 'Unknown'
      ? [{ doubt: node.statsProblem, text: `Node ${node.name} is left out of the plan: ${node.detail}` }]
      : [],
  );
  const unexaminedVmids = new Set(
    skipped.filter(({ block }) => block === 'NotExamined').map(({ vmid }) => vmid),
  );
  const failures = cluster.guests.flatMap(({ vmid, examination }) =>
    examination?.kind === 'Unread' && unexaminedVmids.has(vmid) ? { vmid, detail: examination.detail } : [],
  );
  const guests = [...cluster.unreadable, ...failures].map(
    ({ vmid, detail }) => `Guest ${vmid} is left out of the plan: ${detail}`,
  );
  const gaps = [...nodes.map(({ text }) => text), ...guests];
  if (gaps.length === 0) return undefined;
  const isStale = guests.length === 0 && nodes.every(({ doubt }) => doubt === 'Stale');
  const moreCount = gaps.length - MAX_LISTED_ITEMS;
  const sentences = present([
    ...gaps.slice(0, MAX_LISTED_ITEMS),
    moreCount > 0 && `The plan leaves out ${moreCount} more`,
  ]);
  const areLoadsKnown = gaps.length === failures.length;
  return {
    reason: isStale ? 'StaleData' : 'DataIncomplete',
    message: `${sentences.join('. ')}.`,
    areLoadsKnown,
  };
}
