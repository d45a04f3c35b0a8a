import { maxBy, sumBy, unique } from '../../lib/collections.ts';
import { type Cluster, type Guest, type OnlineNode, onlineNodes, withStats } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { compareGuests } from '../model/order.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { Saturation } from '../model/plan-findings.ts';
import { QUEUEING_SHARE, SATURATED_SHARE, SHORT_SHARE } from '../model/thresholds.ts';
import { currentLoad, currentNodeLoad } from './load.ts';
import { followsPveCslb, NOTICEABLE_CPU_SHARE } from './minimum-gain.ts';

/**
 * On a saturated node, Proxmox reports what the guests get, and not what they want, so their demand has to be estimated.
 * One guest, or the host itself, can even keep a node saturated: it takes whatever CPU time other guests free
 * (docs/development/decisions/exchanges.md#saturated-nodes).
 */

/** If no guest gets this fraction of the CPUs that the host leaves, several busy guests overload the node. */
const DOMINANT_SHARE = 0.6;
/** A migration that leaves a node saturated has to put this fraction of that node's CPUs to work elsewhere. */
const WORTHWHILE_SHARE = 0.1;
/** The load average is still rising while that of one minute exceeds that of five by this factor. */
const RISING_FACTOR = 1.25;
/** A minute into a heavy overload, the load average shows about a third of its final excess over the CPUs. */
const RISING_EXCESS_FACTOR = 3;
/** Linux cuts the busiest guests first. A guest that gets less than this fraction of what they get has all that it wants. */
const CUT_FRACTION = 0.6;
/** A guest that is cut is taken to want at most this fraction of its idle vCPUs, and at most twice its use. */
const WANTED_IDLE_FRACTION = 0.5;

/** What the guests of saturated nodes are estimated to want. */
export interface DemandEstimate {
  /** The names of those nodes. */
  readonly nodes: readonly string[];
  /** The cluster with that demand in place of the measured CPU use. A node's share may exceed 1. */
  readonly cluster: Cluster;
}

/**
 * Estimates the demand on those of the named nodes that are saturated (docs/development/decisions/saturated-demand.md).
 * Returns undefined if no guest seems to wait, or if the policy does not go by real CPU use.
 */
export function estimateDemand(
  cluster: Cluster,
  settings: BalanceSettings,
  names: readonly string[],
): DemandEstimate | undefined {
  if (settings.weights.cpu === 0 || followsPveCslb(settings)) return undefined;
  const saturated = onlineNodes(cluster).filter(
    (node) => queuedCpus(node) > 0 && names.includes(node.name) && isOpen(node.name, settings),
  );
  if (saturated.length === 0) return undefined;
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const unmetCpus = new Map(saturated.flatMap((node) => shareWaitingCpus(node, byNode.get(node.name) ?? [])));
  const unmetOn = (name: string) => sumBy(byNode.get(name) ?? [], ({ vmid }) => unmetCpus.get(vmid) ?? 0);
  const nodes = saturated.map(({ name }) => name).filter((name) => unmetOn(name) > 0);
  if (nodes.length === 0) return undefined;
  const guests = cluster.guests.map((guest) => {
    const cpus = unmetCpus.get(guest.vmid);
    return cpus ? { ...guest, cpuUsedShare: guest.cpuUsedShare + cpus / guest.cpuCount } : guest;
  });
  const wanting = withStats({ ...cluster, guests }, (node) => {
    if (!nodes.includes(node.name)) return {};
    const cpus = currentNodeLoad(node).busyCpus + unmetOn(node.name);
    return { cpuUsedShare: cpus / node.stats.cpuThreads, loadAverage: [cpus, cpus, cpus] };
  });
  return { nodes, cluster: wanting };
}

/** Returns how many more CPUs the node's tasks seem to want. Unlike `waitingCpus`, it is 0 until the load average shows a queue. */
function queuedCpus({ stats: { loadAverage, cpuThreads, cpuUsedShare } }: OnlineNode): number {
  if (cpuUsedShare < QUEUEING_SHARE) return 0;
  const [one, five] = loadAverage;
  return Math.max(0, one - cpuThreads) * (one > RISING_FACTOR * five ? RISING_EXCESS_FACTOR : 1);
}

/** Shares a node's waiting CPUs among the guests that are cut. Returns each VMID with its part. */
function shareWaitingCpus(
  node: OnlineNode,
  guests: readonly Guest[],
): readonly (readonly [number, number])[] {
  const mostOf = (guest: Guest) =>
    Math.min(cpusOf(guest), WANTED_IDLE_FRACTION * (guest.cpuCount - cpusOf(guest)));
  const cut = cutGuests(guests).filter((guest) => mostOf(guest) > 0);
  const fraction = Math.min(1, queuedCpus(node) / sumBy(cut, mostOf));
  return cut.map((guest) => [guest.vmid, fraction * mostOf(guest)]);
}

/** All containers together weigh as much as all VMs, so many small guests of one type can be cut beside a large one of the other. */
function cutGuests(guests: readonly Guest[]): readonly Guest[] {
  const groups = [...Map.groupBy(guests, ({ type }) => type).values()];
  const cutGroups = busiestOf(groups, (group) => sumBy(group, cpusOf));
  return unique([guests, ...cutGroups].flatMap((group) => busiestOf(group, cpusOf)));
}

function busiestOf<T>(siblings: readonly T[], usedCpus: (sibling: T) => number): readonly T[] {
  const mostCpus = Math.max(...siblings.map(usedCpus));
  return siblings.filter((sibling) => usedCpus(sibling) >= CUT_FRACTION * mostCpus);
}

function cpusOf(guest: Guest): number {
  return currentLoad(guest).busyCpus;
}

/** Returns the nodes that one guest or the host keeps saturated, by name. */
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
