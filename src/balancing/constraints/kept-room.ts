import { descending, getOrCreate, sumBy } from '../../lib/collections.ts';
import { guestsUnderWayTo } from '../load/hidden-memory.ts';
import { MAX_BYTES, memoryDemandBytes } from '../load/load.ts';
import { hidesCache, MIN_ARC_FRACTION } from '../load/memory-account.ts';
import { fullBytes, MIN_HOST_BYTES } from '../load/vm-memory.ts';
import type { TargetBlock } from '../model/block.ts';
import { type Guest, hasHugepages, type OnlineNode } from '../model/cluster.ts';
import { onlyRepairs } from '../model/goals.ts';
import { guestLabel } from '../model/guest-name.ts';
import { byVmid } from '../model/order.ts';
import type { UsableRoom } from '../model/room-facts.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { isOvercommitted, WARM_UP_SECONDS } from './overcommitment.ts';

/** A node keeps room for itself and for all its guests at their full size (docs/development/decisions/kept-room.md). */

/** An amount of memory that arriving guests use up. */
interface RoomBudget {
  /** Returns what the node has left. It is at least 0, so that a node without room can still trade guests. */
  leftBytes(node: OnlineNode): number;
  /** Returns what the guest takes on a target. */
  takenBytes(guest: Guest): number;
  /** Returns what the guest's node gets back if the guest leaves. */
  freedBytes(guest: Guest): number;
}

export interface KeptRoom {
  /** The budgets that a migration has to respect, by the part of the room that it may use. */
  readonly budgets: Readonly<Record<UsableRoom, readonly RoomBudget[]>>;
  /** Returns the stopped guests for which the node keeps room, the largest first. */
  stoppedOn(node: string): readonly Guest[];
}

/** What a host uses beyond this fraction of its memory counts as ZFS cache, if the size of that cache is unknown. */
const MAX_UNEXPLAINED_FRACTION = 0.2;

/** A guest that uses this fraction of its memory has little left to grow. */
const WARM_FRACTION = 0.8;

/** Whether the nodes keep room in plans with these settings, so that those plans need `Cluster.roomFacts`. */
export function keepsRoom(index: ClusterIndex): boolean {
  const { memoryOvercommitRatio = Number.POSITIVE_INFINITY } = index.settings.placement;
  return memoryOvercommitRatio <= 1 && !onlyRepairs(index.settings) && !isOvercommitted(index);
}

/** Returns undefined if the nodes keep no room. */
export function measureKeptRoom(index: ClusterIndex): KeptRoom | undefined {
  const { roomFacts, guests } = index.cluster;
  if (roomFacts === undefined || !keepsRoom(index)) return undefined;
  const mayRun = ({ vmid, template }: Guest) => !template && !roomFacts.dormantVmids.has(vmid);
  const byNode = Map.groupBy(guests.filter(mayRun), ({ node }) => node);
  const guestsOn = (node: string) => byNode.get(node) ?? [];
  const stoppedOn = (node: string) =>
    guestsOn(node)
      .filter(({ status }) => status === 'stopped')
      .sort(byVmid)
      .sort(descending(({ memoryMaxBytes }) => memoryMaxBytes));
  const budget = (sizeOf: (guest: Guest) => number, capacityOf: (node: OnlineNode) => number): RoomBudget => {
    const takenBytes = (guest: Guest) => (mayRun(guest) ? Math.min(MAX_BYTES, sizeOf(guest)) : 0);
    const known = new Map<string, number>();
    const leftBytes = (node: OnlineNode) =>
      getOrCreate(known, node.name, () => {
        const expected = [...guestsOn(node.name), ...guestsUnderWayTo(node.name, index)];
        return Math.max(0, capacityOf(node) - sumBy(expected, takenBytes));
      });
    return { leftBytes, takenBytes, freedBytes: takenBytes };
  };
  const besidesHost = (node: OnlineNode) =>
    node.stats.memoryTotalBytes - hostBytesOf(node, guestsOn(node.name), index);
  const ifAnyStopped = ({ name }: OnlineNode, bytes: number) =>
    stoppedOn(name).length > 0 ? bytes : Number.POSITIVE_INFINITY;
  const grown = budget(grownBytes, besidesHost);
  // Trading a guest that is only small so far for a warm one would even out the memory for a few hours at most.
  const freedBytes = (guest: Guest) => (isWarmingUp(guest) ? 0 : grown.takenBytes(guest));
  // The stopped guests have to fit by the configured sizes, and also beside what is really in use.
  const forStopped = [
    budget(
      ({ memoryMaxBytes }) => memoryMaxBytes,
      (node) => ifAnyStopped(node, node.stats.memoryTotalBytes),
    ),
    budget(
      (guest) => (guest.status === 'stopped' ? grownBytes(guest) : memoryDemandBytes(guest)),
      (node) => ifAnyStopped(node, besidesHost(node)),
    ),
  ];
  return { budgets: { None: [{ ...grown, freedBytes }], Host: forStopped, All: [] }, stoppedOn };
}

/** Returns what the guest holds once it has touched all of its memory. */
function grownBytes({ type, memoryMaxBytes }: Guest): number {
  return type === 'qemu' ? fullBytes({ maxBytes: memoryMaxBytes }) : memoryMaxBytes;
}

function isWarmingUp(guest: Guest): boolean {
  const { status, uptimeSeconds, memoryMaxBytes } = guest;
  return (
    status !== 'stopped' &&
    uptimeSeconds < WARM_UP_SECONDS &&
    memoryDemandBytes(guest) < WARM_FRACTION * memoryMaxBytes
  );
}

/** Returns the memory that the node itself cannot give to guests. */
function hostBytesOf(
  node: OnlineNode,
  guests: readonly Guest[],
  { cluster, settings }: ClusterIndex,
): number {
  const { memoryTotalBytes, zfsCacheBytes: reportedCacheBytes } = node.stats;
  // Proxmox reports hugepages as part of the host, and not of their VM.
  const measuredBytes =
    (cluster.roomFacts?.hostBytes.get(node.name) ?? 0) -
    sumBy(guests.filter(hasHugepages), memoryDemandBytes);
  if (hidesCache(node) && settings.zfsCacheBytes === undefined)
    return Math.max(MIN_HOST_BYTES, Math.min(measuredBytes, MAX_UNEXPLAINED_FRACTION * memoryTotalBytes));
  const statedCacheBytes = reportedCacheBytes === undefined ? (settings.zfsCacheBytes ?? 0) : 0;
  const leastCacheBytes = Math.min(
    reportedCacheBytes ?? statedCacheBytes,
    MIN_ARC_FRACTION * memoryTotalBytes,
  );
  return Math.max(MIN_HOST_BYTES, measuredBytes - statedCacheBytes) + leastCacheBytes;
}

/** Rejects a move of these guests if it needs more of the target's kept room than it may use. */
export function keptRoomBlock(
  moved: readonly Guest[],
  target: OnlineNode,
  room: KeptRoom | undefined,
  usable: UsableRoom,
): TargetBlock | undefined {
  const fits = ({ takenBytes, leftBytes }: RoomBudget) => sumBy(moved, takenBytes) <= leftBytes(target);
  if (room === undefined || room.budgets[usable].every(fits)) return undefined;
  return { kind: 'Overcommitted', keptFor: room.stoppedOn(target.name).map(guestLabel) };
}
