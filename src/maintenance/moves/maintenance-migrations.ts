import { POLICY_DEFAULTS } from '../../api/generated/balance-policy-defaults.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { harmsWhileAway } from '../../balancing/constraints/node-ties.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { bulkShutdownWait } from '../../migrations/bulk-shutdown.ts';
import type { MigrationContext, RecordChange } from '../../migrations/migration-context.ts';
import type { MigrationScratch, Run } from '../../migrations/migration-scratch.ts';
import { adoptUntrackedMigrations } from '../../migrations/outcome/adoption.ts';
import { readStatisticsDelayMs } from '../../migrations/outcome/settled-statistics.ts';
import { type LivePlan, operatorPlanning, planAroundBackups } from '../../migrations/plan/plan-migrations.ts';
import { historyOf, type PlanSettings } from '../../migrations/plan/planning-input.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { liveCooldowns, MAX_COOLDOWNS } from '../../migrations/record/cooldowns.ts';
import {
  abandonedWait,
  findAbandoned,
  untrackedMigrations,
  untrackedWait,
} from '../../migrations/record/in-flight.ts';
import { MAINTENANCE_HISTORY_LIMIT, type MigrationRecord } from '../../migrations/record/migration-record.ts';
import { continueRun } from '../../migrations/run/continue-run.ts';
import { describeNothingStarted, isBusy, planId, startRun } from '../../migrations/run/run.ts';
import { withHarmfulNodes } from '../../migrations/watch/node-trust.ts';
import { migrationLimits } from '../../policy/settings.ts';
import { digestOf } from '../../policy/spec-digest.ts';
import { isOwnerHalted, runStopReason } from '../../policy/stop-reason.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { advise } from '../state/advice.ts';
import { type Maintenance, retryPhrase } from '../state/maintenance.ts';
import type {
  BaseMaintenanceContext,
  MaintainedCluster,
  MaintenanceContext,
} from '../state/maintenance-context.ts';
import { withDefects } from '../state/node-defects.ts';
import { activeNode } from '../state/node-entries.ts';
import { movesAsMany } from './failed-targets.ts';
import { whyBackingOff, withoutForgiven } from './failure-wait.ts';
import {
  drainSettings,
  inheritedSpec,
  type PolicySpec,
  withOwnSettings,
  withTermsOf,
} from './inherited-settings.ts';
import { MEMORY_WAVER, memoryLimits, presentExcess } from './memory-limits.ts';

/** Plans and starts the migrations that drain a node and return its guests after the reboot. */

type SpecContext = Pick<MaintenanceContext, 'peers' | 'record'>;
type SettingsContext = SpecContext & Pick<MaintenanceContext, 'host'>;

/** Creates the reconcile context for a maintenance and its cluster. */
export function createMaintenanceContext(
  base: BaseMaintenanceContext,
  cluster: MaintainedCluster & Pick<MigrationContext, 'guestWatch'>,
  scratch: MigrationScratch,
  ended: AbortSignal,
): MaintenanceContext {
  const { record, clock } = base;
  const { proxmox, identity, peers, guestWatch, workloads } = cluster;
  const context = { ...base, ...cluster, ended };
  const retry = retryPhrase(base.host.terms);
  const migrations: MigrationContext = {
    ...context,
    purpose: 'Maintenance',
    async readInventory(signal, until) {
      const inventory = withHarmfulNodes(
        await proxmox.readInventory(signal, until),
        guestWatch.lists(),
        retry,
      );
      return { ...inventory, cluster: workloads?.identify(inventory.cluster) ?? inventory.cluster };
    },
    record: {
      get status() {
        return record.object.status ?? {};
      },
      store: (change) => record.store(withoutPolicyFields(change)),
      storeWithRetry: (change) => record.storeWithRetry(withoutPolicyFields(change)),
    },
    scratch,
    limits: () =>
      migrationLimits({
        migration: policySpecOf(context).migration,
        stabilization: { ...POLICY_DEFAULTS.stabilization, guestCooldown: '0s' },
        historyLimit: MAINTENANCE_HISTORY_LIMIT,
      }),
    others: () => withoutForgiven(peers.migrations(), base.scratch),
    isHalted: () => isOwnerHalted(record.object),
    stopReason(run) {
      const specDigest = settingsDigest(context);
      const outlastsWindow = mayOutlastWindow(record.object, run);
      return runStopReason(record.object, run, { identity, specDigest, outlastsWindow }, clock.now());
    },
  };
  return { ...context, migrations };
}

