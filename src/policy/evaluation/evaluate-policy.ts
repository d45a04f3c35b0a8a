import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { continuesAfter } from '../../balancing/continuation.ts';
import { formatTime, formatTimeAfter } from '../../lib/timestamp.ts';
import { readQuorateInventory } from '../../migrations/quorum.ts';
import { normalizeCooldowns } from '../../migrations/record/cooldowns.ts';
import { liveCounts } from '../../migrations/record/daily-migrations.ts';
import { liveDepartures } from '../../migrations/record/departures.ts';
import { abandonedGuests, describeMovedBack, type MovedBack } from '../../migrations/record/moved-back.ts';
import { startRun } from '../../migrations/run/run.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { handledRequests, isBalancing } from '../policy.ts';
import { specDigest } from '../spec-digest.ts';
import { acquireClusterAndAdopt } from './adopt-migrations.ts';
import { assessPolicy } from './assess-policy.ts';
import { nextOpening } from './closed-nodes.ts';
import { decideActivity } from './decide-activity.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { exchangeDeadlines } from './exchange-deadlines.ts';
import { evaluationOf, type Findings, publishFindings, startsRun, withFindings } from './findings.ts';
import { halfwayLimits, withHalfwayMigrations } from './halfway-guests.ts';
import { propose } from './propose.ts';
import { endOfWait, nextEvaluation, nextReliefAttempt } from './schedule.ts';

/**
 * Reads the cluster, makes a plan and stores the result. If the policy may execute the plan, also starts
 * executing it (a "run").
 *
 * A new policy may find running migrations that our Proxmox user started but that no status lists. In that
 * case this function only adds ("adopts") them to the status, and planning waits until they end.
 */
export async function evaluatePolicy(context: EvaluationContext): Promise<Inventory> {
  const { record, memory, host } = context;
  const inventory = await readQuorateInventory(context);
  const now = context.clock.now();
  if (await acquireClusterAndAdopt(context, inventory)) return inventory;
  const { policy } = record;
  const assessment = await assessPolicy(context, inventory);
  const { live, before } = assessment;
  const proposal = propose(policy, live, now);
  const evaluation = evaluationOf(proposal.latestPlan, before.evaluation, now);
  const imbalancedSince = Date.parse(evaluation.imbalancedSince ?? formatTime(now));
  const activity = decideActivity(context, assessment, proposal, imbalancedSince);
  const findings = { ...assessment, proposal, evaluation, activity };
  await storeEvaluation(context, findings);
  memory.ended.clear();
  memory.knownApproval = proposal.approved ? proposal.id : undefined;
  publishFindings(context, findings);
  announceMovedBack(context, policy.status.movedBack, before.movedBack);
  if (startsRun(findings)) startProposedRun(context, policy.spec, findings);
  else host?.releaseCluster();
  return inventory;
}

/** Warns about the guests that the policy has stopped moving since its last evaluation. */
function announceMovedBack(
  { announce }: EvaluationContext,
  earlier: MovedBack = [],
  present: MovedBack = [],
): void {
  const known = new Set(abandonedGuests(earlier).map(({ vmid }) => vmid));
  const added = abandonedGuests(present).filter(({ vmid }) => !known.has(vmid));
  for (const message of describeMovedBack(added)) announce.movedBack(message);
}

function startProposedRun(
  context: EvaluationContext,
  spec: BalancePolicySpec,
  { proposal, live }: Findings,
): void {
  const { id: planId, migrations, statusFields } = proposal;
  startRun(context, {
    planId,
    migrations,
    settings: live.settings,
    specDigest: specDigest(spec),
    countsTowardsDailyLimit: statusFields.plan?.countsTowardsDailyLimit,
    halfwayLimits: halfwayLimits(live, migrations),
    exchangeDeadlines: exchangeDeadlines(spec, live, migrations, context.clock.now()),
  });
}

async function storeEvaluation(context: EvaluationContext, findings: Findings): Promise<void> {
  const { record, clock, random, limits } = context;
  const { before, proposal, live, activity, failingTargets } = findings;
  const { cluster } = live;
  const { spec, generation } = record.policy;
  const now = clock.now();
  const next = nextEvaluation(record.policy, now, random);
  const acts = startsRun(findings);
  const continues = continuesAfter(live.plan, isBalancing(record.policy), {
    acts: acts && spec.mode === 'Automatic',
    isInCooldown: live.coolingUntil !== undefined,
  });
  const {
    balancingSince = formatTime(now),
    balancingResources: earlier,
    halfwayGuests: _,
    ...status
  } = withFindings(before, findings, context, now);
  const balancingResources = live.plan.evenedResources ?? earlier;
  const halfwayGuests = withHalfwayMigrations(
    live.settings.halfwayGuests ?? [],
    acts ? halfwayLimits(live, proposal.migrations).keys() : [],
  );
  const retry = nextReliefAttempt(live, activity, now);
  const opening = nextOpening(live.plan, findings.closures, findings.inventory.proxmoxTime, now);
  await record.store(() => ({
    ...status,
    ...(halfwayGuests.length > 0 && { halfwayGuests }),
    observedGeneration: generation,
    ...handledRequests(record.policy),
    // Mark the approval as used in the same status write that starts the run. An approval is valid for one
    // run, even if that run fails.
    ...(acts && proposal.approved && { lastHandledApproval: proposal.id }),
    nextEvaluationTime: formatTimeAfter(Math.min(next, retry, opening, endOfWait(activity, now))),
    ...(continues && { balancingSince, ...(balancingResources && { balancingResources }) }),
    inFlight: status.migrations?.length ?? 0,
    // Trim the history, because `historyLimit` may have been lowered since the entries were stored.
    ...(status.history && { history: status.history.slice(0, spec.historyLimit) }),
    ...(status.cooldowns && {
      cooldowns: normalizeCooldowns(status, cluster.guests, limits().cooldownMs, now),
    }),
    ...(status.dailyMigrations && { dailyMigrations: liveCounts(status.dailyMigrations, now) }),
    ...(status.exemptMigrations && { exemptMigrations: liveCounts(status.exemptMigrations, now) }),
    ...(status.departures && { departures: liveDepartures(status, now) }),
    ...(status.failingTargets && { failingTargets }),
    totals: status.totals ?? { succeeded: 0, failed: 0 },
  }));
}
