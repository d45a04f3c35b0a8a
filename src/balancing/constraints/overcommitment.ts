import { GIB } from '../../lib/bytes.ts';
import { addTo } from '../../lib/collections.ts';
import { memoryDemandBytes } from '../load/load.ts';
import { type Guest, onlineNodes } from '../model/cluster.ts';
import type { Commitments } from '../model/commitments.ts';
import { isOpen } from '../model/exclusions.ts';
import { isRunningContainer } from '../model/guest-activity.ts';
import type { Placement } from '../model/placement.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { Budget } from './budget.ts';

/** The uptime after which a guest's memory usage is assumed to have stopped growing: one full day. */
export const WARM_UP_SECONDS = 86_400;

/**
 * Whether `overcommit.memory` is 100%, by default or because a user has written that. This limit counts containers by
 * their use, whereas any other one is taken literally.
 */
export function limitsMemoryToNodeSize({ memoryOvercommitRatio }: Placement): boolean {
  return memoryOvercommitRatio === 1;
}

/**
 * Returns the budgets of `placement.overcommit`, and whether strict mode makes a difference to them. Balancing checks
 * these in addition to usage, because a guest that has just started will use more memory later.
 *
 * @param isStrictMode If true, every running guest counts with its configured memory, even if a node already
 *   exceeds the overcommit limit. The limit is then raised to the highest overcommit ratio of any node. Plans
 *   made in strict mode stay valid for longer, because configured memory predicts peak usage.
 */
export function measureOvercommitment(index: ClusterIndex, isStrictMode = false) {
  const facts = limitsMemoryToNodeSize(index.settings.placement) ? index.cluster.commitments : undefined;
  const budgetBy = (bytesOf: (guest: Guest) => number) =>
    memoryBudget(index, (guest) =>
      facts && guest.type === 'lxc' ? eventualMemoryBytes(guest, facts) : bytesOf(guest),
    );
  const sizeBudget = budgetBy(configuredMemoryBytes);
  // If a node is already overcommitted, the limit may be unreachable. Only recently started guests then count with their
  // configured memory. The others count with their current usage, because they are unlikely to grow suddenly.
  const memory = sizeBudget.isExceeded && !isStrictMode ? budgetBy(expectedMemoryBytes) : sizeBudget;
  return { memory, cpu: cpuBudget(index), isStrict: sizeBudget.isExceeded && isStrictMode };
}

/**
 * Returns the memory that a running guest is expected to reach, or 0 if it is stopped. A VM fills its memory sooner or
 * later, whereas a container's limit is only a cap that is often set generously.
 */
export function eventualMemoryBytes(guest: Guest, facts: Commitments): number {
  return isRunningContainer(guest) ? containerNeedBytes(guest, facts) : configuredMemoryBytes(guest);
}

/** Returns the memory that a container needs, whether it runs or not: its highest use of the week, or else its limit. */
export function containerNeedBytes(guest: Guest, facts: Commitments): number {
  const { vmid, status, memoryMaxBytes } = guest;
  const peakBytes = facts.deferredVmids?.has(vmid) ? 0 : facts.containerBytes?.get(vmid);
  if (peakBytes !== undefined) return Math.min(memoryMaxBytes, Math.max(peakBytes, memoryDemandBytes(guest)));
  if (status === 'stopped' || facts.newVmids?.has(vmid) || facts.unreadVmids?.has(vmid))
    return memoryMaxBytes;
  // A snapshot may have no history of a running container.
  return expectedMemoryBytes(guest);
}

/** If a node already exceeds the limit, its current number of committed CPUs becomes its limit. */
function cpuBudget(index: ClusterIndex): Budget<'Overcommit'> {
  const ratio = index.settings.placement.cpuOvercommitRatio;
  const vcpusOf = ({ status, cpuCount }: Guest) => (status === 'stopped' ? 0 : cpuCount);
  const committedCpus = committedByNode(index, vcpusOf, () => 0);
  const ownCpus = new Map<string, number>();
  // A guest that has not been created yet must not raise the node's limit.
  for (const guest of index.cluster.guests)
    if (!guest.hypothetical) addTo(ownCpus, guest.node, vcpusOf(guest));
  return {
    limit: 'Overcommit',
    left: ({ name, stats }) =>
      ratio === undefined
        ? Number.POSITIVE_INFINITY
        : Math.max(ratio * stats.cpuThreads, ownCpus.get(name) ?? 0) - committedCpus(name),
    taken: vcpusOf,
    freed: vcpusOf,
    block: () => ({ kind: 'Overcommitted', resource: 'cpu' }),
  };
}

/** If a node that is neither excluded nor drained exceeds the limit, its ratio becomes the limit of all nodes. */
function memoryBudget(
  index: ClusterIndex,
  bytesOf: (guest: Guest) => number,
): Budget<'Overcommit'> & { readonly isExceeded: boolean } {
  const { cluster, settings } = index;
  const { memoryOvercommitRatio: maxRatio = Number.POSITIVE_INFINITY } = settings.placement;
  const committedBytes = committedByNode(index, bytesOf, (bytes) => bytes);
  const ratios = onlineNodes(cluster)
    .filter(({ name, stats }) => stats.memoryTotalBytes > 0 && isOpen(name, settings))
    .map(({ name, stats }) => committedBytes(name) / stats.memoryTotalBytes);
  const ratio = Math.max(maxRatio, ...ratios);
  const guestGib = (guest: Guest) => bytesOf(guest) / GIB;
  return {
    limit: 'Overcommit',
    left: ({ name, stats }) => (ratio * stats.memoryTotalBytes - committedBytes(name)) / GIB,
    taken: guestGib,
    freed: guestGib,
    block: () => ({ kind: 'Overcommitted' }),
    isExceeded: ratio > maxRatio,
  };
}

/** Sums an amount over the guests that are on each node or migrating to it. Of an unreadable guest, only the bytes are known. @public */
export function committedByNode(
  index: ClusterIndex,
  amountOf: (guest: Guest) => number,
  ifUnreadable: (bytes: number) => number,
): (node: string) => number {
  const amounts = new Map<string, number>();
  for (const guest of index.cluster.guests) addTo(amounts, guest.node, amountOf(guest));
  for (const { node, vmid, bytes } of index.cluster.incoming) {
    const guest = index.guest(vmid);
    if (guest?.node !== node) addTo(amounts, node, guest ? amountOf(guest) : ifUnreadable(bytes));
  }
  return (node) => amounts.get(node) ?? 0;
}

function configuredMemoryBytes({ status, memoryMaxBytes }: Guest): number {
  return status === 'stopped' ? 0 : memoryMaxBytes;
}

function expectedMemoryBytes(guest: Guest): number {
  const bytes = configuredMemoryBytes(guest);
  return guest.uptimeSeconds < WARM_UP_SECONDS ? bytes : Math.min(bytes, memoryDemandBytes(guest));
}
