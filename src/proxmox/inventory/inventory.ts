import { type Cluster, type ClusterNode, onlineNodes } from '../../balancing/model/cluster.ts';
import { withNoGuestsReason } from '../../balancing/model/unavailable-targets.ts';
import { NEVER_ABORTED } from '../../lib/abort.ts';
import { indexBy, sum, unique } from '../../lib/collections.ts';
import { OperatorError } from '../../lib/errors.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../responses/clock-skew.ts';
import { type ClusterStatus, MAX_NODES, type TaskEntry } from '../responses/cluster.ts';
import { isGuest } from '../responses/cluster-resources.ts';
import { listedBootTime } from '../responses/node-status.ts';
import { bind, ifReadable, type ProxmoxReader, type ProxmoxResponse } from '../responses/reader.ts';
import { type BulkShutdown, findBulkShutdown } from '../tasks/bulk-shutdown.ts';
import { type FailedStart, listFailedStarts } from '../tasks/failed-start.ts';
import { type NodeBulkTask, nodeBulkTasks } from '../tasks/node-bulk-tasks.ts';
import { isShutdownTask } from '../tasks/power-tasks.ts';
import { createTargetCache, type TargetCache } from '../tasks/task-log.ts';
import { type ClusterReads, readClusterWide, storagesOf, zonesOf } from './cluster-reads.ts';
import { type DroppedTasks, readDroppedTasks } from './dropped-tasks.ts';
import { readGuests } from './guest-entry.ts';
import { whyHeld } from './hold-pools.ts';
import { createHostMemory, type HostMemory } from './host-memory.ts';
import { type ListedMigration, listMigrations } from './listed-migrations.ts';
import { withModeFacts } from './mode-facts.ts';
import { readNodes, readVersion, unreadNode } from './node-availability.ts';
import {
  incomingMemory,
  type RunningMigration,
  runningMigrations,
  runningTasks,
} from './running-migration.ts';

/** Everything that a plan needs to know about a cluster. */
export interface Inventory extends ClusterStatus {
  readonly cluster: Cluster;
  /** The names of all resource pools, including empty ones. */
  readonly pools: readonly string[];
  /** The Proxmox time of the oldest response. */
  readonly proxmoxTime: number;
  /** The running migrate tasks of all users in the cluster. */
  readonly runningMigrations: readonly RunningMigration[];
  /** The running and the recent migrations of all users. Cooldowns, departures and emptied nodes follow from them. */
  readonly listedMigrations: readonly ListedMigration[];
  /** The busy nodes for which `listedMigrations` may be incomplete. */
  readonly taskReadFailures: DroppedTasks['failures'];
  readonly nodeBulkTasks: readonly NodeBulkTask[];
  readonly failedStarts: readonly FailedStart[];
  /** No migration may start while this is set. */
  readonly bulkShutdown?: BulkShutdown;
  readonly apiCalls: number;
}

/**
 * The request budget, excluding per-node calls. Requests left over after the cluster-wide reads are used to
 * read migration logs.
 */
const MAX_CLUSTER_CALLS = 9;

/**
 * The limit on the node count multiplied by the guest count. Planning checks every guest against every node,
 * so one huge cluster would block planning for all other clusters. A cluster with 10,000 guests on 100 nodes
 * uses a quarter of the limit.
 */
const MAX_PLACEMENTS = 4_000_000;

/**
 * Reads a cluster of N nodes in at most 9 + N calls. Before Proxmox VE 9, `hostMemory` adds up to one call
 * per node. A node that has run 25 tasks within an hour, or within `lookBackMs`, takes one more.
 *
 * Throws if a cluster-wide read fails or is malformed, because incomplete data must not cause a migration. An
 * error about a single node or guest excludes only that node or guest, and its `detail` gives the reason.
 *
 * @param targets Pass the same cache every time, so that each migration's log is read only once.
 */
