import { formatBytes } from '../../lib/bytes.ts';
import { formatPercent } from '../../lib/percent.ts';
import type { Guest } from './cluster.ts';

/** What Optimize has found out about a load that it leaves as it is. */

type NamedGuest = Pick<Guest, 'vmid' | 'name'>;

/** A guest whose load alone makes a spread above the tolerance. */
export interface DominantGuest extends NamedGuest {
  readonly node: string;
  readonly resource: 'cpu' | 'memory';
  /** The fraction of its node that the guest uses. */
  readonly usedShare: number;
}

/** The memory that is missing to relieve a node that is out of CPU. */
export interface MissingMemory {
  readonly node: string;
  /** The guest that would leave the node, and the one that would come back in an exchange. */
  readonly guests: readonly NamedGuest[];
  readonly lacks: readonly { readonly node: string; readonly bytes: number }[];
  /** Whether a lack is measured with the guests at their recent peaks, as it is halfway through an exchange. */
  readonly countsPeaks: boolean;
}

export interface LoadFindings {
  readonly dominantGuests?: readonly DominantGuest[];
  readonly missingMemory?: readonly MissingMemory[];
  /** The later step of an exchange that does not begin, because that step is expected to fail until `untilMs`. */
  readonly avoidedMigration?: { readonly vmid: number; readonly target: string; readonly untilMs: number };
}

/** Returns the findings as sentences, for the status and for a command's plan. */
export function describeLoadFindings({
  dominantGuests = [],
  missingMemory = [],
}: LoadFindings): readonly string[] {
  return [
    ...missingMemory.map(describeMissingMemory),
    ...[...Map.groupBy(dominantGuests, ({ resource }) => resource).values()].flatMap(describeDominant),
  ];
}

/** A lack is rounded up to this step, so that freeing the stated amount is enough. */
const LACK_STEP_BYTES = 2 ** 30 / 10;

function describeMissingMemory({ node, guests, lacks, countsPeaks }: MissingMemory): string {
  const cure = `${guests.length === 1 ? 'moving' : 'exchanging'} ${guests.map(nameOf).join(' for ')}`;
  const amounts = lacks.map(
    (lack) => `${formatBytes(Math.ceil(lack.bytes / LACK_STEP_BYTES) * LACK_STEP_BYTES)} on ${lack.node}`,
  );
  const delay = countsPeaks ? ' Memory that a running guest gives up counts only after an hour.' : '';
  return `${node} is out of CPU, and ${cure} would relieve it, but memory is missing for that: free ${amounts.join(' and ')}.${delay}`;
}

function describeDominant(guests: readonly DominantGuest[]): readonly string[] {
  const [first, ...others] = guests;
  if (first === undefined) return [];
  const used = `${formatPercent(first.usedShare)} of the ${first.resource === 'cpu' ? 'CPU' : 'memory'} of ${first.node}`;
  const further = others.map(
    (guest) => `${nameOf(guest)} with ${formatPercent(guest.usedShare)} of ${guest.node}`,
  );
  const also =
    others.length === 0
      ? ''
      : `, and so ${others.length === 1 ? 'does guest' : 'do the guests'} ${further.join(' and ')}`;
  return [`Guest ${nameOf(first)} alone uses ${used}, which is more than the tolerance${also}.`];
}

function nameOf({ vmid, name }: NamedGuest): string {
  return `${vmid} '${name}'`;
}
