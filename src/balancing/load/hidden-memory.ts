import { addTo } from '../../lib/collections.ts';
import { type Cluster, examined, type Guest, type NodeStats, type OnlineNode } from '../model/cluster.ts';
import type { HiddenMemory } from '../model/hidden-memory.ts';
import { MAX_BYTES, memoryDemandBytes } from './load.ts';

/**
 * A VM's pages in swap and in its balloon take physical memory on a target. They are an upper bound, so they are no
 * load, and may use the reserve (docs/development/decisions/memory-account.md#swap-and-balloons).
 */

/** Most nodes have a little swap in use. It is ignored up to this fraction of their memory, and this amount. */
const LITTLE_SWAP_FRACTION = 1 / 32;
const LITTLE_SWAP_BYTES = 2 ** 30;

/** The part of a `ClusterIndex` that is needed here. */
interface Lookup {
  readonly cluster: Cluster;
  node(name: string): Cluster['nodes'][number] | undefined;
  guest(vmid: number): Guest | undefined;
}

/** Returns what the guest may bring beyond `memoryDemandBytes`. A guest that starts anew on its target brings nothing. */
export function hiddenMemoryOf(
  guest: Guest,
  index: Lookup,
  balloonBytes = examined(guest)?.balloonedBytes ?? 0,
): HiddenMemory | undefined {
  if (guest.type !== 'qemu' || guest.status === 'stopped' || guest.isRecovered || guest.hypothetical)
    return undefined;
  const source = index.node(guest.node);
  const sourceSwapBytes = source?.availability === 'Online' ? countedSwapBytes(source.stats) : 0;
  if (sourceSwapBytes + balloonBytes === 0) return undefined;
  const unusedBytes = Math.min(MAX_BYTES, guest.memoryMaxBytes) - memoryDemandBytes(guest);
  if (unusedBytes <= 0) return undefined;
  const balloonedBytes = Math.min(balloonBytes, unusedBytes);
  const swappedBytes = Math.min(sourceSwapBytes, unusedBytes - balloonedBytes);
  return { vmid: guest.vmid, source: guest.node, balloonedBytes, swappedBytes, sourceSwapBytes };
}

function countedSwapBytes({ swapUsedBytes = 0, memoryTotalBytes }: NodeStats): number {
  return swapUsedBytes > Math.min(LITTLE_SWAP_BYTES, LITTLE_SWAP_FRACTION * memoryTotalBytes)
    ? swapUsedBytes
    : 0;
}

export function hiddenMemoriesOf(guests: readonly Guest[], index: Lookup): readonly HiddenMemory[] {
  return guests.map((guest) => hiddenMemoryOf(guest, index)).filter((hidden) => hidden !== undefined);
}

/** Returns the guests that are migrating to the node, and have not arrived yet. */
export function guestsUnderWayTo(target: string, index: Lookup): readonly Guest[] {
  return index.cluster.incoming
    .filter(({ node }) => node === target)
    .flatMap(({ vmid }) => index.guest(vmid) ?? [])
    .filter(({ node }) => node !== target);
}

/** Returns the hidden memory that the node has to expect from running migrations and from earlier ones of a plan. */
export function expectedHiddenMemory(
  { name, hiddenArrivals = [] }: OnlineNode,
  index: Lookup,
): readonly HiddenMemory[] {
  if (index.cluster.incoming.length === 0) return hiddenArrivals;
  const others = guestsUnderWayTo(name, index).filter(
    ({ vmid }) => !hiddenArrivals.some((each) => each.vmid === vmid),
  );
  return [...hiddenArrivals, ...hiddenMemoriesOf(others, index)];
}

/** Returns the most that the VMs bring together. Each source's swap counts once. */
export function totalHiddenBytes(all: readonly HiddenMemory[]): number {
  const claimed = new Map<string, number>();
  let bytes = 0;
  for (const hidden of all) {
    bytes += addedHiddenBytes(hidden, claimed.get(hidden.source) ?? 0);
    addTo(claimed, hidden.source, hidden.swappedBytes);
  }
  return bytes;
}

/** Returns what a VM adds to others from its source, whose `swappedBytes` sum to `claimedSwapBytes`. */
export function addedHiddenBytes(hidden: HiddenMemory, claimedSwapBytes: number): number {
  const { balloonedBytes, swappedBytes, sourceSwapBytes } = hidden;
  return balloonedBytes + Math.min(swappedBytes, Math.max(0, sourceSwapBytes - claimedSwapBytes));
}

/** Returns the cluster with `OnlineNode.hiddenArrivals` set. */
export function withHiddenArrivals(
  cluster: Cluster,
  arrivalsOn: (node: string) => readonly HiddenMemory[],
): Cluster {
  const nodes = cluster.nodes.map((node) =>
    node.availability === 'Online' ? { ...node, hiddenArrivals: arrivalsOn(node.name) } : node,
  );
  return { ...cluster, nodes };
}

/** Adds the hidden memory of the moved guests to a prediction of the cluster after their moves. */
export function withHiddenMemoryMoved(after: Cluster, before: Lookup): Cluster {
  const moved = after.guests.filter(({ vmid, node }) => before.guest(vmid)?.node !== node);
  const byTarget = Map.groupBy(moved, ({ node }) => node);
  return withHiddenArrivals(after, (node) =>
    hiddenMemoriesOf(
      (byTarget.get(node) ?? []).flatMap(({ vmid }) => before.guest(vmid) ?? []),
      before,
    ),
  );
}
