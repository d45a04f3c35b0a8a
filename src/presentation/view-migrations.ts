import type { BalancePolicyStatus, HistoryEntry } from '../api/generated/balance-policy.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { endsDrain } from '../api/maintenance-actions.ts';
import { describeMemoryOutlook } from '../balancing/model/memory-outlook.ts';
import { countOf, present } from '../lib/text/listing.ts';
import { guestsDueToReturn } from '../maintenance/homes/guest-homes.ts';
import { activeNode, entryOf } from '../maintenance/state/node-entries.ts';
import { belongsToPlan } from '../migrations/record/migration-record.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { HistoryView, MigrationView, PastMigration, PlanView } from './cluster-view.ts';
import { isInFlight, movesGuest, undoCommand } from './guest-migrations.ts';
import type { ReportedGuests } from './guest-reasons.ts';
import type { LastEvaluation } from './guest-since-migration.ts';
import {
  countDropped,
  type HistorySources,
  isOfPolicy,
  mergedMigrations,
  mergedReboots,
  withMergedHistory,
} from './merged-history.ts';
import { nodesOfJob, storedJob } from './stored-job.ts';

type Owners = Pick<ClusterFacts, 'policy' | 'maintenances'>;

/** Returns the finished migrations of all policies and maintenances of the cluster, even of deleted ones, newest first. */
export function clusterHistory(sources: HistorySources): readonly PastMigration[] {
  return mergedMigrations(sources).map(({ owner, ...entry }) => {
    if (owner.kind === 'NodeMaintenance') return { ...entry, maintenance: owner.name };
    return { ...entry, ...(!isOfPolicy(owner, sources.policy) && { otherPolicy: owner.name }) };
  });
}

/**
 * Returns the current plan with the state of each migration, or undefined if there is none. During a
 * NodeMaintenance, the maintenance's migrations are shown instead, because the policy's plan cannot run.
 */
export function viewPlan(owners: Owners): PlanView | undefined {
  const { policy, maintenances } = owners;
  const maintenance =
    maintenances.find((each) => each.status?.migrations?.length) ??
    maintenances.find((each) => each.status?.node !== undefined);
  return maintenance && !policy?.status?.migrations?.length
    ? maintenancePlan(maintenance)
    : viewPolicyPlan(owners);
}

/** Returns the policy's own plan, even during a maintenance. Undefined if there is none. */
export function viewPolicyPlan(owners: Owners): PlanView | undefined {
  const plan = policyPlan(owners.policy?.status ?? {});
  return plan.migrations.length === 0 ? undefined : plan;
}

/** Returns the migrations of a policy's plan that have not started. */
export function waitingMigrations(status: BalancePolicyStatus): readonly MigrationView[] {
  return policyPlan(status).migrations.filter(({ state }) => state === 'Waiting');
}

function policyPlan(status: BalancePolicyStatus): PlanView {
  const { plan, migrations = [], history = [], imbalance } = status;
  const { migrations: planned, count: plannedCount, predictedImbalance: after } = storedJob(plan);
  const ended = plan === undefined ? [] : history.filter((entry) => belongsToPlan(entry, plan.id));
  // Also list the in-flight migrations that are not in the plan. They may belong to an earlier plan, or the
  // operator may have rediscovered them after their status entries were lost.
  const unplanned = migrations.filter((entry) => !planned.some(({ vmid }) => vmid === entry.vmid));
  const views = [
    ...unplanned,
    ...planned.map((entry): MigrationView => {
      const finished = ended.find(({ vmid }) => vmid === entry.vmid);
      const started =
        migrations.find(({ vmid }) => vmid === entry.vmid) ?? (finished && viewFinished(finished));
      return {
        ...entry,
        state: 'Waiting',
        ...started,
        reason: entry.reason,
        ...(entry.purpose && { purpose: entry.purpose }),
      };
    }),
  ];
  const count = Math.max(views.length, plannedCount + unplanned.length);
  const before = imbalance?.value;
  const isOnCourse = views.every(({ state }) => state !== 'Failed' && state !== 'Superseded');
  const outlook = isOnCourse && storedOutlook(status);
  return {
    count,
    migrations: views,
    ...(outlook && { outlook }),
    summary: summarize(views, count, before && after && `imbalance ${before} → ${after}`),
  };
}

function storedOutlook(status: BalancePolicyStatus): string | undefined {
  const { plan } = status;
  if (plan?.strategy === undefined || plan.migrations.length === 0) return undefined;
  const planned = nodesOfJob(status).map(({ name, plannedMemory }) => ({
    name,
    usedShare: plannedMemory === undefined ? undefined : Number.parseFloat(plannedMemory) / 100,
  }));
  return describeMemoryOutlook(plan.strategy, storedJob(plan).migrations, planned);
}

/**
 * Builds a plan view for a NodeMaintenance, which stores no plan. The view lists the migrations for the node in
 * maintenance, and counts the guests that still have to move. Undefined if it would list nothing.
 */