export async function readInventory(
  reader: ProxmoxReader,
  signal = NEVER_ABORTED,
  targets: TargetCache = createTargetCache(),
  hostMemory: HostMemory = createHostMemory(),
  lookBackMs = 0,
): Promise<Inventory> {
  let apiCalls = 0;
  let proxmoxTime = Number.POSITIVE_INFINITY;

  async function get(...call: Parameters<ProxmoxReader['get']>): Promise<ProxmoxResponse> {
    apiCalls += 1;
    const response = await reader.get(...call);
    proxmoxTime = Math.min(proxmoxTime, response.proxmoxTime);
    return response;
  }
  const counted = bind({ get }, signal);

  async function withTargets(migrations: readonly RunningMigration[], logReads: number) {
    const withoutTarget = migrations
      .filter(({ upid }) => targets.known(upid) === undefined)
      .slice(0, logReads);
    await Promise.all(withoutTarget.map(({ upid }) => ifReadable(targets.read(counted, upid), signal)));
    return migrations.map((migration) => ({ ...migration, target: targets.known(migration.upid) }));
  }

  const reads = await readClusterWide(counted);
  checkSize(reads);
  const logReads = Math.max(0, MAX_CLUSTER_CALLS - apiCalls);
  const { quorate, corosync } = reads.status;
  const running = runningTasks(reads.tasks, corosync.nodes);
  const [present, migrations] = await Promise.all([
    readNodes(reads, counted),
    withTargets(runningMigrations(running, reads.resources), logReads),
  ]);
  const online = onlineNodes({ nodes: present }).map(({ name }) => name);
  const failures = await hostMemory.refresh(counted, reads.resources, online, reads.resourcesTime);
  const checkedNodes = present.map((node): ClusterNode => {
    const { name, uptimeSeconds, byRequest } = node;
    if (isShuttingDown(node, running, reads)) {
      const detail = 'it is shutting down, or stopping all of its guests';
      return { name, uptimeSeconds, availability: 'Maintenance', detail };
    }
    const failure = failures.get(name);
    if (failure === undefined) return node;
    const detail = `the memory of its VMs could not be read: ${failure}`;
    return { ...unreadNode(name, uptimeSeconds, detail), ...(byRequest && { byRequest }) };
  });
  await hostMemory.observeNodes(present);
  // A node in maintenance may run VMs, but is read only for an admin's mode, and if its status could be read.
  const unread = present
    .filter(({ availability, byRequest }) => availability === 'Maintenance' || byRequest)
    .map(({ name }) => name);
  const { guests: listed, unreadable } = readGuests(reads, checkedNodes, running);
  const measured = hostMemory.apply(listed, hostMemory.estimate(reads.resources, unread));
  const { nodes, guests } = withModeFacts({ nodes: checkedNodes, guests: measured }, reads);
  const master = present.find(({ name }) => name === reads.ha.masterToCheck);
  const ha = reads.ha.clusterHa(nodes, master && (await readVersion(master, counted)));
  rejectOversizedRules({ nodes, ha });
  const dropped = await readDroppedTasks(
    counted,
    reads.tasks,
    onlineNodes({ nodes }),
    reads.resourcesTime,
    lookBackMs,
  );
  const recentTasks = [...reads.tasks, ...dropped.tasks];
  const zones = zonesOf(reads.resources);
  // Pool names appear both in the pools' own entries and in guest entries.
  const pools = unique(reads.resources.flatMap(({ pool }) => (typeof pool === 'string' ? [pool] : [])));
  const parentPools = pools.map((pool) => pool.split('/').slice(0, -1).join('/'));
  const usedPools = new Set([...parentPools, ...[...guests, ...unreadable].map(({ pool }) => pool)]);
  const emptyPools = pools.filter((pool) => !usedPools.has(pool));
  const bulkShutdown = findBulkShutdown(reads.tasks, nodes);
  return {
    cluster: {
      ...withNoGuestsReason({ nodes }, 'Hold', ({ name }) => whyHeld(name, pools)),
      guests,
      unreadable,
      incoming: incomingMemory(migrations, nodes, guests),
      ha,
      storages: storagesOf(reads.resources),
      ...(zones.length > 0 && { zones }),
      ...(emptyPools.length > 0 && { emptyPools }),
      caseSensitiveTags: reads.caseSensitiveTags,
      ...(reads.migrationLimitKib !== undefined && { migrationLimitBytes: 1_024 * reads.migrationLimitKib }),
    },
    pools,
    quorate,
    corosync,
    proxmoxTime,
    runningMigrations: migrations,
    listedMigrations: listMigrations(recentTasks, guestFacts(reads, ha), proxmoxTime),
    taskReadFailures: dropped.failures,
    nodeBulkTasks: nodeBulkTasks(running),
    failedStarts: listFailedStarts(recentTasks),
    ...(bulkShutdown && { bulkShutdown }),
    apiCalls,
  };
}

