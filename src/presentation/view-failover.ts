import { findCondition } from '../api/condition-updates.ts';
import type { NodeEntry } from '../api/generated/balance-policy.ts';
import { isBooting, isInMaintenance } from '../api/node-states.ts';
import { uncapitalize } from '../lib/text/sentence.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { FailoverView } from './cluster-view.ts';
import { maintainedNames, offlineNames } from './current-nodes.ts';
import { stalenessProblems, withLeaseCaveat } from './problems/staleness.ts';
import type { PolicyFacts } from './readiness.ts';

/** How long an evaluation may be overdue before the last failover verdict is treated as unknown. */
const MAX_DELAY_MS = 900_000;

/**
 * Returns the operator's failover verdict, which is `Unknown` if it is outdated. Returns undefined if the
 * policy has no `placement.failures`.
 */
export function viewFailover(facts: ClusterFacts, now: number): FailoverView | undefined {
  const { policy } = facts;
  if (policy?.spec.placement.failures === undefined) return undefined;
  const condition = currentCondition(policy);
  if (condition === undefined) {
    return { answer: 'Unknown', message: 'The operator has not evaluated this version of the policy yet.' };
  }
  if (condition.status !== 'Unknown' && isOverdue(policy, now)) {
    return {
      answer: 'Unknown',
      message: `An evaluation is overdue. The last one found: ${condition.message}`,
    };
  }
  const ready = findCondition(policy.status?.conditions, 'Ready');
  const isFailure =
    condition.status === 'Unknown' &&
    policy.status?.evaluation === undefined &&
    ready?.status === 'False' &&
    ready.reason === condition.reason;
  const verdict = viewVerdict({ survives: condition.status, message: condition.message }, facts, now);
  return { ...verdict, ...(isFailure && { isFailure }) };
}

/** Returns the verdict as one line, such as `No: if pve1 is lost, ...`. */
export function failoverHeadline({ answer, message }: FailoverView): string {
  return `${answer}: ${uncapitalize(message)}`;
}

/**
 * Returns whether the cluster survives the loss of one node. The answer is `Unknown` if the stored verdict is
 * not from the latest evaluation.
 */
export function viewNodeFailover(
  facts: ClusterFacts,
  { role, failover }: Pick<NodeEntry, 'role' | 'failover'>,
  now: number,
): FailoverView | undefined {
  const overall = viewFailover(facts, now);
  if (!facts.policy || overall === undefined || role === 'Offline') return undefined;
  if (!hasCurrentVerdicts(facts.policy, now))
    return { answer: 'Unknown', message: `The last verdict is outdated. ${overall.message}` };
  if (failover !== undefined) return viewVerdict(failover, facts, now);
  const message = 'No verdict is stored: the check ran out of time. Run `cslb check`.';
  return { answer: 'Unknown', message };
}

/** Outdated data must never suggest that losing a node is safe, so a stored yes may become `Unknown`. */
function viewVerdict(
  { survives, ...details }: NonNullable<NodeEntry['failover']>,
  facts: ClusterFacts,
  now: number,
): FailoverView {
  if (survives !== 'True') return { answer: survives === 'False' ? 'No' : 'Unknown', ...details };
  const doubt = whyUnreliable(facts, now);
  if (doubt !== undefined) return { answer: 'Unknown', message: doubt };
  return { answer: 'Yes', ...details, message: withLeaseCaveat(details.message, facts) };
}

function hasCurrentVerdicts(policy: PolicyFacts, now: number): boolean {
  // A missing `nextEvaluationTime` means that the last evaluation failed. The verdicts in `status.nodes` are
  // then left over from an earlier evaluation.
  if (policy.status?.nextEvaluationTime === undefined) return false;
  return currentCondition(policy) !== undefined && !isOverdue(policy, now);
}

/** Returns the `SurvivesNodeLoss` condition, unless it is about an earlier generation of the policy. */
function currentCondition({ metadata, status }: PolicyFacts) {
  const condition = findCondition(status?.conditions, 'SurvivesNodeLoss');
  return (condition?.observedGeneration ?? 0) < (metadata?.generation ?? 0) ? undefined : condition;
}

function isOverdue({ status }: PolicyFacts, now: number): boolean {
  return now - Date.parse(status?.nextEvaluationTime ?? '') > MAX_DELAY_MS;
}

/** Returns why a positive verdict may no longer hold. */
function whyUnreliable(facts: ClusterFacts, now: number): string | undefined {
  const { policy, cluster, unreadableKinds: [unreadable] = [] } = facts;
  const stale = stalenessProblems(facts, now).find(({ kind }) => kind === 'Stale');
  if (stale) return `${stale.title}.`;
  if (findCondition(cluster?.status?.conditions, 'Ready')?.status === 'False')
    return 'The PveCluster is not ready.';
  // The verdict already accounts for the nodes that the evaluation found offline.
  const offline = offlineNames(policy?.status?.nodes);
  const wasOnline = (name: string) => !offline.includes(name);
  const { total = 0, online = 0 } = cluster?.status?.nodes ?? {};
  if (total - online > offline.length || maintainedNames(facts, isBooting).some(wasOnline))
    return 'A node has gone down or started to reboot since the last evaluation.';
  const maintained = maintainedNames(facts, isInMaintenance).find(wasOnline);
  if (maintained !== undefined) return `${maintained} is in maintenance.`;
  return unreadable && `You may not list ${unreadable}s, which could show that a node is down.`;
}
