import type { ReconcileContext, ReconcileResult } from '../../kubernetes/controller.ts';
import { parseKey } from '../../kubernetes/kubernetes-object.ts';
import { isOperatorError, messageOf, type OperatorError } from '../../lib/errors.ts';
import { followMigrations } from '../../migrations/follow-migrations.ts';
import { adoptLost } from '../../migrations/outcome/adoption.ts';
import { untilStatistics } from '../../migrations/outcome/settled-statistics.ts';
import { describeNotConverging } from '../../migrations/record/downtime.ts';
import { carryOnRun, OTHERS_POLL_MS } from '../../migrations/run/carry-on-run.ts';
import { dropRun, isBusy } from '../../migrations/run/run.ts';
import { type ConditionUpdate, failedConditions, unseenConditions } from '../conditions.ts';
import type { ReportWriter } from '../guest-report/report-writer.ts';
import { findCluster, UNTIL_PROBED } from '../physical-cluster/find-cluster.ts';
import { peerKeyOf, policyPeer } from '../physical-cluster/peers.ts';
import { reconcileInFrame, storeFailure } from '../reconcile-frame.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../resources.ts';
import type { Surroundings } from '../surroundings.ts';
import { completePlan } from './evaluation/approval.ts';
import { evaluatePolicy, mayAdopt } from './evaluation/evaluate-policy.ts';
import { type MigrationObserver, withObserver } from './migration-observer.ts';
import { createPolicyAnnouncer } from './policy-announcer.ts';
import { createPolicyCycle, type PolicyCycle } from './policy-cycle.ts';
import { createPolicyRecord, type PolicyRecord } from './policy-record.ts';
import { untilEvaluation } from './schedule.ts';
import { withDrained } from './status/drained-condition.ts';
import { withUnknownNodeLoss } from './status/node-loss-condition.ts';
import {
  migratingConditions,
  nothingBegunConditions,
  POLICY_FINDINGS,
  settlingConditions,
} from './status/policy-conditions.ts';

export interface PolicyReconcilerOptions extends Surroundings {
  readonly observer?: MigrationObserver;
  readonly reports?: ReportWriter;
}

/** The poll interval for in-flight migrations (docs/development/proxmox-api.md §7.7). */
const POLL_MS = 2_000;
/** The poll interval while waiting for fresh statistics, which Proxmox updates every 10 s. */
const SETTLE_POLL_MS = 5_000;
/** The poll interval for in-flight migrations while reconciles fail. */
const FOLLOW_MS = 5_000;

/**
 * Reconciles one BalancePolicy. It reads the object from the API server, because the cache may not show a
 * migration that has just started.
 */
export async function reconcilePolicy(
  key: string,
  context: ReconcileContext,
  options: PolicyReconcilerOptions,
): Promise<ReconcileResult> {
  const { signal, stopSignal, logger } = context;
  const { client, memories, holds } = options;
  const { namespace, name } = parseKey(key);
  const policy = await client.get<StoredPolicy>(BALANCE_POLICIES, namespace, name, signal);
  const peerKey = peerKeyOf('BalancePolicy', key);
  if (!policy || hasNothingLeftToDo(policy)) {
    memories.forget(peerKey);
    holds.release(peerKey);
    return { kind: 'Done' };
  }
  const memory = memories.of(peerKey, policy.metadata.uid);
  const record = createPolicyRecord({ ...options, policy, memory, logger, signal: stopSignal });
  const announcer = createPolicyAnnouncer((event) => options.events.record(policy, event), logger);
  const announce = withObserver(announcer, policy.metadata, options.observer);
  const shared = { ...options, record, announce, logger, signal, memory };
  const unseen = unseenConditions('The operator has not evaluated the policy yet.', POLICY_FINDINGS);
  return await reconcileInFrame(context, record, {
    unseen: withUnknownNodeLoss(withDrained(unseen, record.policy), policy),
    async takeSteps(ended) {
      const cluster = findCluster(record.object, options.clusters);
      if (!cluster) return UNTIL_PROBED;
      return await takeSteps(createPolicyCycle({ ...shared, ended }, cluster), cluster.notReady);
    },
    fail: (error) => fail(shared, error),
  });
}

/**
 * Whether the policy is being deleted and has no migration in flight. While another tool's finalizer keeps
 * the object, its migrations are still tracked.
 */
function hasNothingLeftToDo({ metadata, status }: StoredPolicy): boolean {
  return metadata.deletionTimestamp !== undefined && (status?.migrations ?? []).length === 0;
}

/**
 * Runs the steps of one reconcile. The caller stores any thrown error in the status.
 *
 * @param notReady If set, in-flight migrations are tracked and then this error is thrown.
 */
async function takeSteps(cycle: PolicyCycle, notReady: OperatorError | undefined): Promise<ReconcileResult> {
  await completePlan(cycle.record);
  const untilWatch = await followMigrations(cycle, notReady);
  const result = isBusy(cycle) ? await stayBusy(cycle) : await evaluateWhenDue(cycle);
  if (result.kind !== 'RequeueAfter' || untilWatch === undefined) return result;
  return { ...result, milliseconds: Math.min(result.milliseconds, untilWatch) };
}

