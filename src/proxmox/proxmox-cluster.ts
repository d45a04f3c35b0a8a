import type { LoadSample } from '../balancing/load/load-history.ts';
import type { FailoverFacts } from '../balancing/model/cluster.ts';
import type { CpuHistory } from '../balancing/model/cpu-history.ts';
import type { GuestExamination } from '../balancing/model/guest-examination.ts';
import { whenAborted } from '../lib/abort.ts';
import { missingPowerPrivileges, permissions, seesAllGuests } from './access/missing-privileges.ts';
import { type ClusterProbe, probe } from './access/probe.ts';
import { cacheTokenExpiry } from './access/token-expiry.ts';
import type { Post, ProxmoxClient } from './client/client.ts';
import { type DownCause, readDownCause } from './guests/down-cause.ts';
import { type CachedExamination, createExaminationCache } from './guests/examination-cache.ts';
import { examineGuest } from './guests/examine-guest.ts';
import { type GuestReading, type GuestToExamine, readGuest } from './guests/guest.ts';
import { type MigrationRequest, type StartResult, startMigration } from './guests/migration.ts';
import { serialReader } from './guests/serial-reader.ts';
import { createTargetChecks } from './guests/target-checks.ts';
import { readVirtualMachines, type VirtualMachine } from './guests/virtual-machines.ts';
import { createHostMemory } from './inventory/host-memory.ts';
import { type Inventory, readInventory } from './inventory/inventory.ts';
import { createLoadStore } from './loads/load-store.ts';
import { withNodeHistories } from './loads/node-history.ts';
import { cacheFailoverFacts } from './nodes/failover-facts.ts';
import type { NodePower } from './nodes/node-power.ts';
import { createQDeviceLookup } from './nodes/qdevice-lookup.ts';
import { isShuttingDown, readInterfaces, readKernels, readUptime, rebootNode } from './nodes/reboot.ts';
import { mayLockReboots, readRebootLock, releaseRebootLock, takeRebootLock } from './nodes/reboot-lock.ts';
import { readOnbootGuests, readRestarts, readSystemUuid, startGuests } from './nodes/restart.ts';
import { readShutdownImpact } from './nodes/shutdown-impact.ts';
import type { GuestOnNode } from './responses/guest-responses.ts';
import { groupAccounts, MAX_CLUSTER_BYTES, type OpenAccount } from './responses/memory-budget.ts';
import { bind, type ProxmoxReader } from './responses/reader.ts';
import { createTargetCache } from './tasks/task-log.ts';
import {
  listMigrateTasks,
  type MigrateTasks,
  readTask,
  type TaskReading,
  timeIfPruned,
} from './tasks/tasks.ts';

/** How far apart the clocks of a cluster's nodes may be. */
export const MAX_NODE_CLOCK_SKEW_MS = 120_000;

/**
 * The operator's interface to one Proxmox cluster. `proxmoxTime` in a result is the response's `Date` header,
 * in milliseconds since the epoch. Always compare tasks and statistics with that clock. Every call except
 * `startMigration` may throw an `OperatorError`.
 */
