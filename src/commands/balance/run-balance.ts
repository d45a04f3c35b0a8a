import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { describeWait } from '../../api/wait.ts';
import { misspelledExclusions } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import { describeDueBackup } from '../../balancing/model/guest-activity.ts';
import type { BackupHold } from '../../balancing/model/impasse.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import type { HasTerms } from '../../balancing/model/setting-terms.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isTransient, messageOf, OperatorError } from '../../lib/errors.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { type LockedNode, readLockedNode } from '../../maintenance/hold/locked-node.ts';
import { nodesHeldByCommands, withoutHeldNodes } from '../../maintenance/state/held-nodes.ts';
import { followMigrations } from '../../migrations/follow-migrations.ts';
import { type Leadership, NO_OTHER_MIGRATIONS, SOLE_LEADERSHIP } from '../../migrations/migration-context.ts';
import { migrationPollMs } from '../../migrations/migration-poll.ts';
import { createMigrationScratch } from '../../migrations/migration-scratch.ts';
import { readStatisticsDelayMs } from '../../migrations/outcome/settled-statistics.ts';
import { historyFrom, type MissingHistory } from '../../migrations/plan/history-source.ts';
import { commandPlanning, type LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { continueRun } from '../../migrations/run/continue-run.ts';
import { dropRun, errorDeadline, isBusy } from '../../migrations/run/run.ts';
import { awaitsRetreat } from '../../migrations/run/start-retreats.ts';
import { readWhyAwaited } from '../../migrations/watch/awaited-guests.ts';
import { withHarmfulNodes } from '../../migrations/watch/node-trust.ts';
import { type WatchAnnouncer, type WatchContext, watchGuests } from '../../migrations/watch/watch-guests.ts';
import { unprovenGuests } from '../../migrations/watch/watch-record.ts';
import { isMigratingAgain } from '../../migrations/watch/watched-migrations.ts';
import { createBlockingPlanner, type Planner } from '../../plan-worker/planner.ts';
import { evaluatePolicy } from '../../policy/evaluation/evaluate-policy.ts';
import type { EvaluationContext } from '../../policy/evaluation/evaluation-context.ts';
import { recordRunEffect } from '../../policy/evaluation/refresh-loads.ts';
import { unrecordedPeriodMs } from '../../policy/evaluation/schedule.ts';
import type { PolicyStore } from '../../policy/policy.ts';
import { migrationLimits } from '../../policy/settings.ts';
import { specDigest } from '../../policy/spec-digest.ts';
import { isOwnerHalted, runStopReason } from '../../policy/stop-reason.ts';
import { ifReadable } from '../../proxmox/responses/reader.ts';
import { rejectMisspelledExclusions } from '../files/policy-file.ts';
import { type OwnGuestFinder, withOwnContainers } from '../maintenance/own-guest.ts';
import type { RunRecord } from '../state/run-record.ts';
import { forecastRuns } from './later-runs.ts';
import { wasBalanced } from './previous-run.ts';

/**
 * The inputs of one run of `cslb balance`. If `signal` is aborted, in-flight migrations continue in Proxmox,
 * and the next run tracks them.
 */
export interface BalanceRun
  extends HasTerms,
    Pick<EvaluationContext, 'proxmox' | 'identity' | 'announce' | 'clock' | 'logger' | 'signal'> {
  readonly record: PolicyStore & Pick<RunRecord, 'watch'>;
  readonly announceWatch: WatchAnnouncer;
  /** Set if the guests' history costs too much to read. */
  readonly missingHistory?: MissingHistory | undefined;
  /** Whether to wait until all migrations have ended, and their guests have run for a while. */
  readonly wait: boolean;
  /**
   * The lock that excludes concurrent runs. The lock may expire, so it is checked before each migration
   * request.
   */
  readonly leadership?: Leadership;
  /**
   * Returns a message if the policy file has changed or become unreadable since the run started. In that case
   * the run starts no further migration.
   */
  readonly checkPolicy?: (() => string | undefined) | undefined;
  readonly findOwnGuests?: OwnGuestFinder;
  /** Receives the result of each evaluation. */
  readonly onEvaluated?: (livePlan: LivePlan) => void;
  /** In mode Approve, asks for the plan's approval and records it. Resolves to false if it is denied. */
  readonly seekApproval?: (plan: PlanStatus) => Promise<boolean>;
  /** Called when a transient error is retried. Only the first of several consecutive errors is reported. */
  readonly onRetry: (message: string) => void;
  /** Called before planning. `entries` lists the exclusions that are probably misspelled. */
  readonly onNearMisses?: (entries: readonly string[]) => void;
  /** Receives a plan with the forecast of later runs. The forecast costs requests, so it is made only if this is set. */
  readonly onForecast?: ((plan: Plan) => void) | undefined;
  /** Called often while a plan is searched for. */
  readonly onSearching?: (() => void) | undefined;
  /** Called after each poll, with the planned migrations that have not started yet. */
  readonly onProgress: (waiting: readonly PlannedMigration[]) => void;
  /** Called while the run waits for the cluster's statistics to reflect the last migrations. */
  readonly onSettling: () => void;
  /** Called before the run waits for a backup job or an obstacle, with a message that names it. */
  readonly onWait?: (message: string) => void;
  /** Called if a backup job is why the run migrates nothing. */
  readonly onHeldByBackup?: (hold: BackupHold) => void;
  /** Called while the run waits for guests, with a message that names them. */
  readonly onWatching?: (message: string) => void;
}

// With the backoff below, the retries take about five minutes.
const MAX_FAILURES = 9;
const RETRY_DELAY_MS = { first: 2_000, longest: 60_000 } as const;
/** How long a run without migrations in flight waits for guests that are busy or unreadable. */
const MAX_AWAIT_MS = 900_000;
/** A run waits at most this long for a backup job, and only for one that repeats within `FREQUENT_BACKUP_MS`. */
const MAX_BACKUP_WAIT_MS = 600_000;
const FREQUENT_BACKUP_MS = 3_600_000;

/**
 * Follows the migrations that earlier runs left in flight, evaluates the cluster once, and executes the plan.
 * It plans nothing while a guest is listed as harmed, or once it has found one that may be. Returns early if a migration
 * is overdue. Transient errors are retried while migrations are in flight or an approved plan waits. All other errors are thrown.
 */
export async function runBalance(run: BalanceRun): Promise<void> {
  const context = standaloneContext(run);
  const { record, clock, signal } = run;
  const watching = watchContextOf(context, run);
  let idleSince: number | undefined;
  for (let failures = 0; ;) {
    let delayMs: number;
    try {
      const { isHarmed } = await advanceRun(context, run, watching);
      const isRetreating = awaitsRetreat(context);
      if (!isRetreating && hasLeftMigrations(context, run.wait)) return;
      const isWorking = isRetreating || (record.status.migrations ?? []).length > 0;
      const isIdle = !isWorking && (isHarmed || hasEvaluated(record));
      idleSince = isIdle ? (idleSince ?? clock.monotonic()) : undefined;
      if (idleSince !== undefined && (await isFinished(context, run, { isHarmed, idleSince }))) break;
      failures = 0;
      delayMs = migrationPollMs(record.status.migrations, clock.now());
    } catch (error) {
      const message = retryOrThrow(
        context,
        error,
        failures < MAX_FAILURES && isWorthRetrying(error, run, idleSince),
      );
      if (failures === 0) run.onRetry(message);
      delayMs = exponentialBackoff(failures, RETRY_DELAY_MS.first, RETRY_DELAY_MS.longest);
      failures += 1;
    }
    await clock.sleep(delayMs, signal);
  }
  // The run has succeeded even if this read fails. The next run then records the effect.
  if (run.wait && record.policy.spec.mode !== 'DryRun') await ifReadable(recordRunEffect(context), signal);
}

/**
 * Throws the error, unless the plan waits for it or `mayRetry` is set. A plan that does not wait is dropped. Returns
 * the message for the user.
 */
function retryOrThrow(context: EvaluationContext, error: unknown, mayRetry: boolean): string {
  if (context.signal.aborted) dropRun(context, 'the run was stopped');
  const until = errorDeadline(context, error);
  if (until) return describeWait({ cause: asSentence(messageOf(error)), until });
  if (context.signal.aborted || !mayRetry) throw error;
  dropRun(context, messageOf(error));
  return messageOf(error);
}

/** Looks at the watched guests and the migrations in flight, and starts the plan once the cluster is quiet. */
async function advanceRun(
  context: EvaluationContext,
  run: BalanceRun,
  watching: WatchContext,
): Promise<{ readonly isHarmed: boolean }> {
  const { record } = run;
  const wasObstructed = context.scratch.run?.obstacle !== undefined;
  await watchGuests(watching);
  const hasFoundHarm = record.watch.describeNewHarm() !== undefined;
  if (hasFoundHarm) dropRun(context, 'a guest may have been harmed');
  await followMigrations(context);
  const isHarmed = hasFoundHarm || record.watch.harmWait() !== undefined;
  if (!isBusy(context) && !awaitsRetreat(context) && !hasEvaluated(record) && !isHarmed) {
    if ((await readStatisticsDelayMs(context)) > 0) run.onSettling();
    else await continueRun(context, await evaluate(context, run));
  }
  const { obstacle, remaining = [] } = context.scratch.run ?? {};
  if (obstacle && !wasObstructed) run.onWait?.(describeWait(obstacle));
  run.onProgress(remaining);
  return { isHarmed };
}

/**
 * Whether a run without migrations in flight has nothing left to wait for. Otherwise, it reports the awaited guests, and
 * throws once they have taken too long. `idleSince` is on the monotonic clock.
 */
async function isFinished(
  context: EvaluationContext,
  run: BalanceRun,
  { isHarmed, idleSince }: { readonly isHarmed: boolean; readonly idleSince: number },
): Promise<boolean> {
  const awaited = isHarmed ? undefined : await readAwaited(context, run);
  if (awaited === undefined) return !isBusy(context);
  if (run.clock.monotonic() - idleSince > MAX_AWAIT_MS)
    throw new OperatorError('DataIncomplete', `${awaited} That has taken too long: check those guests.`);
  if (!isBusy(context)) run.onWatching?.(awaited);
  return false;
}

/** Whether the error is transient, and the run still has migrations or guests to look after. */
function isWorthRetrying(
  error: unknown,
  { record, wait, clock }: BalanceRun,
  idleSince: number | undefined,
): boolean {
  const isWorking =
    (record.status.migrations?.length ?? 0) > 0 ||
    (idleSince !== undefined && wait && clock.monotonic() - idleSince <= MAX_AWAIT_MS);
  return isWorking && isTransient(error);
}

function watchContextOf(context: EvaluationContext, { record, announceWatch }: BalanceRun): WatchContext {
  return {
    ...context,
    ...record.watch,
    announce: announceWatch,
    isMigrating: (guest) => isMigratingAgain(guest, record.status.migrations ?? []),
    isMaintaining: () => false,
    mayStartContainers: record.policy.spec.mode !== 'DryRun',
  };
}

/**
 * Names the guests that the run has to see again before it ends. A suspicion lives in memory, so even a run that
 * does not wait has to confirm it.
 */
async function readAwaited(
  context: EvaluationContext,
  { wait, record }: BalanceRun,
): Promise<string | undefined> {
  if (record.policy.spec.mode === 'DryRun') return undefined;
  const why = await readWhyAwaited(context, wait ? unprovenGuests(record.watch.lists()) : []);
  return why && describeWait(why);
}

/**
 * Evaluates the cluster, and again after an approval, because the answer may have taken a while. A plan that
 * has expired or become impossible by then is replaced, and the new one needs its own approval.
 */
async function evaluate(context: EvaluationContext, run: BalanceRun) {
  const { seekApproval } = run;
  // Without waiting, a schedule that meets the job in every run would never balance.
  const mayAwaitJob = run.wait || !wasBalanced(context.record.status);
  for (let isFirst = true; ; isFirst = false) {
    const inventory = await evaluatePolicy(context);
    if (isFirst && mayAwaitJob && (await awaitFrequentBackup(context, run, inventory.proxmoxTime))) continue;
    const { activity, plan } = context.record.status;
    if (activity === 'Idle' && context.scratch.backupHold) run.onHeldByBackup?.(context.scratch.backupHold);
    if (activity !== 'AwaitingApproval' || !plan || !(await seekApproval?.(plan))) return inventory;
  }
}

/**
 * Waits for the end of a short and frequent backup job that leaves the run nothing to do, and returns true if it did. A
 * timer may start every run in the same minute as that job.
 */
async function awaitFrequentBackup(
  { scratch: { awaitedBackup: backup, run: started }, record: { status, policy } }: EvaluationContext,
  { clock, signal, onWait }: BalanceRun,
  proxmoxTime: number,
): Promise<boolean> {
  if (backup === undefined || started || status.plan?.migrationCount || policy.spec.mode === 'DryRun')
    return false;
  const delayMs = backup.endTime - proxmoxTime;
  if (delayMs > MAX_BACKUP_WAIT_MS || backup.nextStartTime - backup.startTime > FREQUENT_BACKUP_MS)
    return false;
  onWait?.(`Waiting until ${formatTime(backup.endTime)}, because ${describeDueBackup(backup)}.`);
  await clock.sleep(Math.max(0, delayMs), signal);
  return true;
}

/**
 * Creates the evaluation context for a run without Kubernetes. The lock excludes concurrent runs, so there
 * are no other policies or maintenances whose migrations must be taken into account.
 */
export function standaloneContext(
  run: Omit<BalanceRun, 'wait' | 'announceWatch' | 'onRetry' | 'onProgress' | 'onSettling'>,
): EvaluationContext {
  const { proxmox, record, identity, clock } = run;
  const never = new AbortController().signal;
  /** The node on which a maintenance worked when the cluster was last read. */
  let lockedNode: LockedNode | undefined;
  const planner: Planner = {
    async compute(cluster, settings, ...rest) {
      rejectMisspelledExclusions(cluster, settings.exclusions);
      run.onNearMisses?.(misspelledExclusions(cluster, settings.exclusions));
      return createBlockingPlanner(run.onSearching).compute(cluster, settings, ...rest);
    },
  };
  const planning = {
    ...commandPlanning(run, planner),
    terms: run.terms,
    historySource:
      run.missingHistory ?? historyFrom((inventory) => proxmox.readPastLoads(inventory, run.signal)),
  };
  return {
    ...run,
    purpose: 'Balancing',
    identityProven: false,
    scratch: createMigrationScratch(),
    guestWatch: record.watch,
    async readInventory(signal, until) {
      const read = await proxmox.readInventory(signal, until, unrecordedPeriodMs(record.policy, clock.now()));
      const inventory = withHarmfulNodes(read, record.watch.lists());
      lockedNode = await readLockedNode(proxmox, inventory, signal);
      const cluster = withoutHeldNodes(inventory.cluster, nodesHeldByCommands(inventory));
      return {
        ...inventory,
        cluster: await withOwnContainers(cluster, record.policy.spec, run.findOwnGuests),
      };
    },
    nodeInMaintenance: () => lockedNode,
    limits: () => migrationLimits(record.policy.spec),
    others: () => NO_OTHER_MIGRATIONS,
    isHalted: () => isOwnerHalted(record.policy) || run.checkPolicy?.() !== undefined,
    stopReason(started) {
      const { policy } = record;
      return (
        run.checkPolicy?.() ??
        (lockedNode && `a maintenance works on ${lockedNode.name}`) ??
        runStopReason(policy, started, { identity, specDigest: specDigest(policy.spec) }, clock.now())
      );
    },
    leadership: run.leadership ?? SOLE_LEADERSHIP,
    planning,
    sharesUserWithAdmins: proxmox.user === 'root@pam',
    runner: {
      kind: 'Command',
      acquireCluster: () => undefined,
      releaseCluster: () => undefined,
      warnings: () => [],
      notes: () => [],
      howToResume: () => "To resume, remove `suspend` from the policy's file.",
      async onProposed(live, inventory) {
        run.onEvaluated?.(live);
        if (run.onForecast && live.plan.migrations.length > 0)
          run.onForecast(await forecastRuns(planning, inventory, live));
      },
      reportGuests: () => undefined,
    },
    random: Math.random,
    ended: never,
    graceSignal: never,
  };
}

/**
 * Whether this run has evaluated the cluster. Every run increments `policy.generation`, so an evaluation by
 * an earlier run does not count.
 */
function hasEvaluated({ policy, status }: PolicyStore): boolean {
  return status.observedGeneration === policy.generation;
}

/** Whether the run ends with migrations in flight, which the next run follows. */
function hasLeftMigrations(context: EvaluationContext, wait: boolean): boolean {
  const { migrations = [] } = context.record.status;
  if (migrations.some(({ state }) => state === 'Overdue')) return true;
  if (migrations.length > 0 && !wait) {
    dropRun(context, 'they are left to the next run');
    return true;
  }
  return false;
}
