import { type ConditionUpdate, failedConditions, initialConditions } from '../../api/condition-updates.ts';
import { outcomeOfError, withWayOut } from '../../api/error-outcomes.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Wait } from '../../api/wait.ts';
import { parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext, ReconcileResult } from '../../kubernetes/runtime/controller.ts';
import { isOperatorError, messageOf, OperatorError } from '../../lib/errors.ts';
import { followMigrations } from '../../migrations/follow-migrations.ts';
import { statisticsDelayMs } from '../../migrations/outcome/settled-statistics.ts';
import { withReopenedNodes } from '../../migrations/record/node-trust.ts';
import { BUSY_CLUSTER_POLL_MS, continueRun } from '../../migrations/run/continue-run.ts';
import { dropRun, isBusy } from '../../migrations/run/run.ts';
import { findCluster, REQUEUE_UNTIL_PROBED } from '../../physical-cluster/find-cluster.ts';
import { peerKey, peerKeyOf } from '../../physical-cluster/peers.ts';
import { acquireClusterAndAdopt } from '../../policy/evaluation/adopt-migrations.ts';
import { backfillSpecDigest } from '../../policy/evaluation/approval.ts';
import { evaluatePolicy } from '../../policy/evaluation/evaluate-policy.ts';
import { withoutPlan } from '../../policy/evaluation/refresh-loads.ts';
import { evaluationDelayMs } from '../../policy/evaluation/schedule.ts';
import { isRetryRequested, type Policy } from '../../policy/policy.ts';
import { createPolicyAnnouncer } from '../../policy/policy-announcer.ts';
import { withDrained } from '../../policy/status/drained-condition.ts';
import { describeHarmStall } from '../../policy/status/harm-stall.ts';
import { withUnknownNodeLoss } from '../../policy/status/node-loss-condition.ts';
import {
  migratingConditions,
  nothingStartedConditions,
  POLICY_CONDITION_TYPES,
  settlingConditions,
} from '../../policy/status/policy-conditions.ts';
import { windowState } from '../../policy/windows.ts';
import { BALANCE_POLICIES, clusterKeyOf, type StoredPolicy } from '../../resources/kinds.ts';
import { withObserver } from '../shared/migration-observer.ts';
import { confirmSuspension, runReconcile, storeFailure } from '../shared/run-reconcile.ts';
import type { Services } from '../shared/services.ts';
import { markCurrent, refreshIfOutdated, refreshWhileStalled } from './outdated-status.ts';
import { createPolicyContext, type PolicyContext, type PolicyReconcile } from './policy-context.ts';
import { createPolicyRecord, type PolicyRecord } from './policy-record.ts';

/** The poll interval for in-flight migrations (docs/development/proxmox-api.md §7.7). */
const POLL_MS = 2_000;
/** The poll interval while waiting for fresh statistics, which Proxmox updates every 10 s. */
const SETTLE_POLL_MS = 5_000;
/** The poll interval for in-flight migrations while reconciles fail. */
const POLL_AFTER_FAILURE_MS = 5_000;

/**
 * Reconciles one BalancePolicy. It reads the object from the API server, because the cache may not show a
 * migration that has just started.
 */
export async function reconcilePolicy(
  key: string,
  context: ReconcileContext,
  services: Services,
): Promise<ReconcileResult> {
  const { signal, logger } = context;
  const { client, memories, clusterLocks, events, observers, clusters } = services;
  const { namespace, name } = parseKey(key);
  const policy = await client.get<StoredPolicy>(BALANCE_POLICIES, namespace, name, signal);
  if (!policy || isDeletedAndIdle(policy)) {
    const own = peerKeyOf('BalancePolicy', key);
    memories.forget(own);
    clusterLocks.release(own);
    return { kind: 'Done' };
  }
  const memory = memories.of(policy);
  const record = createPolicyRecord(policy, memory, services, context);
  const announcer = createPolicyAnnouncer((event) => events.record(policy, event), logger);
  const announce = withObserver(announcer, policy.metadata, observers?.migrations);
  const reconcile = { ...services, record, announce, logger, signal, memory };
  const initial = initialConditions('The operator has not evaluated the policy yet.', POLICY_CONDITION_TYPES);
  return await runReconcile(context, record, {
    initialConditions: withUnknownResults(initial, record.policy),
    async reconcile(ended) {
      await confirmSuspension(record);
      const cluster = findCluster(record.object, clusters);
      if (!cluster) return REQUEUE_UNTIL_PROBED;
      return await runSteps(reconcile, createPolicyContext(reconcile, cluster, ended));
    },
    fail: (error) => fail(reconcile, error),
  });
}