export interface ProxmoxCluster extends NodePower {
  /**
   * Reads the cluster's identity and health. The probe runs at every `probeInterval`, so it must be cheap.
   * Every ten minutes it also reads each node's statistics history, with one call per node. `readInventory`
   * uses that history.
   */
  probe(signal: AbortSignal): Promise<ClusterProbe>;
  /**
   * Reads everything that a plan needs, in at most 9 + N calls for N nodes (9 + 2N before Proxmox VE 9).
   *
   * @param until The inventory counts against the memory budget until this signal is aborted. By default, it
   *   counts only while it is being read.
   */
  readInventory(signal: AbortSignal, until?: AbortSignal): Promise<Inventory>;
  /** Whether the credentials can see every guest. Proxmox silently omits inaccessible guests from lists. */
  seesAllGuests(signal: AbortSignal): Promise<boolean>;
  /**
   * Reads the quorum votes, the Ceph state and our permissions. Unless `isFresh` is set, the result may be up
   * to 15 minutes old.
   */
  readFailoverFacts(inventory: Inventory, isFresh: boolean, signal: AbortSignal): Promise<FailoverFacts>;
  /** Reads where all virtual machines are, in one call. */
  readVirtualMachines(signal: AbortSignal): Promise<readonly VirtualMachine[]>;
  /** Reads the present state of a guest from its node. `Absent` when it is not on that node. */
  readGuest(guest: GuestOnNode, signal: AbortSignal): Promise<GuestReading>;
  /** Finds why a guest is stopped or paused, from its node's tasks after `since` (Proxmox time). */
  readDownCause(guest: GuestOnNode, since: number, signal: AbortSignal): Promise<DownCause>;
  /**
   * Reads a guest's configuration and preconditions. Errors that concern only this guest are part of the
   * result.
   */
  examineGuest(guest: GuestToExamine, signal: AbortSignal): Promise<GuestExamination>;
  /**
   * Returns the cached results of `examineGuest` by VMID, without making a request. Results that the latest
   * inventory has invalidated are omitted.
   */
  cachedExaminations(): ReadonlyMap<number, CachedExamination>;
  /**
   * Starts a batch of background `examineGuest` calls for guests whose cache entry is missing or expired. If
   * a batch is running, returns a promise for its end, which never rejects. Batches are rate-limited, and
   * each `probe` continues with the remaining guests.
   */
  refreshExaminations(): Promise<void> | undefined;
  /**
   * Sends the migrate POST at most once, and only if `maySend` returns true right before sending. Never
   * throws. `Unknown` means that the migration may have started.
   */
  startMigration(
    migration: MigrationRequest,
    signal: AbortSignal,
    maySend: () => boolean,
  ): Promise<StartResult>;
  readTask(upid: string, signal: AbortSignal): Promise<TaskReading>;
  /**
   * The guest's running and finished migrate tasks (qmigrate, vzmigrate, hamigrate) on its node, newest
   * first.
   */
  listMigrateTasks(guest: GuestOnNode, signal: AbortSignal): Promise<MigrateTasks>;
  /**
   * Whether the task's log names this node as the target. Undefined if the log is gone or names no target.
   */
  taskTargets(upid: string, target: string, signal: AbortSignal): Promise<boolean | undefined>;
  /**
   * Returns the last hour's load samples, oldest first. Samples for the time before the first probe are
   * estimated from the nodes' statistics history.
   */
  loadHistory(): readonly LoadSample[];
  /** Returns the last day's CPU use. After an operator restart, the first calls restore it from Proxmox. */
  readCpuHistory(inventory: Inventory, signal: AbortSignal): Promise<CpuHistory>;
  /** Returns when the token expires, if it does and that can be read. The result may be six hours old. */
  readTokenExpiry(proxmoxTime: number, signal: AbortSignal): Promise<number | undefined>;
  /** The present Proxmox time. */
  readTime(signal: AbortSignal): Promise<number>;
  /** The user or token ID: `user@realm` or `user@realm!token`, as in UPIDs. */
  readonly user: string;
  readonly activeEndpoint: string | undefined;
  close(): Promise<void>;
}

/**
 * Creates a `ProxmoxCluster` on top of a client.
 *
 * @param openAccount Charges responses to a shared memory budget. Without it, only per-response limits apply.
 * @param options Set `readsInBackground` to false in a process that plans only once. `openCacheAccount` is
 *   like `openAccount`, but for data that stays cached between policy evaluations.
 */