async function evaluateWhenDue(cycle: PolicyCycle): Promise<ReconcileResult> {
  const { record, memory, clock, signal } = cycle;
  cycle.host.releaseCluster();
  if (record.object.metadata.deletionTimestamp !== undefined) return { kind: 'Done' };
  if (record.status.activity === 'Migrating') {
    const conditions = withDrained(settlingConditions(ruleConflictOf(record)), record.policy);
    await storeActivity(record, 'Settling', conditions);
  }
  const milliseconds = untilEvaluation(record.policy, memory, clock.now());
  if (milliseconds > 0) return { kind: 'RequeueAfter', milliseconds };
  const unsettled = await untilStatistics(cycle);
  if (unsettled === 0) return await evaluateAndBegin(cycle);
  // Adopt now: an untracked migration that ends during the wait would never be recorded.
  if (mayAdopt(cycle) && (await adoptLost(cycle, await cycle.readInventory(signal))))
    return await stayBusy(cycle);
  return { kind: 'RequeueAfter', milliseconds: Math.min(unsettled, SETTLE_POLL_MS) };
}

async function evaluateAndBegin(cycle: PolicyCycle): Promise<ReconcileResult> {
  const { record, memory } = cycle;
  const inventory = await evaluatePolicy(cycle);
  const acts = memory.run !== undefined;
  await carryOnRun(cycle, inventory);
  memory.announcedFailure = undefined;
  if (isBusy(cycle)) return await stayBusy(cycle);
  if (acts) await storeActivity(record, 'Idle', nothingBegunConditions(ruleConflictOf(record)));
  const milliseconds = Math.max(1_000, untilEvaluation(record.policy, memory, cycle.clock.now()));
  return { kind: 'RequeueAfter', milliseconds };
}

async function stayBusy({ record, memory }: PolicyCycle): Promise<ReconcileResult> {
  const { migrations = [], observedGeneration } = record.status;
  const work = {
    underWay: migrations.length,
    toCome: memory.run?.remaining.length ?? 0,
    overdue: migrations
      .filter(({ state }) => state === 'Overdue')
      .map(({ type, vmid, name, upid }) => `${type}/${vmid} '${name}' (${upid ?? 'task not found yet'})`),
    warnings: migrations
      .filter(({ notConverging }) => notConverging)
      .map((entry) => `${entry.type}/${entry.vmid} is ${describeNotConverging(entry)}.`),
    specChanged: observedGeneration !== record.object.metadata.generation,
    holdUp: memory.run?.holdUp,
    conflict: ruleConflictOf(record),
  };
  await storeActivity(record, 'Migrating', withDrained(migratingConditions(work), record.policy));
  const milliseconds = migrations.length > 0 ? POLL_MS : OTHERS_POLL_MS;
  return { kind: 'RequeueAfter', milliseconds };
}

async function storeActivity(
  record: PolicyRecord,
  activity: 'Migrating' | 'Settling' | 'Idle',
  conditions: readonly ConditionUpdate[],
): Promise<void> {
  const { observedGeneration, evaluation } = record.status;
  const isCurrent = observedGeneration === record.object.metadata.generation;
  // Keep `Balanced` unchanged during a run that continues within the tolerance.
  const isBalanced = isCurrent && evaluation?.result === 'Balanced';
  const told = isBalanced ? conditions.filter(({ type }) => type !== 'Balanced') : conditions;
  await record.storeConditions(told, (status) => ({ ...status, activity }));
}

/** Returns the rule conflict from the last evaluation, unless the spec has changed since. */
function ruleConflictOf({ object, status }: PolicyRecord): string | undefined {
  return status.observedGeneration === object.metadata.generation
    ? status.evaluation?.ruleConflict
    : undefined;
}

type Shared = Pick<PolicyCycle, 'record' | 'memory' | 'announce' | 'logger'> & Surroundings;

async function fail(shared: Shared, error: unknown): Promise<ReconcileResult> {
  const { record } = shared;
  // Uncertain leadership soon resolves or ends the process. Any other failure may last, so the plan is
  // dropped as stale.
  const passes = isOperatorError(error, 'LeadershipUncertain');
  if (!passes) {
    dropRun(shared, messageOf(error));
    shared.holds.release(policyPeer(record.object).key);
  }
  return await storeFailure(shared, error, {
    what: 'Could not evaluate policy',
    conditions: (failure) =>
      withUnknownNodeLoss(
        withDrained(failedConditions(failure, POLICY_FINDINGS), record.policy),
        record.object,
      ),
    change:
      ({ stalled }) =>
      ({ nextEvaluationTime: _, activity: __, evaluation, ...status }) => ({
        ...status,
        observedGeneration: record.object.metadata.generation ?? 0,
        ...(stalled ? { activity: 'Stalled' } : {}),
        ...(passes && evaluation ? { evaluation } : {}),
      }),
    withinMs: record.status.migrations?.length ? FOLLOW_MS : undefined,
  });
}
