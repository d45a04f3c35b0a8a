import { initialConditions } from '../../../api/condition-updates.ts';
import { POLICY_LIMITS } from '../../../api/generated/status-limits.ts';
import { parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { followMigrations } from '../../../migrations/follow-migrations.ts';
import { readStatisticsDelayMs } from '../../../migrations/outcome/settled-statistics.ts';
import { continueRun } from '../../../migrations/run/continue-run.ts';
import { isBusy } from '../../../migrations/run/run.ts';
import { withRetriedNodes } from '../../../migrations/watch/node-trust.ts';
import { acquireClusterAndAdopt } from '../../../policy/evaluation/adopt-migrations.ts';
import { recordApproval } from '../../../policy/evaluation/approval.ts';
import { evaluatePolicy } from '../../../policy/evaluation/evaluate-policy.ts';
import { announceLostRun } from '../../../policy/evaluation/lost-run.ts';
import { evaluationDelayMs } from '../../../policy/evaluation/schedule.ts';
import { isRetryRequested } from '../../../policy/policy.ts';
import { createPolicyAnnouncer } from '../../../policy/policy-announcer.ts';
import { POLICY_CONDITION_TYPES } from '../../../policy/status/policy-conditions.ts';
import { BALANCE_POLICIES, clusterKeyOf, type StoredPolicy } from '../../../resources/kinds.ts';
import { storeMissingDigest } from '../../../resources/stored-policy.ts';
import { findCluster, REQUEUE_UNTIL_PROBED } from '../../coordination/find-cluster.ts';
import { peerKeyOf } from '../../coordination/peers.ts';
import { withObserver } from '../shared/migration-observer.ts';
import { confirmSuspension, runReconcile } from '../shared/run-reconcile.ts';
import type { Services } from '../shared/services.ts';
import { adoptCluster } from './adopt-cluster.ts';
import { checkExclusionsAfterEvaluation, checkExclusionsDuringRun } from './exclusion-warning.ts';
import { markCurrent, refreshIfOutdated, refreshWhileStalled } from './outdated-status.ts';
import { createPolicyContext, type PolicyContext } from './policy-context.ts';
import { createPolicyRecord } from './policy-record.ts';
import {
  acceptSpec,
  reportFailure,
  reportHarm,
  reportMigrating,
  reportNothingStarted,
  reportSettling,
  withUnknownResults,
} from './reporting.ts';

/** The poll interval while waiting for fresh statistics, which Proxmox updates every 10 s. */
const SETTLE_POLL_MS = 5_000;
/** How often a policy that reports `ClusterHeld` looks at the holder. That takes no request to Proxmox. */
const HOLDER_POLL_MS = 30_000;

/** A step returns a result to end the reconcile, or undefined to go on. What it throws is stored in the status. */
type StepResult = Promise<ReconcileResult | undefined>;

const STEPS: readonly ((context: PolicyContext) => StepResult)[] = [
  updateRecords,
  trackAndStartMigrations,
  stallIfHarmed,
  waitForMigrations,
  waitUntilDue,
  waitForStatistics,
  evaluateAndStart,
];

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
  const { client, scratches, clusterLocks, events, observers, clusters, clock } = services;
  const { namespace, name } = parseKey(key);
  const policy = await client.get<StoredPolicy>(BALANCE_POLICIES, namespace, name, signal);
  if (!policy || isDeletedAndIdle(policy)) {
    const ownKey = peerKeyOf('BalancePolicy', key);
    scratches.forget(ownKey);
    clusterLocks.release(ownKey);
    return { kind: 'Done' };
  }
  const scratch = scratches.of(policy);
  const record = createPolicyRecord(policy, scratch, services, context);
  const announcer = createPolicyAnnouncer((event) => events.record(policy, event), logger);
  const announce = withObserver(announcer, policy.metadata, observers?.migrations);
  const reconcile = { record, scratch, announce, logger, signal, clock, clusters, clusterLocks };
  const initial = initialConditions('The operator has not evaluated the policy yet.', POLICY_CONDITION_TYPES);
  return await runReconcile(context, record, {
    initialConditions: withUnknownResults(initial, record.policy),
    async reconcile(ended) {
      await confirmSuspension(record, services.stopKeeper, signal);
      await storeMissingDigest(record);
      const cluster = findCluster(record.object, clusters);
      if (!cluster) return REQUEUE_UNTIL_PROBED;
      await adoptCluster(reconcile, cluster);
      return await runSteps(createPolicyContext(services, reconcile, cluster, ended));
    },
    fail: (error) => reportFailure(reconcile, error),
  });
}