/** Whether the run belongs to a reboot's return, and restarts no untied container. */
function mayOutlastWindow({ spec, status = {} }: Maintenance, { planned, settings }: Run): boolean {
  if (!rebootsNodes(spec.action) || activeNode(status)?.state !== 'Returning') return false;
  // The rules of a return are required exactly for its tied guests.
  const tiedVmids = settings.placement.rules.flatMap(({ isReturn, enforcement, guests }) =>
    isReturn && enforcement === 'Required' ? guests.vmids : [],
  );
  return planned.flatMap(movedGuests).every(({ vmid, type }) => type === 'qemu' || tiedVmids.includes(vmid));
}

/** Wraps a status update so that it drops the fields that only a BalancePolicy's status has. */
function withoutPolicyFields(change: RecordChange): (status: NodeMaintenanceStatus) => NodeMaintenanceStatus {
  return (status) => {
    const { totals: _, departures: __, ...kept } = change<NodeMaintenanceStatus & MigrationRecord>(status);
    return kept;
  };
}

/** Returns the settings that the maintenance inherits, with its own overrides. */
export function policySpecOf({ peers, record }: SpecContext): PolicySpec {
  return withOwnSettings(inheritedSpec(peers.policies), record.object.spec);
}

/**
 * Returns the kinds of ties whose breaking displaces no guest. A drain's own consent to a lost backup or another tool's
 * risk ends with the drain, so such a guest is still displaced, unless the policies ignore that kind too.
 */
export function tiesIgnoredForGood(context: SpecContext): readonly TieKind[] {
  const { ignoreTies = [] } = policySpecOf(context).migration;
  if (rebootsNodes(context.record.object.spec.action)) return ignoreTies;
  const policyTies = inheritedSpec(context.peers.policies).migration.ignoreTies ?? [];
  return ignoreTies.filter((kind) => policyTies.includes(kind) || !harmsWhileAway(kind));
}

/** Returns the settings for the node's drain. */
export function settingsFor(
  { peers, record, host }: SettingsContext,
  { name }: MaintainedNode,
  nodes: Cluster['nodes'],
): PlanSettings {
  const spec = policySpecOf({ peers, record });
  return withTermsOf(host.terms.settings, drainSettings(spec, name, record.object.spec.action, nodes));
}

/** Returns a digest of the active node's settings, so that a plan stops executing if they change. */
function settingsDigest(context: SettingsContext): string {
  const node = activeNode(context.record.status);
  const { drainNodes } = inheritedSpec(context.peers.policies).placement;
  const returnsAll = node?.state === 'Returning' ? returnsAllGuests(context.record.object.spec) : undefined;
  return digestOf({ ...(node && settingsFor(context, node, [])), drainNodes, returnsAll });
}

/**
 * Plans without starting or storing anything. A guest may migrate again immediately, even to a node that it has
 * just left. Cooldowns apply only after failed migrations.
 */
export async function planFor(
  context: MaintenanceContext,
  settings: PlanSettings,
  inventory: Inventory,
): Promise<LivePlan> {
  const cluster = withDefects(inventory.cluster, context.record.status.nodes);
  const markedInventory = { ...inventory, cluster };
  const averagePlan = await planWithHistory(context, settings, markedInventory);
  const excess = presentExcess(averagePlan);
  if (excess === 0) return averagePlan;
  // The averages hide that a target has filled up, so the present loads get a plan too.
  const presentPlan = await planWithHistory(context, { ...settings, loadWindowMs: 0 }, markedInventory);
  return excess > MEMORY_WAVER || movesAsMany(presentPlan.plan, averagePlan.plan) ? presentPlan : averagePlan;
}

