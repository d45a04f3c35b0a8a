import { findCondition } from '../api/condition-updates.ts';
import type { Condition } from '../api/generated/condition.ts';
import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { APPROVE } from '../api/resource.ts';
import { decisionOf, hasEmergencyStop, isSuspended } from '../api/suspension.ts';
import { cpuReliefNodes } from '../balancing/model/plan-basis.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import { belongsToPlan } from '../migrations/record/migration-record.ts';
import { isSuspendedByTool } from '../resources/deployment-tools.ts';
import type { StoredMaintenance, StoredPolicy } from '../resources/kinds.ts';

/** A policy's spec and status. The metadata is missing if the plan was made without Kubernetes. */
export type PolicyFacts = Pick<StoredPolicy, 'spec' | 'status'> & Partial<Pick<StoredPolicy, 'metadata'>>;

/** Returns the Ready condition, or a placeholder if no operator has reconciled the object. */
export function readyOf(
  { status }: PolicyFacts | StoredMaintenance,
  subject = 'this policy',
): Pick<Condition, 'status' | 'reason' | 'message'> {
  const message = notReconciledMessage(subject);
  return findCondition(status?.conditions, 'Ready') ?? { status: 'Unknown', reason: 'Unseen', message };
}

export function notReconciledMessage(subject: string): string {
  return `No operator has looked at ${subject} yet. Check that one is running and watches this namespace.`;
}

/**
 * Returns the Ready message without the findings that are listed as problems, and without the kubectl command
 * that approves a plan. The message is returned whole if it is not from an evaluation, or if no summary is
 * stored.
 */
export function readyMessage(policy: PolicyFacts): string {
  return readyEvaluation(policy)?.summary ?? readyOf(policy).message;
}

/** Returns what `readyMessage` adds to a plan's heading. It is that whole message if no remarks are stored. */
export function readyRemarks(policy: PolicyFacts): string {
  return readyEvaluation(policy)?.remarks ?? readyMessage(policy);
}

/** Returns the last evaluation, if the Ready message is still the one that it wrote. */
function readyEvaluation({ status: { activity, evaluation } = {} }: PolicyFacts) {
  return activity === undefined || ['Migrating', 'Settling', 'Stalled'].includes(activity)
    ? undefined
    : evaluation;
}

/** Whether the policy passes no verdict on the load, because a maintenance works on a node. */
export function awaitsMaintenance({ status }: PolicyFacts): boolean {
  return findCondition(status?.conditions, 'Balanced')?.reason === 'NodeMaintenance';
}

/** Returns whether a plan that has not started is approved, or whether the user is asked to approve it. */
export function approvalState(policy: PolicyFacts): 'Approved' | 'Awaited' | undefined {
  const { metadata, spec, status: { plan, activity, lastHandledApproval } = {} } = policy;
  if (isSuspended(policy) || !plan?.migrationCount || plan.id === lastHandledApproval) return undefined;
  if (spec.mode === 'Approve' && metadata?.annotations?.[APPROVE] === plan.id) return 'Approved';
  const isEarly = spec.mode === 'Approve' && activity === 'OutsideWindow' && !awaitsMaintenance(policy);
  return isEarly || activity === 'AwaitingApproval' ? 'Awaited' : undefined;
}

interface Owners {
  readonly policy?: PolicyFacts | undefined;
  readonly maintenances: readonly StoredMaintenance[];
  /** Set if the facts come from a state file. */
  readonly commands?: object | undefined;
}

/** Whether a maintenance works on a node, or has done so since the policy last read the cluster. */
export function predatesMaintenance({ policy, maintenances }: Owners): boolean {
  const evaluationTime = Date.parse(policy?.status?.lastEvaluationTime ?? '');
  const hasChanged = ({ state, since }: MaintainedNode) =>
    state !== 'Waiting' && Date.parse(since) > evaluationTime;
  return maintenances.some(
    ({ status }) => status?.node !== undefined || (status?.history?.length && status.nodes?.some(hasChanged)),
  );
}