/**
 * Whether the policy is being deleted and has no migration in flight. While another tool's finalizer keeps
 * the object, its migrations are still tracked.
 */
function isDeletedAndIdle({ metadata, status }: StoredPolicy): boolean {
  return metadata.deletionTimestamp !== undefined && (status?.migrations ?? []).length === 0;
}

async function runSteps(context: PolicyContext): Promise<ReconcileResult> {
  for (const step of STEPS) {
    const result = await step(context);
    if (result) return result;
  }
  return { kind: 'RequeueAfter', milliseconds: Math.max(1_000, msUntilNextCheck(context)) };
}

/** Records an approval, keeps the record of harmed guests, and retries nodes if a user asks. */
async function updateRecords(context: PolicyContext): Promise<undefined> {
  const { record, harmKeeper, notReady, guestWatch } = context;
  await recordApproval(record, context.clock.now());
  if (!notReady) await harmKeeper.keep(context, clusterKeyOf(record.object), record, POLICY_LIMITS);
  if (isRetryRequested(record.policy)) await guestWatch.store(withRetriedNodes);
}

async function trackAndStartMigrations(context: PolicyContext): Promise<undefined> {
  announceLostRun(context);
  await checkExclusionsDuringRun(context);
  await followMigrations(context, context.notReady);
}

async function stallIfHarmed(context: PolicyContext): StepResult {
  const harm = context.guestWatch.harmWait();
  if (harm === undefined) return undefined;
  // Report first, because a hung node delays the refresh. The second report adds the nodes that lack memory.
  await reportHarm(context, harm);
  await refreshWhileStalled(context);
  return await reportHarm(context, harm);
}

async function waitForMigrations(context: PolicyContext): StepResult {
  if (isBusy(context)) return await reportMigrating(context);
  context.runner.releaseCluster();
  return context.record.object.metadata.deletionTimestamp === undefined ? undefined : { kind: 'Done' };
}

async function waitUntilDue(context: PolicyContext): StepResult {
  if (context.record.status.activity === 'Migrating') await reportSettling(context);
  if (msUntilNextCheck(context) === 0) return undefined;
  const refreshDelayMs = (await refreshIfOutdated(context)) ?? Number.POSITIVE_INFINITY;
  return { kind: 'RequeueAfter', milliseconds: Math.min(refreshDelayMs, msUntilNextCheck(context)) };
}

async function waitForStatistics(context: PolicyContext): StepResult {
  const delayMs = await readStatisticsDelayMs(context);
  if (delayMs === 0) return undefined;
  // Adopt running migrations that the status does not list before waiting for fresh statistics. If such a
  // migration ended during the wait, it would never be recorded.
  if (await acquireClusterAndAdopt(context)) return await reportMigrating(context);
  await acceptSpec(context.record, context.clock.now());
  return { kind: 'RequeueAfter', milliseconds: Math.min(delayMs, SETTLE_POLL_MS) };
}

async function evaluateAndStart(context: PolicyContext): StepResult {
  const situation = context.situation();
  const inventory = await evaluatePolicy(context);
  markCurrent(context, situation);
  const hasRun = context.scratch.run !== undefined;
  await checkExclusionsAfterEvaluation(context, inventory.cluster);
  await continueRun(context, inventory);
  context.scratch.announcedFailure = undefined;
  if (isBusy(context)) return await reportMigrating(context);
  if (hasRun) await reportNothingStarted(context);
  return undefined;
}

/** Returns 0 if an evaluation is due. */
function msUntilNextCheck({ record, scratch, clock, hasHolderChanged }: PolicyContext): number {
  const delayMs = evaluationDelayMs(record.policy, scratch, clock.now());
  if (record.status.activity !== 'ClusterHeld') return delayMs;
  return hasHolderChanged() ? 0 : Math.min(delayMs, HOLDER_POLL_MS);
}
