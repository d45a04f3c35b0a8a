import { readQuorateInventory } from '../../migrations/quorum.ts';
import { assessPolicy, withDisplaced } from './assess-policy.ts';
import { decideActivity } from './decide-activity.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { evaluationOf, publishFindings, reportFindings } from './findings.ts';
import { committedProposal, propose, showProposal } from './propose.ts';
import { recordLoads } from './refresh-loads.ts';
import type { Evaluation } from './verdict.ts';

/**
 * Brings the loads, the conditions and the plan up to date between two evaluations. A refresh starts no run,
 * and cannot make the next one start earlier (docs/development/decisions/status.md#refreshes).
 *
 * @param nextEvaluationTime When the next evaluation is due, in milliseconds since the epoch.
 */
export async function refreshStatus(context: EvaluationContext, nextEvaluationTime: number): Promise<void> {
  const { record, clock, runner } = context;
  const assessment = await assessPolicy(context, await readQuorateInventory(context));
  const { before } = assessment;
  const now = clock.now();
  const proposal =
    committedProposal(record.policy, assessment, now) ?? propose(record.policy, assessment, now);
  const evaluation = withoutNewWindow(
    evaluationOf(proposal.shownPlan, before.evaluation, now),
    before.evaluation,
  );
  const stabilizationStart =
    evaluation.imbalancedSince === undefined ? nextEvaluationTime : Date.parse(evaluation.imbalancedSince);
  const decision = decideActivity(context, assessment, proposal, stabilizationStart);
  runner.releaseCluster();
  const isDeferred = decision.kind === 'Acting' && proposal.migrations.length > 0;
  const activity = isDeferred ? ({ kind: 'AwaitingEvaluation', due: nextEvaluationTime } as const) : decision;
  const maintainedNode = context.nodeInMaintenance()?.name;
  const findings = { ...assessment, proposal, evaluation, activity, maintainedNode };
  const baseStatus = withDisplaced(record.status, record.policy.spec, assessment.inventory, context.others());
  const updates = [
    reportFindings(context, findings, now),
    showProposal(proposal),
    recordLoads(context, assessment, now),
  ];
  await record.store(() => updates.reduce((status, update) => update(status), baseStatus));
  publishFindings(context, findings, now);
}

/** Only an evaluation starts a stabilization window. A refresh keeps the last one, unless it finds the cluster balanced. */
function withoutNewWindow(
  { imbalancedSince: _, ...evaluation }: Evaluation,
  { imbalancedSince }: Partial<Evaluation> = {},
): Evaluation {
  const keepsWindow = imbalancedSince !== undefined && evaluation.result !== 'Balanced';
  return keepsWindow ? { ...evaluation, imbalancedSince } : evaluation;
}