/**
 * Whether the policy is being deleted and has no migration in flight. While another tool's finalizer keeps
 * the object, its migrations are still tracked.
 */
function isDeletedAndIdle({ metadata, status }: StoredPolicy): boolean {
  return metadata.deletionTimestamp !== undefined && (status?.migrations ?? []).length === 0;
}

/** Runs the steps of one reconcile. The caller stores any thrown error in the status. */
async function runSteps(reconcile: PolicyReconcile, context: PolicyContext): Promise<ReconcileResult> {
  const { record, host, notReady, watch } = context;
  await backfillSpecDigest(record);
  if (!notReady) await reconcile.harmKeeper.keep(context, clusterKeyOf(record.object), record, POLICY_LIMITS);
  if (isRetryRequested(record.policy)) await watch.store(withReopenedNodes);
  await followMigrations(context, notReady);
  const harm = watch.harmWait();
  if (harm !== undefined) return await stallForHarm(reconcile, context, harm);
  if (!isBusy(context)) {
    host.releaseCluster();
    if (record.object.metadata.deletionTimestamp !== undefined) return { kind: 'Done' };
  }
  const delayMs = isBusy(context) ? await reportMigrating(context) : await evaluateWhenDue(context);
  return { kind: 'RequeueAfter', milliseconds: delayMs };
}

/**
 * Reports the stall first, because reading the loads can take long if the harm comes from a hung node. The second
 * report adds the nodes that are short of memory.
 */
async function stallForHarm(
  reconcile: PolicyReconcile,
  context: PolicyContext,
  harm: Wait,
): Promise<ReconcileResult> {
  const report = () =>
    fail(
      reconcile,
      new OperatorError('GuestHarmed', describeHarmStall(harm, context.memory.fullNodes ?? [])),
    );
  await report();
  await refreshWhileStalled(context);
  return await report();
}

/** Like the steps below, returns the milliseconds until the next reconcile. */
async function evaluateWhenDue(context: PolicyContext): Promise<number> {
  const { record, memory, clock } = context;
  if (record.status.activity === 'Migrating') {
    const conditions = settlingConditions(currentEvaluation(record)?.ruleConflict);
    await storeActivity(record, 'Settling', withDrained(conditions, record.policy));
  }
  if (evaluationDelayMs(record.policy, memory, clock.now()) > 0) {
    const refreshDelayMs = (await refreshIfOutdated(context)) ?? Number.POSITIVE_INFINITY;
    return Math.min(refreshDelayMs, evaluationDelayMs(record.policy, memory, clock.now()));
  }
  const statsDelayMs = await statisticsDelayMs(context);
  if (statsDelayMs === 0) return await evaluateAndStart(context);
  // Adopt running migrations that the status does not list before waiting for fresh statistics. If such a
  // migration ended during the wait, it would never be recorded.
  if (await acquireClusterAndAdopt(context)) return await reportMigrating(context);
  await acceptSpec(record, clock.now());
  return Math.min(statsDelayMs, SETTLE_POLL_MS);
}

async function evaluateAndStart(context: PolicyContext): Promise<number> {
  const { record, memory } = context;
  const situation = context.situation();
  const inventory = await evaluatePolicy(context);
  markCurrent(context, situation);
  const hasRun = memory.run !== undefined;
  await continueRun(context, inventory);
  memory.announcedFailure = undefined;
  if (isBusy(context)) return await reportMigrating(context);
  if (hasRun)
    await storeActivity(
      record,
      'Idle',
      nothingStartedConditions(currentEvaluation(record)?.ruleConflict, memory.dropReason),
    );
  return Math.max(1_000, evaluationDelayMs(record.policy, memory, context.clock.now()));
}

