import { addTo } from '../../lib/collections.ts';
import { memoryDemandBytes } from '../load/load.ts';
import type { TargetBlock } from '../model/block.ts';
import { type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/**
 * The memory and CPUs that are committed to running guests, and the limits for them. Balancing checks these
 * in addition to usage, because a guest that has just started will use more memory later.
 */
export interface Overcommitment {
  /** Returns the memory that the guest may grow to, or 0 if it is stopped. */
  guestCommittedBytes(guest: Guest): number;
  /** Returns the memory committed to all guests that are on the node or migrating to it. */
  nodeCommittedBytes(node: string): number;
  /** Whether the strict mode of `measureOvercommitment` makes a difference in this cluster. */
  readonly isStrict: boolean;
  /** Returns the maximum memory that balancing may commit on the node, or Infinity if there is no limit. */
  limitBytes(node: OnlineNode): number;
  /** Returns the guest's configured CPUs, or 0 if it is stopped. */
  guestCommittedCpus(guest: Guest): number;
  /** Returns how many more configured CPUs balancing may move to the node, or Infinity. */
  remainingCpus(node: OnlineNode): number;
}

/** The rounding tolerance for CPU counts. A container's CPU limit may be fractional. */
export const CPU_EPSILON = 1e-6;

/** The uptime after which a guest's memory usage is assumed to have stopped growing: one full day. */
export const WARM_UP_SECONDS = 86_400;

/**
 * Measures the committed resources of each node.
 *
 * @param isStrictMode If true, every running guest counts with its configured memory, even if a node already
 *   exceeds the overcommit limit. The limit is then raised to the highest overcommit ratio of any node. Plans
 *   made in strict mode stay valid for longer, because configured memory predicts peak usage.
 */
export function measureOvercommitment(index: ClusterIndex, isStrictMode = false): Overcommitment {
  const { memoryOvercommitRatio: maxRatio = Number.POSITIVE_INFINITY } = index.settings.placement;
  const configured = measureMemory(index, configuredMemoryBytes);
  const isExceeded = configured.share > maxRatio;
  // If a node is already overcommitted, the limit may be unreachable. In that case, count only recently
  // started guests with their configured memory. Count long-running guests with their current usage, because
  // they are unlikely to grow suddenly.
  const { share, ...commitments } =
    isExceeded && !isStrictMode ? measureMemory(index, expectedMemoryBytes) : configured;
  return {
    ...commitments,
    ...measureCpus(index),
    limitBytes: ({ stats }) => Math.max(share, maxRatio) * stats.memoryTotalBytes,
    isStrict: isExceeded && isStrictMode,
  };
}

/** Whether the running guests of an open node are configured with more memory than that node has. */
export function isOvercommitted(index: ClusterIndex): boolean {
  return measureMemory(index, configuredMemoryBytes).share > 1;
}

/**
 * Measures committed CPUs. If a node already exceeds the limit, its current number of committed CPUs becomes
 * its limit.
 */
function measureCpus(index: ClusterIndex): Pick<Overcommitment, 'guestCommittedCpus' | 'remainingCpus'> {
  const share = index.settings.placement.cpuOvercommitRatio;
  const guestCommittedCpus = ({ status, cpuCount }: Guest) => (status === 'stopped' ? 0 : cpuCount);
  const committed = new Map<string, number>();
  const present = new Map<string, number>();
  for (const guest of index.cluster.guests) {
    addTo(committed, guest.node, guestCommittedCpus(guest));
    // A guest that has not been created yet must not raise the node's limit.
    if (!guest.hypothetical) addTo(present, guest.node, guestCommittedCpus(guest));
  }
  for (const { node, vmid } of index.cluster.incoming) {
    const guest = index.guest(vmid);
    if (guest !== undefined && guest.node !== node) addTo(committed, node, guestCommittedCpus(guest));
  }
  const remainingCpus = ({ name, stats }: OnlineNode) =>
    share === undefined
      ? Number.POSITIVE_INFINITY
      : Math.max(share * stats.cpuThreads, present.get(name) ?? 0) - (committed.get(name) ?? 0);
  return { guestCommittedCpus, remainingCpus };
}

/**
 * Measures committed memory. Also returns the highest ratio of committed to total memory among the nodes that
 * are neither excluded nor drained.
 */
function measureMemory(
  index: ClusterIndex,
  guestCommittedBytes: Overcommitment['guestCommittedBytes'],
): Pick<Overcommitment, 'guestCommittedBytes' | 'nodeCommittedBytes'> & { readonly share: number } {
  const { cluster, settings } = index;
  const committed = new Map<string, number>();
  for (const guest of cluster.guests) addTo(committed, guest.node, guestCommittedBytes(guest));
  for (const { node, vmid, bytes } of cluster.incoming) {
    const guest = index.guest(vmid);
    if (guest?.node !== node) addTo(committed, node, guest ? guestCommittedBytes(guest) : bytes);
  }
  const nodeCommittedBytes = (node: string) => committed.get(node) ?? 0;
  const ratios = onlineNodes(cluster)
    .filter(({ name, stats }) => stats.memoryTotalBytes > 0 && isOpen(name, settings))
    .map(({ name, stats }) => nodeCommittedBytes(name) / stats.memoryTotalBytes);
  return { guestCommittedBytes, nodeCommittedBytes, share: Math.max(0, ...ratios) };
}

function configuredMemoryBytes({ status, memoryMaxBytes }: Guest): number {
  return status === 'stopped' ? 0 : memoryMaxBytes;
}

function expectedMemoryBytes(guest: Guest): number {
  const bytes = configuredMemoryBytes(guest);
  return guest.uptimeSeconds < WARM_UP_SECONDS ? bytes : Math.min(bytes, memoryDemandBytes(guest));
}

/** Rejects a load-balancing move of these guests if the target would exceed an overcommit limit. */
export function overcommitmentBlock(
  moved: readonly Guest[],
  target: OnlineNode,
  { guestCommittedBytes, nodeCommittedBytes, limitBytes, guestCommittedCpus, remainingCpus }: Overcommitment,
): TargetBlock | undefined {
  const more = moved.reduce((sum, guest) => sum + guestCommittedBytes(guest), 0);
  const isWithin = more === 0 || nodeCommittedBytes(target.name) + more <= limitBytes(target);
  if (!isWithin) return { kind: 'Overcommitted' };
  const cpus = moved.reduce((sum, guest) => sum + guestCommittedCpus(guest), 0);
  return cpus === 0 || cpus <= remainingCpus(target) + CPU_EPSILON
    ? undefined
    : { kind: 'Overcommitted', resource: 'cpu' };
}