export function maintenancePlan(maintenance: StoredMaintenance): PlanView | undefined {
  const { metadata, spec, status = {} } = maintenance;
  const node = activeNode(status) ?? entryOf(status, status.node);
  const isReturn = endsDrain(spec.action) || node?.state === 'Returning';
  const { migrations, unlisted } = isReturn ? returnProgress(maintenance, node) : drainProgress(status, node);
  const count = migrations.length + unlisted;
  if (migrations.length === 0) return undefined;
  return { count, migrations, summary: summarize(migrations, count), maintenance: metadata.name };
}

interface Progress {
  readonly migrations: readonly MigrationView[];
  /** How many further guests have to move. */
  readonly unlisted: number;
}

/** Returns each guest's newest migration, in flight or ended. */
function latestAttempts(
  inFlight: readonly MigrationView[],
  history: readonly HistoryEntry[],
): readonly MigrationView[] {
  const attempts = [...inFlight, ...history.map(viewFinished)];
  return attempts.filter((view) => attempts.find((each) => movesGuest(view.vmid, each)) === view);
}

function drainProgress(
  { migrations = [], history = [] }: NodeMaintenanceStatus,
  node: MaintainedNode | undefined,
): Progress {
  if (node === undefined || node.state === 'Waiting') return { migrations, unlisted: 0 };
  const { name, state, since, drainTime = since, guests = [], guestsLeft = 0 } = node;
  // A pause moves `drainTime`, which would hide the migrations before it.
  const startedAt = Date.parse(state === 'Draining' ? since : drainTime);
  const ended = history.filter(({ source, endTime }) => source === name && Date.parse(endTime) >= startedAt);
  const views = latestAttempts(migrations, ended);
  const listed = guests.filter(({ vmid }) => views.some((view) => movesGuest(vmid, view)));
  return {
    migrations: views,
    unlisted: Math.max(0, guestsLeft - Math.max(listed.length, migrations.length)),
  };
}

/** A migration belongs to the return if it leads to its guest's home. The homes are kept until the return has ended. */
function returnProgress(maintenance: StoredMaintenance, node: MaintainedNode | undefined): Progress {
  const { migrations = [], history = [], places } = maintenance.status ?? {};
  if (node?.state !== 'Returning') return { migrations, unlisted: 0 };
  const homes = guestsDueToReturn(maintenance);
  const latest = latestAttempts(migrations, history);
  const started = latest.filter((view) => isInFlight(view) || homes.get(view.vmid)?.home === view.target);
  const placeOf = (vmid: number) => places?.guests.find((guest) => guest.vmid === vmid)?.node;
  const isListedIn = (views: readonly MigrationView[], vmid: number) =>
    views.some((view) => movesGuest(vmid, view));
  const away = new Map(
    [...homes].filter(([vmid, { home }]) => placeOf(vmid) !== home && !isListedIn(started, vmid)),
  );
  const waiting = latest.flatMap(
    ({ vmid, type, name, memory, companions, target: lastTarget }): MigrationView[] => {
      const target = away.get(vmid)?.home;
      if (target === undefined) return [];
      const details = { ...(memory && { memory }), ...(companions && { companions }) };
      return [
        { vmid, type, name, source: placeOf(vmid) ?? lastTarget, target, state: 'Waiting', ...details },
      ];
    },
  );
  return {
    migrations: [...started, ...waiting],
    unlisted: [...away.keys()].filter((vmid) => !isListedIn(waiting, vmid)).length,
  };
}

function viewFinished({ outcome, message, ...entry }: HistoryEntry): MigrationView {
  if (outcome === 'Succeeded' || outcome === 'Superseded') return { ...entry, state: outcome };
  return { ...entry, state: 'Failed', error: message ?? outcome };
}

/**
 * Summarizes a plan's progress.
 * @param forecast The plan's predicted effect. It is omitted once a migration fails or is superseded.
 */
function summarize(views: readonly MigrationView[], count: number, forecast?: string): string {
  const countIn = (wanted: MigrationView['state']) => views.filter(({ state }) => state === wanted).length;
  const done = countIn('Succeeded');
  const deviations = present([
    countIn('Failed') > 0 && `${countIn('Failed')} of ${count} failed`,
    countIn('Superseded') > 0 && `${countIn('Superseded')} superseded`,
  ]);
  if (deviations.length > 0) return present([...deviations, done > 0 && `${done} done`]).join(', ');
  return present([done === 0 ? countOf(count, 'migration') : `${done} of ${count} done`, forecast]).join(
    ', ',
  );
}

/** Adds to a policy's reports what shows how recent they are. */
export function lastEvaluationOf(owners: HistorySources, reported: ReportedGuests): LastEvaluation {
  const evaluated = owners.policy?.status?.lastEvaluationTime;
  return { ...reported, evaluated, plan: viewPlan(owners), history: viewHistory(owners) };
}

export function viewHistory(owners: HistorySources): HistoryView {
  const history = clusterHistory(owners);
  const succeeded = history.filter(({ outcome }) => outcome === 'Succeeded');
  return {
    entries: history.map((entry) => {
      const isLast = succeeded.find((other) => movesGuest(entry.vmid, other)) === entry;
      return isLast ? { ...entry, undo: undoCommand(entry) } : entry;
    }),
    reboots: mergedReboots(owners),
    droppedCount: countDropped(withMergedHistory(owners)),
  };
}