async function reportMigrating({ record, memory, clock }: PolicyContext): Promise<number> {
  await acceptSpec(record, clock.now());
  const { migrations = [] } = record.status;
  const conditions = migratingConditions(migrations, memory.run, currentEvaluation(record)?.ruleConflict);
  await storeActivity(record, 'Migrating', withDrained(conditions, record.policy));
  return migrations.length > 0 ? POLL_MS : BUSY_CLUSTER_POLL_MS;
}

const PENDING = {
  reason: 'Progressing',
  message: 'The spec is accepted. It is evaluated once the cluster statistics reflect all migrations.',
} as const;

/**
 * Reports a changed spec as accepted although its evaluation has to wait, so that GitOps tools do not wait
 * for a migration. The same write withdraws all results of the old spec, and makes an evaluation due.
 * @throws OperatorError `InvalidSpec` if a window is invalid, which the API server cannot check
 */
async function acceptSpec(record: PolicyRecord, now: number): Promise<void> {
  const { policy } = record;
  // Check the windows every time, because a failure also advances `observedGeneration`.
  windowState(policy.spec.windows, now);
  if (policy.status.observedGeneration === policy.generation) return;
  const results = POLICY_CONDITION_TYPES.map((type) => ({ type, status: 'Unknown', ...PENDING }) as const);
  await record.storeConditions(
    [
      { type: 'Ready', status: 'True', ...PENDING },
      { type: 'Reconciling', status: 'Absent' },
      { type: 'Stalled', status: 'Absent' },
      ...withUnknownResults(results, policy),
    ],
    ({ evaluation: _, nextEvaluationTime: __, ...status }) => ({
      ...status,
      observedGeneration: policy.generation,
    }),
  );
}

async function storeActivity(
  record: PolicyRecord,
  activity: 'Migrating' | 'Settling' | 'Idle',
  conditions: readonly ConditionUpdate[],
): Promise<void> {
  // A plan may keep migrating guests when the imbalance is already within the tolerance. Leave the `Balanced`
  // condition unchanged in that case.
  const isBalanced = currentEvaluation(record)?.result === 'Balanced';
  const updates = isBalanced ? conditions.filter(({ type }) => type !== 'Balanced') : conditions;
  await record.storeConditions(updates, (status) => ({ ...status, activity }));
}

/** Returns the last evaluation, unless the spec has changed since. */
function currentEvaluation({ object, status }: PolicyRecord) {
  return status.observedGeneration === object.metadata.generation ? status.evaluation : undefined;
}

async function fail(reconcile: PolicyReconcile, error: unknown): Promise<ReconcileResult> {
  const { record, clusterLocks } = reconcile;
  const failure = outcomeOfError(error);
  // `LeadershipUncertain` is transient: either the Lease is renewed soon, or the process exits. After any
  // other error, drop the current plan, because it may be stale by the time the error clears.
  const isTransient = isOperatorError(error, 'LeadershipUncertain');
  if (!isTransient) {
    dropRun(reconcile, messageOf(error));
    clusterLocks.release(peerKey(record.object));
  }
  return await storeFailure(reconcile, error, {
    logMessage: 'Could not evaluate policy',
    conditions: withUnknownResults(
      failedConditions(withWayOut(failure), POLICY_CONDITION_TYPES),
      record.policy,
    ),
    change: ({ nextEvaluationTime: _, activity: __, evaluation, ...status }) => ({
      ...(isOperatorError(error, 'GuestHarmed') ? withoutPlan(status) : status),
      observedGeneration: record.policy.generation,
      ...(failure.stalled && { activity: 'Stalled' }),
      ...(isTransient && evaluation && { evaluation }),
    }),
    withinMs: record.status.migrations?.length ? POLL_AFTER_FAILURE_MS : undefined,
  });
}

/** Extends the conditions of a policy that has no current evaluation to those that its spec enables. */
function withUnknownResults(updates: readonly ConditionUpdate[], policy: Policy): readonly ConditionUpdate[] {
  return withUnknownNodeLoss(withDrained(updates, policy), policy);
}
