import { readQuorateInventory } from '../../migrations/quorum.ts';
import { assessPolicy, withDisplaced } from './assess-policy.ts';
import { decideActivity } from './decide-activity.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { evaluationOf, publishFindings, reportFindings } from './findings.ts';
import { committedProposal, propose, showProposal } from './propose.ts';
import { recordLoads } from './refresh-loads.ts';

/**
 * Brings the loads, the conditions and the plan up to date between two evaluations. A refresh starts no run,
 * and cannot make the next one start earlier (docs/development/decisions/status.md#refreshes).
 *
 * @param nextEvaluationTime When the next evaluation is due, in milliseconds since the epoch.
 */
export async function refreshStatus(context: EvaluationContext, nextEvaluationTime: number): Promise<void> {
  const { record, clock, runner } = context;
  const assessment = await assessPolicy(context, await readQuorateInventory(context));
  const { livePlan, before } = assessment;
  const now = clock.now();
  const proposal =
    committedProposal(record.policy, assessment, now) ?? propose(record.policy, assessment, now);
  const { imbalancedSince: _, ...newEvaluation } = evaluationOf(proposal.shownPlan, before.evaluation, now);
  // Only an evaluation starts a stabilization window. A refresh ends it if it finds the cluster balanced.
  const since = newEvaluation.result === 'Balanced' ? undefined : before.evaluation?.imbalancedSince;
  const evaluation = { ...newEvaluation, ...(since !== undefined && { imbalancedSince: since }) };
  const imbalancedSince = since === undefined ? nextEvaluationTime : Date.parse(since);
  const decision = decideActivity(context, assessment, proposal, imbalancedSince);
  runner.releaseCluster();
  const isDeferred = decision.kind === 'Acting' && proposal.migrations.length > 0;
  const activity = isDeferred ? ({ kind: 'AwaitingEvaluation', due: nextEvaluationTime } as const) : decision;
  const maintainedNode = context.nodeInMaintenance()?.name;
  const findings = { ...assessment, proposal, evaluation, activity, maintainedNode };
  const baseStatus = withDisplaced(record.status, record.policy.spec, assessment.inventory, context.others());
  const updates = [
    reportFindings(context, findings, now),
    showProposal(proposal),
    recordLoads(context, livePlan, now),
  ];
  await record.store(() => updates.reduce((status, update) => update(status), baseStatus));
  publishFindings(context, findings, now);
}
