import { findCondition } from '../api/condition-updates.ts';
import type { NodeEntry } from '../api/generated/balance-policy.ts';
import { uncapitalize } from '../lib/text/sentence.ts';
import type { NodeFailoverView } from './charts/node-view.ts';
import type { ClusterFacts, PolicyFacts } from './cluster-facts.ts';
import type { FailoverView } from './cluster-view.ts';
import { stalenessProblems, withLeaseCaveat } from './problems/staleness.ts';
import { nodesInMaintenance } from './view-maintenance.ts';

const ANSWERS = { True: 'Yes', False: 'No', Unknown: 'Unknown' } as const;

/** How long an evaluation may be overdue before the last failover verdict is treated as unknown. */
const MAX_DELAY_MS = 900_000;

/**
 * Returns the operator's failover verdict, which is `Unknown` if it is outdated. Returns undefined if the
 * policy has no `placement.failures`.
 */
export function viewFailover(sources: FailoverSources, now: number): FailoverView | undefined {
  const { policy } = sources;
  if (policy.spec.placement.failures === undefined) return undefined;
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
  const unreliableReason = condition.status === 'True' ? whyUnreliable(sources, now) : undefined;
  if (unreliableReason !== undefined) return { answer: 'Unknown', message: unreliableReason };
  const message =
    condition.status === 'True' ? withLeaseCaveat(condition.message, sources) : condition.message;
  const ready = findCondition(policy.status?.conditions, 'Ready');
  const isFailure =
    condition.status === 'Unknown' &&
    policy.status?.evaluation === undefined &&
    ready?.status === 'False' &&
    ready.reason === condition.reason;
  return { answer: ANSWERS[condition.status], message, ...(isFailure && { isFailure }) };
}

/** Returns the verdict as one line, such as `No: if pve1 is lost, ...`. */
export function failoverHeadline({ answer, message }: FailoverView): string {
  return `${answer}: ${uncapitalize(message)}`;
}

/** A policy and its related objects, which may have newer information than the policy's last evaluation. */
export interface FailoverSources extends Partial<ClusterFacts> {
  readonly policy: PolicyFacts;
}

/**
 * Returns whether the cluster survives the loss of one node. The answer is `Unknown` if the stored verdict is
 * not from the latest evaluation.
 */
export function viewNodeFailover(
  sources: FailoverSources,
  { role, failover }: Pick<NodeEntry, 'role' | 'failover'>,
  now: number,
): NodeFailoverView | undefined {
  const { policy } = sources;
  const overall = viewFailover(sources, now);
  if (overall === undefined || role === 'Offline') return undefined;
  if (!hasCurrentVerdicts(policy, now))
    return { answer: 'Unknown', message: `The last verdict is outdated. ${overall.message}` };
  const unreliableReason = failover?.survives === 'True' ? whyUnreliable(sources, now) : undefined;
  if (unreliableReason !== undefined) return { answer: 'Unknown', message: unreliableReason };
  if (failover === undefined) {
    const message =
      'No verdict is stored: the check ran out of time, or the operator or its CRDs are too old. Run `cslb check`.';
    return { answer: 'Unknown', message };
  }
  const { survives, ...details } = failover;
  if (survives !== 'True') return { answer: ANSWERS[survives], ...details };
  return { answer: 'Yes', ...details, message: withLeaseCaveat(details.message, sources) };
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

/**
 * Returns why a positive verdict may no longer hold. Outdated data must never suggest that losing a node is
 * safe.
 */
function whyUnreliable(sources: FailoverSources, now: number): string | undefined {
  const { name = '', cluster, maintenances = [], unreadableKinds = [] } = sources;
  const stale = stalenessProblems({ ...sources, name, maintenances }, now).find(
    ({ kind }) => kind === 'Stale',
  );
  if (stale) return `${stale.title}.`;
  if (findCondition(cluster?.status?.conditions, 'Ready')?.status === 'False')
    return 'The PveCluster is not ready.';
  if (hasLostNodeSince(sources))
    return 'A node has gone down or started to reboot since the last evaluation.';
  // Ignore a node in maintenance if the evaluation found it offline, because the verdict already accounts for
  // it.
  const offline = offlineNodes(sources.policy);
  const maintained = nodesInMaintenance(maintenances).find((node) => !offline.includes(node));
  if (maintained !== undefined) return `${maintained} is in maintenance.`;
  const [unreadable] = unreadableKinds;
  return unreadable && `You may not list ${unreadable}s, which could show that a node is down.`;
}

function hasLostNodeSince({ policy, cluster, maintenances = [] }: FailoverSources): boolean {
  const offline = offlineNodes(policy);
  const { total = 0, online = 0 } = cluster?.status?.nodes ?? {};
  const rebooting = maintenances
    .flatMap(({ status }) => status?.nodes ?? [])
    .filter(({ state }) => state === 'Rebooting');
  return total - online > offline.length || rebooting.some(({ name }) => !offline.includes(name));
}

function offlineNodes({ status }: PolicyFacts): readonly string[] {
  return (status?.nodes ?? []).filter(({ role }) => role === 'Offline').map(({ name }) => name);
}