async function planWithHistory(
  context: MaintenanceContext,
  settings: PlanSettings,
  inventory: Inventory,
): Promise<LivePlan> {
  const { migrations, planner, host } = context;
  const history = historyOf(migrations.record.status, migrations.others(), 'Maintenance');
  const cooldowns = history.cooldowns.filter(({ failures }) => failures > 0);
  return await planAroundBackups(operatorPlanning(migrations, planner, host.tenant ?? ''), {
    inventory,
    settings,
    history: { ...history, cooldowns, departures: [] },
    isRequested: false,
  });
}

/** Starts executing a plan for the active node. Returns false if the plan's inventory was out of date. */
export async function startMigrations(
  context: MaintenanceContext,
  inventory: Inventory,
  live: LivePlan,
): Promise<boolean> {
  const { plan, settings } = live;
  const { migrations, record, clock, announce } = context;
  const { scratch } = migrations;
  if ((await readStatisticsDelayMs(migrations, inventory.proxmoxTime)) > 0) return false;
  if (await adoptUntrackedMigrations(migrations, inventory)) return false;
  const isNew = record.object.status?.lastEvaluationTime === undefined;
  const starts = plan.migrations.length > 0 && !whyNoneMayStart(context, inventory);
  const time = formatTime(clock.now());
  if (isNew || starts) await record.store((status) => ({ ...status, lastEvaluationTime: time }));
  scratch.ended.clear();
  context.scratch.hasStartedNothing = false;
  if (!starts) return true;
  const { uid, generation = 0 } = record.object.metadata;
  announce.unhonouredTags(plan);
  startRun(migrations, {
    planId: planId(uid, generation, time, plan.migrations),
    planned: plan.migrations,
    settings,
    memoryLimits: memoryLimits(live),
    specDigest: settingsDigest(context),
  });
  await continueRun(migrations, inventory);
  context.scratch.hasStartedNothing = !isBusy(migrations) && scratch.dropReason !== undefined;
  return true;
}

/** Returns why a plan's migrations may not start, or why those of the latest plan did not. */
export function whyNotStarted(context: MaintenanceContext, inventory: Inventory): Wait | undefined {
  const { scratch, migrations, record } = context;
  // Before its first plan, a maintenance adopts the migrations that no status lists.
  if (isBusy(migrations) || record.status.lastEvaluationTime === undefined) return undefined;
  const wait = whyNoneMayStart(context, inventory);
  if (wait || !scratch.hasStartedNothing) return wait;
  const until = untilEvent('The maintenance keeps planning again.');
  return { reason: 'GuestsLeft', cause: describeNothingStarted(migrations.scratch), until };
}

/**
 * Returns why new migrations must wait, if they must: during the backoff after failures or a Bulk Shutdown, while
 * the list of cooldowns is full, and while migrations that no status lists are running.
 */
function whyNoneMayStart(
  context: MaintenanceContext,
  { proxmoxTime, runningMigrations, bulkShutdown }: Inventory,
): Wait | undefined {
  const { record, scratch, clock, proxmox, others, guestWatch } = context.migrations;
  const { terms } = context.host;
  const backoff = whyBackingOff(context, proxmoxTime);
  if (backoff) return backoff;
  if (bulkShutdown) return bulkShutdownWait(bulkShutdown);
  if (liveCooldowns(record.status, clock.now()).length >= MAX_COOLDOWNS) {
    const cause = `The migrations of ${MAX_COOLDOWNS} guests have failed, so nothing migrates.`;
    return { reason: 'CooldownsFull', cause, advice: advise(terms.program, 'RetryNow', retryPhrase(terms)) };
  }
  const tasks = untrackedMigrations(others().entries, runningMigrations, proxmox.user, scratch.ended);
  if (tasks.length === 0) return undefined;
  const abandoned = findAbandoned(tasks, guestWatch.history?.abandonedRuns());
  return abandoned
    ? abandonedWait(abandoned, 'maintenance')
    : untrackedWait(tasks, proxmox.user, 'maintenance');
}