/** Whether a maintenance has outdated the policy's plan. A plan that runs, has run, is approved or is kept for a window stays. */
function isPlanOutdated(owners: Owners): boolean {
  const { policy, commands } = owners;
  const { plan, migrations = [], history = [] } = policy?.status ?? {};
  const endedCount = history.filter((entry) => plan && belongsToPlan(entry, plan.id)).length;
  const hasRun = endedCount > 0 && endedCount >= (plan?.migrationCount ?? 0);
  if (!policy || migrations.length > 0 || hasRun) return false;
  if (approvalState(policy) === 'Approved' || keptReliefNodes(policy)) return false;
  // A view of a state file has just read the cluster, whatever the last run has found.
  return predatesMaintenance(owners) || (!commands && awaitsMaintenance(policy));
}

/** Returns the policy without an outdated plan and its predicted loads. The stored plan stays, because a return yields to it. */
export function withoutOutdatedPlan(policy: StoredPolicy, owners: Owners): StoredPolicy {
  if (!policy.status || !isPlanOutdated({ ...owners, policy })) return policy;
  const { plan: _, ...status } = policy.status;
  const nodes = status.nodes?.map(({ plannedCpu, plannedMemory, plannedWeight, ...node }) => node);
  return { ...policy, status: { ...status, ...(nodes && { nodes }) } };
}

/** Returns the word for an object that starts nothing, because an emergency stop has other commands than a suspension. */
export function describePause(object: PolicyFacts | StoredMaintenance): 'stopped' | 'suspended' {
  return hasEmergencyStop(object) ? 'stopped' : 'suspended';
}

/** Returns the nodes for whose relief an automatic policy keeps its plan until a window, or undefined if it keeps none. */
export function keptReliefNodes(policy: PolicyFacts): string | undefined {
  const plan = policy.status?.plan;
  if (isSuspended(policy) || plan?.keptUntil === undefined) return undefined;
  return abbreviateList(cpuReliefNodes(plan.basis));
}

/** Returns the warning about exclusions that match nothing, unless the policy has changed since its evaluation. */
export function exclusionWarnings(policy: PolicyFacts | undefined): readonly string[] {
  const { evaluation, observedGeneration } = policy?.status ?? {};
  const isCurrent = observedGeneration === policy?.metadata?.generation;
  return evaluation?.unmatchedExclusions && isCurrent ? [evaluation.unmatchedExclusions] : [];
}

/** Returns the warnings that `readyMessage` and `readyRemarks` leave out. */
export function readyWarnings(policy: PolicyFacts | undefined): readonly string[] {
  return (policy && readyEvaluation(policy)?.warnings) ?? [];
}

/** Says since when an object is suspended, once the operator has reported that. */
export type SuspensionNote = (object: PolicyFacts | StoredMaintenance) => string | undefined;

/** The note for a terminal, which ends with the command that resumes the object. */
export const noteWithCommand: SuspensionNote = ({ status }) => status?.suspension?.message;

/** The note for the web UI, where a button resumes the object unless Git suspends it. */
export const noteBesideButton: SuspensionNote = (object) => {
  const { suspension } = object.status ?? {};
  if (!suspension) return undefined;
  const since = `${decisionOf(suspension)} since ${suspension.since}.`;
  return isSuspendedByTool(object) ? `${since} To resume, set spec.suspend to false in Git.` : since;
};

/** Returns the Ready message of a maintenance. If that is about a suspension, the note on it says the same and more. */
export function maintenanceMessage(maintenance: StoredMaintenance, noteOf = noteWithCommand): string {
  const { reason, message } = readyOf(maintenance, 'this maintenance');
  const note = noteOf(maintenance);
  return reason === 'Suspended' && note !== undefined ? note : present([message, note]).join(' ');
}
