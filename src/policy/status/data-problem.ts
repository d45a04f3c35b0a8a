import type { Cluster } from '../../balancing/model/cluster.ts';
import { MAX_LISTED_ITEMS, present } from '../../lib/text/listing.ts';

export interface DataProblem {
  readonly reason: 'DataIncomplete' | 'StaleData';
  readonly message: string;
}

/** Describes the nodes and guests whose data is missing or stale. Returns undefined if there are none. */
export function dataProblem(cluster: Cluster): DataProblem | undefined {
  const nodes = cluster.nodes.flatMap((node) =>
    node.availability === 'Unknown'
      ? [{ doubt: node.statsProblem, text: `Node ${node.name} is left out of the plan: ${node.detail}` }]
      : [],
  );
  const guests = cluster.unreadable.map(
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
  return { reason: isStale ? 'StaleData' : 'DataIncomplete', message: `${sentences.join('. ')}.` };
}
