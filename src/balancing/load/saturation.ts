import { maxBy, sumBy } from '../../lib/collections.ts';
import { type Cluster, type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { compareGuests } from '../model/order.ts';
import type { Saturation } from '../model/plan-findings.ts';
import { SATURATED_SHARE, SHORT_SHARE } from '../model/thresholds.ts';
import { currentLoad, currentNodeLoad } from './load.ts';
import { NOTICEABLE_CPU_SHARE } from './minimum-gain.ts';

/**
 * One guest, or the host itself, can keep a node saturated: it takes whatever CPU time other guests free
 * (docs/development/decisions/exchanges.md#saturated-nodes).
 */

/** If no guest gets this fraction of the CPUs that the host leaves, several busy guests overload the node. */
const DOMINANT_SHARE = 0.6;
/** A migration that leaves a node saturated has to put this fraction of that node's CPUs to work elsewhere. */
const WORTHWHILE_SHARE = 0.1;
/** The load average is still rising while that of one minute exceeds that of five by this factor. */
const RISING_FACTOR = 1.25;

/** Returns the saturated nodes by name. */
export function findSaturations(cluster: Cluster): ReadonlyMap<string, Saturation> {
  const busy = onlineNodes(cluster).filter(({ stats }) => stats.cpuUsedShare > SHORT_SHARE);
  if (busy.length === 0) return new Map();
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const unread = [...cluster.unreadable, ...cluster.guests.filter(({ settling }) => settling)];
  const found = busy
    .flatMap((node) => saturationOf(node, byNode.get(node.name)?.sort(compareGuests) ?? []) ?? [])
    // The load of a guest without current statistics looks like the host's own.
    .filter(({ node, guest }) => guest !== undefined || !unread.some((each) => each.node === node));
  return new Map(found.map((saturation) => [saturation.node, saturation]));
}

function saturationOf(node: OnlineNode, guests: readonly Guest[]): Saturation | undefined {
  const { cpuThreads } = node.stats;
  const cpusOf = (guest: Guest) => currentLoad(guest).busyCpus;
  const hostCpus = Math.max(0, currentNodeLoad(node).busyCpus - sumBy(guests, cpusOf));
  const busiest = maxBy(guests, cpusOf);
  const guest = busiest && cpusOf(busiest) > hostCpus ? busiest : undefined;
  const usedCpus = guest ? cpusOf(guest) : hostCpus;
  const wantedCpus = Math.max(
    usedCpus,
    Math.min(guest?.cpuCount ?? cpuThreads, usedCpus + waitingCpus(node)),
  );
  const fixedCpus = guest ? hostCpus : 0;
  const isDominant = usedCpus > DOMINANT_SHARE * (cpuThreads - fixedCpus);
  if (!isDominant || wantedCpus + fixedCpus <= SHORT_SHARE * cpuThreads) return undefined;
  return {
    node: node.name,
    cpuThreads,
    usedCpus,
    wantedCpus,
    ...(guest && { guest: { vmid: guest.vmid, name: guest.name } }),
  };
}

/** Returns how many more CPUs the node's tasks may want. A load average that has yet to catch up sets no bound. */
function waitingCpus({ stats: { loadAverage, cpuThreads, cpuUsedShare } }: OnlineNode): number {
  if (cpuUsedShare < SATURATED_SHARE) return 0;
  const [one, five] = loadAverage;
  const isRising = one > RISING_FACTOR * five || one < SHORT_SHARE * cpuThreads;
  return isRising ? cpuThreads : Math.max(0, one - cpuThreads);
}

/** Whether the guests' departure from a saturated node gains no CPU time that is worth a migration. */
export function gainsNoCpu(moved: readonly Guest[], source: Saturation | undefined): boolean {
  if (source === undefined) return false;
  // Nobody can limit or move the host's own load, so the guests that suffer from it may leave for less.
  const leastShare = source.guest ? WORTHWHILE_SHARE : NOTICEABLE_CPU_SHARE;
  return sumBy(moved, (guest) => currentLoad(guest).busyCpus) < leastShare * source.cpuThreads;
}

/** Whether a node's waiting tasks would take all that its idle guests free. The shares are fractions of its CPUs. */
export function staysSaturated(node: OnlineNode, usedShare: number, idleShare: number): boolean {
  const { cpuUsedShare, cpuThreads } = node.stats;
  if (cpuUsedShare < SATURATED_SHARE || idleShare >= WORTHWHILE_SHARE) return false;
  return usedShare + waitingCpus(node) / cpuThreads - idleShare >= SATURATED_SHARE;
}

/** Whether the guest that saturates its node is among the moved ones, and would do the same to the target for little gain. */
export function shiftsSaturation(
  moved: readonly Guest[],
  source: Saturation | undefined,
  target: OnlineNode,
): boolean {
  if (source === undefined || !moved.some(({ vmid }) => vmid === source.guest?.vmid)) return false;
  const { cpuThreads } = target.stats;
  const { busyCpus } = currentNodeLoad(target);
  const fits = busyCpus + source.wantedCpus <= SHORT_SHARE * cpuThreads;
  return !fits && cpuThreads - busyCpus - source.usedCpus < WORTHWHILE_SHARE * source.cpuThreads;
}
