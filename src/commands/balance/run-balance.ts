import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { misspelledExclusions } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import { followMigrations } from '../../migrations/follow-migrations.ts';
import { type Leadership, NO_OTHER_MIGRATIONS, SOLE_LEADERSHIP } from '../../migrations/migration-context.ts';
import { createMigrationMemory } from '../../migrations/migration-memory.ts';
import { statisticsDelayMs } from '../../migrations/outcome/settled-statistics.ts';
import { commandPlanning } from '../../migrations/plan/plan-migrations.ts';
import { continueRun } from '../../migrations/run/continue-run.ts';
import { dropRun, isBusy } from '../../migrations/run/run.ts';
import { createBlockingPlanner, type Planner } from '../../plan-worker/planner.ts';
import { evaluatePolicy } from '../../policy/evaluation/evaluate-policy.ts';
import type { EvaluationContext } from '../../policy/evaluation/evaluation-context.ts';
import type { PolicyStore } from '../../policy/policy.ts';
import { migrationLimits } from '../../policy/settings.ts';
import { specDigest } from '../../policy/spec-digest.ts';
import { runStopReason } from '../../policy/stop-reason.ts';
import { rejectMisspelledExclusions } from '../files/policy-file.ts';
import { BALANCE_TERMS } from './balance-progress.ts';

/**
 * The inputs of one run of `cslb balance`. If `signal` is aborted, in-flight migrations continue in Proxmox,
 * and the next run tracks them.
 */
export interface BalanceRun
  extends Pick<
    EvaluationContext,
    'proxmox' | 'identity' | 'record' | 'announce' | 'clock' | 'logger' | 'signal'
  > {
  /** Whether to wait until all migrations have ended. */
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
  /** In mode Approve, asks for the plan's approval and records it. Resolves to false if it is denied. */
  readonly seekApproval?: (plan: PlanStatus) => Promise<boolean>;
  /** Called when a transient error is retried. Only the first of several consecutive errors is reported. */
  readonly onRetry: (message: string) => void;
  /** Called before planning. `entries` lists the exclusions that are probably misspelled. */
  readonly onNearMisses?: (entries: readonly string[]) => void;
  /** Called often while a plan is searched for. */
  readonly onSearching?: (() => void) | undefined;
  /** Called after each poll, with the planned migrations that have not started yet. */
  readonly onStep: (waiting: readonly PlannedMigration[]) => void;
  /** Called while the run waits for the cluster's statistics to reflect the last migrations. */
  readonly onSettling: () => void;
}

// With the backoff below, the retries take about five minutes.
const MAX_FAILURES = 9;
const RETRY_DELAY_MS = { first: 2_000, longest: 60_000 } as const;
/** How often the migrations in flight and the statistics are polled. */
const POLL_MS = 2_000;

/**
 * Follows the migrations that earlier runs left in flight, evaluates the cluster once, and executes the plan.
 * Returns early if a migration is overdue. Transient errors are retried while migrations are in flight, and
 * all other errors are thrown.
 */
export async function runBalance(run: BalanceRun): Promise<void> {
  const context = standaloneContext(run);
  const { record, clock, signal } = run;
  for (let failures = 0; ; ) {
    let delayMs = POLL_MS;
    try {
      await followMigrations(context);
      if (!isBusy(context) && !hasEvaluated(record)) {
        if ((await statisticsDelayMs(context)) > 0) run.onSettling();
        else await continueRun(context, await evaluate(context, run));
      }
      run.onStep(context.memory.run?.remaining ?? []);
      if (isRunFinished(context, run.wait)) return;
      failures = 0;
    } catch (error) {
      if (signal.aborted) dropRun(context, 'the run was stopped');
      const inFlight = record.status.migrations?.length ?? 0;
      const isTransient = isOperatorError(error) && (error.action === 'Retry' || error.action === 'Wait');
      if (signal.aborted || inFlight === 0 || failures >= MAX_FAILURES || !isTransient) throw error;
      dropRun(context, messageOf(error));
      if (failures === 0) run.onRetry(messageOf(error));
      delayMs = exponentialBackoff(failures, RETRY_DELAY_MS.first, RETRY_DELAY_MS.longest);
      failures += 1;
    }
    await clock.sleep(delayMs, signal);
  }
}

/**
 * Evaluates the cluster, and again after an approval, because the answer may have taken a while. A plan that
 * has expired or become impossible by then is replaced, and the new one needs its own approval.
 */
async function evaluate(context: EvaluationContext, { seekApproval }: BalanceRun) {
  for (;;) {
    const inventory = await evaluatePolicy(context);
    const { activity, plan } = context.record.status;
    if (activity !== 'AwaitingApproval' || !plan || !(await seekApproval?.(plan))) return inventory;
  }
}

/**
 * Creates the evaluation context for a run without Kubernetes. The lock excludes concurrent runs, so there
 * are no other policies or maintenances whose migrations must be taken into account.
 */
export function standaloneContext(
  run: Omit<BalanceRun, 'wait' | 'onRetry' | 'onStep' | 'onSettling'>,
): EvaluationContext {
  const { proxmox, record, identity, clock } = run;
  const never = new AbortController().signal;
  const planner: Planner = {
    async makePlan(cluster, settings, ...rest) {
      rejectMisspelledExclusions(cluster, settings.exclusions);
      run.onNearMisses?.(misspelledExclusions(cluster, settings.exclusions));
      return createBlockingPlanner(run.onSearching).makePlan(cluster, settings, ...rest);
    },
  };
  return {
    ...run,
    identityProven: false,
    memory: createMigrationMemory(),
    readInventory: (signal, until) => proxmox.readInventory(signal, until),
    limits: () => migrationLimits(record.policy.spec),
    others: () => NO_OTHER_MIGRATIONS,
    stopReason(started) {
      const { policy } = record;
      return (
        run.checkPolicy?.() ??
        runStopReason(policy, started, { identity, specDigest: specDigest(policy.spec) }, clock.now())
      );
    },
    leadership: run.leadership ?? SOLE_LEADERSHIP,
    planning: { ...commandPlanning(run, planner), terms: BALANCE_TERMS },
    sharesUserWithAdmins: proxmox.user === 'root@pam',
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

function isRunFinished(context: EvaluationContext, wait: boolean): boolean {
  const { migrations = [] } = context.record.status;
  if (migrations.some(({ state }) => state === 'Overdue')) return true;
  if (migrations.length > 0 && !wait) {
    dropRun(context, 'they are left to the next run');
    return true;
  }
  return hasEvaluated(context.record) && !isBusy(context);
}