export function createProxmoxCluster(
  client: ProxmoxClient,
  openAccount?: OpenAccount,
  { readsInBackground = true, openCacheAccount = openAccount } = {},
): ProxmoxCluster {
  const qdeviceLookup = createQDeviceLookup();
  const failoverFacts = cacheFailoverFacts(qdeviceLookup);
  const targets = createTargetCache();
  const cacheAccounts = openCacheAccount && groupAccounts(openCacheAccount);
  const targetChecks = createTargetChecks(client, cacheAccounts?.open);
  const loads = createLoadStore(client, cacheAccounts?.open);
  const hostMemory = createHostMemory();
  const tokenExpiry = cacheTokenExpiry();
  const closed = new AbortController();
  const background = serialReader(client);
  const cache = createExaminationCache(
    (guest) => examineGuest(background, guest, closed.signal, targetChecks),
    cacheAccounts?.open,
  );

  /**
   * Charges all reads in `run` to one memory account. The account is closed once `run` has finished and the
   * `until` signal has been aborted.
   */
  async function withSharedAccount<T>(
    run: (reader: ProxmoxReader) => Promise<T>,
    until: AbortSignal = AbortSignal.abort(),
  ): Promise<T> {
    const account = openAccount?.(MAX_CLUSTER_BYTES);
    try {
      return await run({ get: (path, query, signal) => client.get(path, query, signal, account) });
    } finally {
      whenAborted(until, () => account?.close());
    }
  }

  const postOf =
    (signal: AbortSignal, maySend: () => boolean): Post =>
    (path, form) =>
      client.post(path, form, signal, maySend);
  const readerOf = (signal: AbortSignal) => bind(client, signal);
  const readPermissions = async (signal: AbortSignal) =>
    (await readerOf(signal).read(permissions, '/access/permissions')).data;

  return {
    async probe(signal) {
      const { loads: observed, ...found } = await withSharedAccount((reader) =>
        probe(reader, signal, hostMemory),
      );
      await loads.observe(observed, found.proxmoxTime, signal);
      cache.resume(found.proxmoxTime);
      return found;
    },
    async readInventory(signal, until) {
      const inventory = await withSharedAccount(
        (reader) => readInventory(reader, signal, targets, hostMemory),
        until,
      );
      targetChecks.setCluster(inventory.cluster);
      cache.update(inventory.cluster, inventory.proxmoxTime);
      return { ...inventory, cluster: withNodeHistories(inventory.cluster, loads.nodeHistories) };
    },
    seesAllGuests: async (signal) => seesAllGuests(await readPermissions(signal)),
    readFailoverFacts: (inventory, isFresh, signal) => failoverFacts(readerOf(signal), inventory, isFresh),
    readVirtualMachines: (signal) => readVirtualMachines(readerOf(signal)),
    readGuest: (guest, signal) => readGuest(readerOf(signal), guest),
    readDownCause: (guest, since, signal) => readDownCause(readerOf(signal), guest, since),
    examineGuest: (guest, signal) =>
      cache.readThrough(guest, () => examineGuest(client, guest, signal, targetChecks)),
    cachedExaminations: cache.examinations,
    refreshExaminations: () => (readsInBackground ? cache.refresh() : undefined),
    async startMigration(migration, signal, maySend) {
      const response = await startMigration(client, migration, signal, maySend);
      if (response.kind === 'Accepted') targets.remember(response.upid, migration.target);
      return response;
    },
    readTask: (upid, signal) => readTask(readerOf(signal), upid),
    listMigrateTasks: (guest, signal) => listMigrateTasks(readerOf(signal), guest),
    async taskTargets(upid, target, signal) {
      try {
        const found = await targets.read(readerOf(signal), upid);
        return found === undefined ? undefined : found === target;
      } catch (error) {
        if (timeIfPruned(error) === undefined) throw error;
        return undefined;
      }
    },
    readTokenExpiry: (proxmoxTime, signal) => tokenExpiry(readerOf(signal), client.user, proxmoxTime),
    readTime: async (signal) => (await client.get('/version', {}, signal)).proxmoxTime,
    readKernels: (node, signal) => readKernels(readerOf(signal), node),
    readShutdownImpact: (node, signal, options) =>
      readShutdownImpact(readerOf(signal), node, qdeviceLookup, options),
    readUptime: (node, signal) => readUptime(readerOf(signal), node),
    isShuttingDown: (node, since, signal) => isShuttingDown(readerOf(signal), node, since),
    readInterfaces: (node, signal) => readInterfaces(readerOf(signal), node),
    rebootNode: (node, signal, maySend) => rebootNode(postOf(signal, maySend), node),
    mayLockReboots: async (signal) => mayLockReboots(await readPermissions(signal)),
    async takeRebootLock(holder, signal, maySend) {
      if (!mayLockReboots(await readPermissions(signal))) return { kind: 'Forbidden' };
      return await takeRebootLock(client, holder, signal, maySend);
    },
    readRebootLock: (signal) => readRebootLock(client, signal),
    releaseRebootLock: (id, signal) => releaseRebootLock(client, id, signal),
    readRestarts: (stopped, signal) => readRestarts(readerOf(signal), stopped),
    startGuests: (guests, signal, maySend) => startGuests(postOf(signal, maySend), guests),
    startingWithNode: (guests, signal) => readOnbootGuests(readerOf(signal), guests),
    readSystemUuid: (vm, signal) => readSystemUuid(readerOf(signal), vm),
    missingPowerPrivileges: async (signal, startsGuests) =>
      missingPowerPrivileges(await readPermissions(signal), startsGuests),
    get user() {
      return client.user;
    },
    get activeEndpoint() {
      return client.activeEndpoint;
    },
    loadHistory: loads.samples,
    readCpuHistory: ({ cluster, proxmoxTime }, signal) => loads.readCpuHistory(cluster, proxmoxTime, signal),
    async close() {
      closed.abort();
      await client.close();
      cacheAccounts?.close();
    },
  };
}
