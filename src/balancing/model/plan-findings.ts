import { formatBytes } from '../../lib/bytes.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, extendToOthers, present } from '../../lib/text/listing.ts';
import type { Guest } from './cluster.ts';

/** What a plan has found out about a load that it leaves as it is. */

type NamedGuest = Pick<Guest, 'vmid' | 'name'>;

/** A guest whose load alone makes a spread above the tolerance. */
export interface DominantGuest extends NamedGuest {
  readonly node: string;
  readonly resource: 'cpu' | 'memory';
  /** The fraction of its node that the guest uses. */
  readonly usedShare: number;
}

/** A node that one guest, or the host itself, would keep short of CPU even if all other guests left. */
export interface Saturation {
  readonly node: string;
  readonly cpuThreads: number;
  /** Absent if the load is the host's own. */
  readonly guest?: NamedGuest;
  /** The CPUs that the guest or the host gets now. */
  readonly usedCpus: number;
  /** The CPUs that it may use once it need not wait. */
  readonly wantedCpus: number;
}

/** The memory that seems to be missing to relieve a node that is out of CPU. It is never printed. */
export interface MemoryEstimate {
  readonly node: string;
  readonly isExchange: boolean;
  readonly lacks: readonly { readonly node: string; readonly bytes: number }[];
  /** Whether a lack is measured with the guests at their recent peaks, as it is halfway through an exchange. */
  readonly countsPeaks: boolean;
}

/** The memory with which the planner has relieved that node in a trial (see `confirm-memory.ts`). */
export interface MissingMemory extends Omit<MemoryEstimate, 'isExchange'> {
  readonly leaving: readonly NamedGuest[];
  /** The guests that would come to the node in an exchange. */
  readonly arriving: readonly NamedGuest[];
  /** All guests that the trial moves, on any node. */
  readonly movedVmids: readonly number[];
}

export interface LoadFindings {
  readonly saturations?: readonly Saturation[];
  /** The saturated nodes on whose estimated demand the predictions rest, or those of the forecast. */
  readonly estimatedNodes?: readonly string[] | undefined;
  readonly dominantGuests?: readonly DominantGuest[];
  /** Only a strategy's own plan has these. `makePlan` confirms or drops them. */
  readonly memoryEstimates?: readonly MemoryEstimate[];
  readonly missingMemory?: readonly MissingMemory[];
  /** Sentences that say why a command has not searched for an exchange that relieves a node's CPU. */
  readonly untriedExchange?: string;
  /** The later step of an exchange that does not begin, because that step is expected to fail until `untilMs`. */
  readonly avoidedMigration?: { readonly vmid: number; readonly target: string; readonly untilMs: number };
}

/** Returns the findings of an empty plan as sentences, for the status and for a command's plan. */
export function describeLoadFindings({
  dominantGuests = [],
  missingMemory = [],
  saturations = [],
  untriedExchange,
  migrations,
}: LoadFindings & { readonly migrations: readonly unknown[] }): readonly string[] {
  if (migrations.length > 0) return [];
  const isNamed = ({ vmid, resource }: DominantGuest) =>
    resource === 'cpu' && saturations.some(({ guest }) => guest?.vmid === vmid);
  return [
    ...saturations.map(describeSaturation),
    ...missingMemory.map(explainMissingMemory).map(({ cause, remedy }) => `${cause} ${remedy}`),
    ...describeDominantGuests(dominantGuests.filter((guest) => !isNamed(guest))),
    ...present([untriedExchange]),
  ];
}

export function describeSaturation({ node, guest, usedCpus, cpuThreads }: Saturation): string {
  const subject = guest ? `Guest ${describeNamedGuest(guest)} alone` : "The host's own load";
  return `${subject} uses ${formatPercent(Math.min(1, usedCpus / cpuThreads))} of the CPU of ${node}, which would stay short of CPU even if ${guest ? 'all other' : 'all'} guests left.`;
}

/** Returns a sentence for each resource. */
export function describeDominantGuests(guests: readonly DominantGuest[]): readonly string[] {
  return [...Map.groupBy(guests, ({ resource }) => resource).values()].flatMap(describeDominant);
}

export function explainMissingMemory({ node, leaving, arriving, lacks, countsPeaks }: MissingMemory) {
  const list = (guests: readonly NamedGuest[]) => abbreviateList(guests.map(describeNamedGuest), 2);
  const cure =
    arriving.length === 0 ? `moving ${list(leaving)}` : `exchanging ${list(leaving)} for ${list(arriving)}`;
  const amounts = lacks.map((lack) => `${formatBytes(lack.bytes)} on ${lack.node}`);
  const delay = countsPeaks ? ' Memory that a running guest gives up counts only after an hour.' : '';
  return {
    cause: `${node} is out of CPU, and ${cure} would relieve it, but memory is missing for that:`,
    remedy: `free ${amounts.join(' and ')}.${delay}`,
  };
}

function describeDominant(guests: readonly DominantGuest[]): readonly string[] {
  const [first, ...others] = guests;
  if (first === undefined) return [];
  const used = `${formatPercent(first.usedShare)} of the ${first.resource === 'cpu' ? 'CPU' : 'memory'} of ${first.node}`;
  const further = others.map(
    (guest) => `guest ${describeNamedGuest(guest)} with ${formatPercent(guest.usedShare)} of ${guest.node}`,
  );
  const finding = `Guest ${describeNamedGuest(first)} alone uses ${used}, which makes the load uneven.`;
  return [extendToOthers(finding, further.join(' and '))];
}

function describeNamedGuest({ vmid, name }: NamedGuest): string {
  return `${vmid} '${name}'`;
}
