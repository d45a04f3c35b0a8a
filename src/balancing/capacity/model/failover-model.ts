import { getOrCreate } from '../../../lib/collections.ts';
import { withoutTies } from '../../constraints/node-ties.ts';
import { availableMemoryBytes, TARGET_UPTIME_SECONDS } from '../../constraints/target-block.ts';
import { accountMemory } from '../../load/memory-account.ts';
import { type Cluster, type Guest, isUp, onlineNodes } from '../../model/cluster.ts';
import { isOpen } from '../../model/exclusions.ts';
import type { HaSchedulerName } from '../../model/high-availability.ts';
import { sortCluster } from '../../model/order.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import { isToolTie } from '../../model/tool-ties.ts';
import { hasCapacity } from '../../optimize/problem/problem.ts';
import { indexCluster } from '../../rules/cluster-index.ts';
import { type HaCounting, type HaNode, toHaNode } from './ha-scheduler.ts';
import { type Sizing, spillOver, withSizing } from './sizing.ts';

/** Cluster data that the failover check computes once and reuses for every failure scenario. */
export type FailoverModel = ReturnType<typeof buildFailoverModel>;

export function buildFailoverModel(given: Cluster, settings: BalanceSettings, sizing: Sizing = {}) {
  const accounted = accountMemory(sortCluster(given), settings, { countsSwap: true });
  const { cluster: sized, resized } = withSizing(
    { ...accounted, guests: accounted.guests.map(withoutCeiling) },
    sizing,
  );
  // Clear whatever blocks migrations only temporarily, such as locks and cooldowns, because it does not
  // affect capacity.
  const unblocked: Cluster = {
    ...sized,
    nodes: sized.nodes.map(({ noGuestsReason: _, ...node }) => ({
      ...node,
      uptimeSeconds: Math.max(node.uptimeSeconds, TARGET_UPTIME_SECONDS),
    })),
    guests: sized.guests.map(withoutTemporaryBlocks).map(withoutHarmlessTies),
  };
  const { cluster, migrations } = sizing.growth
    ? spillOver(unblocked, settings)
    : { cluster: unblocked, migrations: [] };
  const index = indexCluster(cluster, settings);
  const guests = Map.groupBy(cluster.guests, ({ node }) => node);
  const online = onlineNodes(cluster);
  const grown = new Set(resized.map(({ node }) => node));
  const haViews = new Map<string, readonly Readonly<HaNode>[]>();
  return {
    /** The cluster, with its nodes sorted by name. */
    cluster,
    index,
    settings,
    /** The guests, by node name. */
    guests,
    online,
    /** The nodes on which the policy lets an admin start guests. */
    open: online.filter((node) => hasCapacity(node) && isOpen(node.name, settings)),
    /** The free memory for guests in bytes, by node name. Nodes with unknown statistics are left out. */
    freeMemory: new Map(online.map((node) => [node.name, availableMemoryBytes(node, index)])),
    /** The guests for which `sizing` assumes more memory than they use now. */
    resized,
    /**
     * The migrations that keep nodes from running out of memory if guests grow by `sizing.growth`. They are
     * already applied to `cluster`.
     */
    migrations,
    /** The nodes that lack memory for their own guests once `sizing` is applied. */
    overfull: online.filter(
      ({ name, stats }) => grown.has(name) && stats.memoryUsedBytes > stats.memoryTotalBytes,
    ),
    /** The guests of offline nodes. They are down already, so the check does not look for nodes for them. */
    offlineGuests: cluster.nodes
      .flatMap(({ name, availability }) => (availability === 'Offline' ? (guests.get(name) ?? []) : []))
      .filter(({ template }) => !template),
    disarmed: new Set(cluster.ha.disarmedVmids),
    hasGuestsOutsideHa: cluster.guests.some(
      ({ ha, status }) => status === 'running' && ha?.state !== 'started',
    ),
    /** Returns the nodes that HA may use, in their state before any simulated failure. */
    haNodes: (scheduler: HaSchedulerName, counting: HaCounting) =>
      getOrCreate(haViews, scheduler + counting, () =>
        cluster.nodes
          .filter(isUp)
          .map((node) => toHaNode(node, guests.get(node.name) ?? [], scheduler, counting)),
      ),
  };
}

/** Returns the running guests of these nodes. Offline nodes are skipped, as their guests are already down. */
export function runningOn({ guests, index }: FailoverModel, nodes: readonly string[]): readonly Guest[] {
  const running: Guest[] = [];
  for (const name of nodes.filter((each) => index.node(each)?.availability !== 'Offline')) {
    for (const guest of guests.get(name) ?? [])
      if (guest.status !== 'stopped' && !guest.template) running.push(guest);
  }
  return running;
}

/**
 * Clears the VM's `memoryCeilingBytes`. All VMs of a lost node restart, and their sum is known, whichever of them
 * had the merged pages. The field stays, because `mergedMemoryBytes` tells merged pages from doubt by it.
 */
function withoutCeiling(guest: Guest): Guest {
  return guest.memoryCeilingBytes === undefined ? guest : { ...guest, memoryCeilingBytes: 0 };
}

/**
 * Drops the ties that only cost speed or concern another tool. After a failure, they keep no guest from starting or
 * from making room.
 */
function withoutHarmlessTies(guest: Guest): Guest {
  return withoutTies(guest, ({ kind, harm }) => harm === 'Slowdown' || isToolTie(kind));
}

const TEMPORARY_BLOCKS = [
  'lock',
  'activeTask',
  'backup',
  'dueBackup',
  'unavailableTargets',
  'cooldownUntil',
  'startCooldownUntil',
  'hardToMigrateUntil',
  'movedBack',
  'leftNodes',
  'returnBans',
] as const;

/**
 * Returns the guest without locks, cooldowns and other temporary migration blockers. Most guests have no
 * blocker and are returned without being copied.
 */
function withoutTemporaryBlocks(guest: Guest): Guest {
  if (!guest.settling && TEMPORARY_BLOCKS.every((field) => guest[field] === undefined)) return guest;
  const unblocked: Omit<Guest, 'lock' | 'activeTask'> & Partial<Guest> = { ...guest };
  for (const field of TEMPORARY_BLOCKS) delete unblocked[field];
  return { ...unblocked, lock: undefined, activeTask: undefined, settling: false };
}
