import { preflightSettings } from '../../balancing/review/preflight-settings.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { readQuorateInventory } from '../../migrations/quorum.ts';
import { describeMovedBack, guestsLeftAlone, type MovedBack } from '../../migrations/record/moved-back.ts';
import { startRun } from '../../migrations/run/run.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { markHandled, type Policy } from '../policy.ts';
import { specDigest } from '../spec-digest.ts';
import { acquireClusterAndAdopt } from './adopt-migrations.ts';
import { acceptApproval, useUpPlan } from './approval.ts';
import { assessPolicy } from './assess-policy.ts';
import { continueBalancing } from './continuation.ts';
import { decideActivity } from './decide-activity.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { exchangeDeadlines } from './exchange-deadlines.ts';
import { expireRecords } from './expired-records.ts';
import { evaluationOf, publishFindings, reportFindings, startsRun } from './findings.ts';
import { followHalfwayGuests, halfwayLimits } from './halfway-guests.ts';
import { propose, showProposal } from './propose.ts';
import { recordLoads } from './refresh-loads.ts';
import { noteRunStart } from './run-effect.ts';
import { scheduleEvaluation } from './schedule.ts';
import type { Findings } from './verdict.ts';

/**
 * Reads the cluster, makes a plan and stores the result. If the policy may execute the plan, also starts its run.
 *
 * A new policy may find running migrations that our Proxmox user started but that no status lists. In that
 * case this function only adds ("adopts") them to the status, and planning waits until they end.
 */
export async function evaluatePolicy(context: EvaluationContext): Promise<Inventory> {
  const { record, scratch, runner } = context;
  const inventory = await readQuorateInventory(context);
  const now = context.clock.now();
  if (await acquireClusterAndAdopt(context, inventory)) return inventory;
  const { policy } = record;
  const assessment = await assessPolicy(context, inventory);
  const { before } = assessment;
  const isAnswerAwaited = runner.kind === 'Command' && policy.spec.mode === 'Approve';
  const proposal = propose(policy, assessment, now, isAnswerAwaited);
  const evaluation = evaluationOf(proposal.shownPlan, before.evaluation, now);
  const imbalancedSince = Date.parse(evaluation.imbalancedSince ?? formatTime(now));
  const activity = decideActivity(context, assessment, proposal, imbalancedSince);
  const maintainedNode = context.nodeInMaintenance()?.name;
  const findings = { ...assessment, proposal, evaluation, activity, maintainedNode };
  await storeEvaluation(context, findings);
  scratch.ended.clear();
  scratch.knownApproval = proposal.approved ? proposal.id : undefined;
  publishFindings(context, findings, now);
  announceMovedBack(context, policy.status.movedBack, before.movedBack);
  await runner.onProposed?.({ ...assessment.livePlan, plan: proposal.shownPlan }, inventory);
  if (startsRun(findings)) startProposedRun(context, policy, findings);
  else runner.releaseCluster();
  return inventory;
}

/** Stores the fields of every concern in one write. */
async function storeEvaluation(context: EvaluationContext, findings: Findings): Promise<void> {
  const { before, livePlan, proposal } = findings;
  const { policy } = context.record;
  const now = context.clock.now();
  const startedPlan = startsRun(findings) ? proposal : undefined;
  const updates = [
    reportFindings(context, findings, now),
    showProposal(proposal),
    recordLoads(context, findings, now),
    // This follows `recordLoads`, which completes the record of the previous run.
    noteRunStart(policy, startedPlan?.id, livePlan.plan),
    markHandled(policy),
    acceptApproval(policy, proposal),
    useUpPlan(startedPlan),
    scheduleEvaluation(context, findings, now),
    continueBalancing(policy, findings, now),
    followHalfwayGuests(livePlan, startedPlan?.migrations ?? [], proposal.basis),
    expireRecords(context, findings, now),
  ];
  await context.record.store(() => updates.reduce((status, update) => update(status), before));
}

/** Warns about the guests that the policy has stopped moving since its last evaluation. */
function announceMovedBack(
  { announce }: EvaluationContext,
  earlierEntries: MovedBack = [],
  entries: MovedBack = [],
): void {
  const announcedVmids = new Set(guestsLeftAlone(earlierEntries).map(({ vmid }) => vmid));
  const newGuests = guestsLeftAlone(entries).filter(({ vmid }) => !announcedVmids.has(vmid));
  for (const message of describeMovedBack(newGuests)) announce.movedBack(message);
}

function startProposedRun(
  context: EvaluationContext,
  { spec }: Policy,
  { proposal, livePlan }: Findings,
): void {
  const { id: planId, migrations, statusFields, basis } = proposal;
  context.scratch.knownRun = planId;
  startRun(context, {
    planId,
    planned: migrations,
    settings: preflightSettings(livePlan, basis),
    awaitsObstacles: proposal.approved || proposal.isKept,
    specDigest: specDigest(spec),
    countsTowardsDailyLimit: statusFields.plan?.countsTowardsDailyLimit,
    halfwayLimits: halfwayLimits(livePlan, migrations, basis),
    exchangeDeadlines: exchangeDeadlines(spec, livePlan, proposal, context.clock.now()),
  });
}
