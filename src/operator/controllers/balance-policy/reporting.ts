import { type ConditionUpdate, failedConditions } from '../../../api/condition-updates.ts';
import { outcomeOfError, withWayOut } from '../../../api/error-outcomes.ts';
import { isSuspended } from '../../../api/suspension.ts';
import type { Wait } from '../../../api/wait.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { isOperatorError, messageOf, OperatorError } from '../../../lib/errors.ts';
import { asSentence } from '../../../lib/text/sentence.ts';
import { migrationPollMs } from '../../../migrations/migration-poll.ts';
import { BUSY_CLUSTER_POLL_MS } from '../../../migrations/run/continue-run.ts';
import { dropRun, errorDeadline } from '../../../migrations/run/run.ts';
import { withoutPlan } from '../../../policy/evaluation/refresh-loads.ts';
import type { Policy } from '../../../policy/policy.ts';
import { specDigest } from '../../../policy/spec-digest.ts';
import { withDrained } from '../../../policy/status/drained-condition.ts';
import { describeHarmStall } from '../../../policy/status/harm-stall.ts';
import { withUnknownNodeLoss } from '../../../policy/status/node-loss-condition.ts';
import {
  migratingConditions,
  nothingStartedConditions,
  POLICY_CONDITION_TYPES,
  settlingConditions,
} from '../../../policy/status/policy-conditions.ts';
import { runStopReason } from '../../../policy/stop-reason.ts';
import { windowState } from '../../../policy/windows.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { peerKey } from '../../coordination/peers.ts';
import { storeFailure } from '../shared/run-reconcile.ts';
import type { PolicyContext, PolicyReconcile } from './policy-context.ts';
import type { PolicyRecord } from './policy-record.ts';

/** The shortest poll interval for in-flight migrations while reconciles fail. */
const POLL_AFTER_FAILURE_MS = 5_000;

export async function reportMigrating({ record, scratch, clock }: PolicyContext): Promise<ReconcileResult> {
  await acceptSpec(record, clock.now());
  const { migrations = [] } = record.status;
  const conditions = migratingConditions(migrations, scratch.run, currentEvaluation(record)?.ruleConflict);
  await storeActivity(record, 'Migrating', withDrained(conditions, record.policy));
  return {
    kind: 'RequeueAfter',
    milliseconds: migrations.length > 0 ? migrationPollMs(migrations, clock.now()) : BUSY_CLUSTER_POLL_MS,
  };
}

export async function reportSettling({ record }: PolicyContext): Promise<void> {
  const conditions = settlingConditions(currentEvaluation(record)?.ruleConflict);
  await storeActivity(record, 'Settling', withDrained(conditions, record.policy));
}

export async function reportNothingStarted({ record, scratch }: PolicyContext): Promise<void> {
  const conditions = nothingStartedConditions(currentEvaluation(record), scratch.dropReason);
  await storeActivity(record, 'Idle', conditions);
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
export async function acceptSpec(record: PolicyRecord, now: number): Promise<void> {
  const { policy } = record;
  // This call only throws for an invalid window. It comes first, because a failure also advances `observedGeneration`.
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
  // A plan may go on migrating guests within the tolerance, which must not turn `Balanced` False.
  const isBalanced = currentEvaluation(record)?.result === 'Balanced';
  const updates = isBalanced ? conditions.filter(({ type }) => type !== 'Balanced') : conditions;
  await record.storeConditions(updates, (status) => ({ ...status, activity }));
}

/** Returns the last evaluation, unless the spec has changed since. */
function currentEvaluation({ object, status }: PolicyRecord) {
  return status.observedGeneration === object.metadata.generation ? status.evaluation : undefined;
}

export async function reportHarm(context: PolicyContext, harm: Wait): Promise<ReconcileResult> {
  const message = describeHarmStall(harm, context.scratch.fullNodes ?? []);
  return await reportFailure(context, new OperatorError('GuestHarmed', message));
}

/** Stores an error in the conditions. It also drops the run and releases the cluster, unless the run may outlast the error. */
export async function reportFailure(reconcile: PolicyReconcile, error: unknown): Promise<ReconcileResult> {
  const { record, clusterLocks } = reconcile;
  const failure = outcomeOfError(error);
  dropWaitingRunIfStopped(reconcile);
  const deadline = errorDeadline(reconcile, error);
  // After `LeadershipUncertain`, either the Lease is renewed soon, or the process exits. After any other error, the
  // run is dropped unless it waits for the error's end, because its plan may be stale by then.
  const keepsRun = deadline !== undefined || isOperatorError(error, 'LeadershipUncertain');
  if (!keepsRun) {
    dropRun(reconcile, messageOf(error));
    clusterLocks.release(peerKey(record.object));
  }
  const { message } = withWayOut(failure);
  const outcome = { ...failure, message: deadline ? `${asSentence(message)} ${deadline.text}` : message };
  const pollMs = Math.max(
    POLL_AFTER_FAILURE_MS,
    migrationPollMs(record.status.migrations, reconcile.clock.now()),
  );
  const conditions = failedConditions(outcome, POLICY_CONDITION_TYPES);
  return await storeFailure(reconcile, error, {
    logMessage: 'Could not evaluate policy',
    conditions: withUnknownResults(conditions, record.policy),
    change: ({ nextEvaluationTime: _, activity, evaluation, ...status }) => ({
      ...(isOperatorError(error, 'GuestHarmed') ? withoutPlan(status) : status),
      observedGeneration: record.policy.generation,
      ...(deadline && activity && { activity }),
      ...(failure.stalled && { activity: 'Stalled' }),
      ...(keepsRun && evaluation && { evaluation }),
    }),
    withinMs: deadline || record.status.migrations?.length ? pollMs : undefined,
  });
}

/** Lets a user or a closing window end a run that waits for the end of an outage, as at any other time. */
function dropWaitingRunIfStopped(reconcile: PolicyReconcile): void {
  const { record, scratch, clock } = reconcile;
  const { run } = scratch;
  if (!run?.awaitsObstacles) return;
  const policyNow = { specDigest: specDigest(record.object.spec) };
  const reason = runStopReason(record.object, run, policyNow, clock.now()) ?? whyGivingWay(reconcile);
  if (reason !== undefined) dropRun(reconcile, reason);
}

/** Names a maintenance that has not listed its nodes yet, as during an outage. The run might send a guest to one of them. */
function whyGivingWay({ record, clusters }: PolicyReconcile): string | undefined {
  const maintenance = clusters
    .maintenances()
    .find(
      (each) =>
        clusterKeyOf(each) === clusterKeyOf(record.object) && !each.status?.nodes && !isSuspended(each),
    );
  return maintenance && `NodeMaintenance '${objectKey(maintenance)}' is new, and may need the plan's nodes`;
}

/** Extends the conditions of a policy that has no current evaluation to those that its spec enables. */
export function withUnknownResults(updates: readonly ConditionUpdate[], policy: Policy) {
  return withUnknownNodeLoss(withDrained(updates, policy), policy);
}