/** Takes the facts from the raw entries and HA's configuration, which also cover a guest without statistics. */
function guestFacts({ resources, ha }: ClusterReads, { rules }: Cluster['ha']) {
  const entries = indexBy(resources.filter(isGuest), ({ vmid }) => vmid);
  const textOf = (value: unknown) => (typeof value === 'string' ? value : undefined);
  return {
    nodeOf: (vmid: number) => textOf(entries.get(vmid)?.node),
    serviceOf: (vmid: number) => ha.serviceOf(vmid, textOf(entries.get(vmid)?.hastate)),
    rules,
  };
}

/**
 * Whether a node is shutting down. It stops its guests first and looks healthy meanwhile, so only its
 * `stopall` task reveals the shutdown (docs/development/proxmox-api.md §14.2).
 */
function isShuttingDown(
  { name, availability, uptimeSeconds }: ClusterNode,
  running: readonly TaskEntry[],
  { tasks, resourcesTime }: Pick<ClusterReads, 'tasks' | 'resourcesTime'>,
): boolean {
  // While anybody's bulk stop runs, the node's guests are about to stop, as in a shutdown.
  if (running.some(({ type, node }) => type === 'stopall' && node === name)) return true;
  if (availability === 'Offline') return false;
  const bootTime = listedBootTime(uptimeSeconds, resourcesTime) ?? resourcesTime;
  // A shutdown whose task has ended recently also counts, because the node still has to leave HA and stop its services.
  return tasks.filter(isShutdownTask).some(({ node, endtime = 0 }) => {
    const endTime = endtime * 1_000;
    const isRecent = endTime > bootTime && resourcesTime - endTime < MAX_SHUTDOWN_MS;
    // A node whose clock is ahead dates its shutdown after its boot. Its start of the guests is on the same clock.
    const hasBooted = () =>
      endTime - bootTime <= MAX_NODE_CLOCK_SKEW_MS &&
      tasks.some((task) => task.node === name && task.type === 'startall' && task.starttime > endtime);
    return node === name && isRecent && !hasBooted();
  });
}

/** How long a node may take to power off after its guests have stopped. */
const MAX_SHUTDOWN_MS = 600_000;

/** Throws `UnexpectedAnswer` if the cluster is too large to plan. */
function checkSize({ resources }: ClusterReads): void {
  const nodes = resources.filter(({ type }) => type === 'node').length;
  const guests = resources.filter(isGuest).length;
  if (nodes <= MAX_NODES && nodes * guests <= MAX_PLACEMENTS) return;
  const message = `The cluster has ${nodes} nodes and ${guests} guests, which is too large to be balanced: the limits are ${MAX_NODES} nodes and ${MAX_PLACEMENTS} for nodes times guests.`;
  throw new OperatorError('UnexpectedAnswer', message);
}

/**
 * The limit on anti-affinity comparisons, which corresponds to a few seconds of planning. A cluster with 100
 * nodes and 100 rules of ten guests each uses 1% of the limit.
 */
const MAX_COMPARISONS = 100_000_000;

/**
 * Throws `UnexpectedAnswer` if the HA anti-affinity rules are so large that planning would block the process
 * for minutes. Working rules are unlikely to reach the limit, because Proxmox ignores an anti-affinity rule
 * that has more guests than the cluster has nodes.
 */
function rejectOversizedRules({ nodes, ha }: Pick<Cluster, 'nodes' | 'ha'>): void {
  const partners = new Map<number, number>();
  for (const rule of ha.rules) {
    if (rule.kind !== 'ResourceAffinity' || rule.affinity !== 'Negative') continue;
    for (const vmid of rule.vmids) partners.set(vmid, (partners.get(vmid) ?? 0) + rule.vmids.length);
  }
  const comparisons = nodes.length * sum(partners.values());
  if (comparisons <= MAX_COMPARISONS) return;
  const message = `The HA rules keep ${partners.size} guests apart from so many others that no plan can be made in time: split them into smaller rules.`;
  throw new OperatorError('UnexpectedAnswer', message);
}
