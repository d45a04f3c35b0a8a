import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { isFinal, type StepObstacle } from '../../balancing/constraints/recheck.ts';
import { BUSY_MS, hasBeenQuiet, QUIET_MS } from '../../balancing/load/lasting-load.ts';
import type { LoadSample } from '../../balancing/load/load-history.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, type OnlineNode, onlineNodes } from '../../balancing/model/cluster.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import {
  coversBasis,
  type PlanBasis,
  type RelievedNode,
  relievesNode,
} from '../../balancing/model/plan-basis.ts';
import { migrationsOffFullNodes, movesGuestOff, nodesOutOfMemory } from '../../balancing/model/urgency.ts';
import { freedCpus, staysShortWithout } from '../../balancing/review/cpu-shortage.ts';
import { isInterdependent } from '../../balancing/review/end-of-plan.ts';
import { evensOutLoad } from '../../balancing/review/plan-gain.ts';
import { basisOf, preflightSettings, shortNodes } from '../../balancing/review/preflight-settings.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { GRACE_MS } from '../../migrations/run/run.ts';
import { storedMigrationsOf } from './approval.ts';
import {
  type CpuShortages,
  isBoundForWindow,
  isWindowRelief,
  LASTING_SHORTAGE_MS,
  nodesShortFor,
} from './kept-relief.ts';
import { isOutdatedByMoves, type RecentMove } from './outdated-plan.ts';
import { replayPlan } from './replay-plan.ts';
import { isSamePlan, unavailableTargetNames } from './waiting-plan.ts';

/** Decides whether a stored plan goes on waiting (docs/development/decisions/status.md#waiting-plans). */

export interface Review {
  readonly storedPlan: PlanStatus;
  readonly basis: PlanBasis;
  readonly livePlan: LivePlan;
  /** The loads of the last `QUIET_MS`, as far as they have been recorded. */
  readonly recentLoads: readonly LoadSample[];
  readonly recentMoves: readonly RecentMove[];
  readonly cpuShortages: CpuShortages;
  /** Whether the plan starts without a further decision, because it is approved or kept for a window. */
  readonly isCommitted: boolean;
  /** Whether the plan has an approval that no evaluation has accepted yet. */
  readonly isNewlyApproved: boolean;
  /** When the policy last read the cluster, on the operator's clock. */
  readonly lastEvaluationTime: number;
  /** Whether a maintenance works on a node. */
  readonly isMaintaining: boolean;
  readonly isWindowClosed: boolean;
  /** Whether a window is open, and has time to spare for a wait. */
  readonly isEarlyInWindow: boolean;
  /** The time on the operator's clock. */
  readonly now: number;
}

type StoredDelay = NonNullable<PlanStatus['delay']>;

/** Why a plan must not start now. The plan is replaced once the same cause has lasted for the grace period. */
export interface Objection extends Pick<StoredDelay, 'cause'> {
  /** A phrase. */
  readonly reason: string;
  readonly advice?: string | undefined;
  readonly graceMs: number;
}

/** The grace period of a plan whose guest is held while another guest could move instead. */
const HELD_GRACE_MS = 3_600_000;
/** The grace period of a plan that is not replaced, however long the objection lasts. */
const ENDLESS_GRACE_MS = Number.POSITIVE_INFINITY;

/** The further fraction of a node's CPUs that a new plan must free to replace a relief "on offer", which awaits approval. */
const BETTER_RELIEF_SHARE = 0.1;
/** A plan that frees this many times as much always wins, because the guests of the relief on offer have become idle. */
const IDLE_RELIEF_FACTOR = 4;

/** Returns why a stored plan must not start now, or undefined if it may. Without data, nothing speaks against it. */
export function reviewPlan(review: Review): Objection | undefined {
  // This comes first, because any evaluation that keeps the plan accepts its approval.
  const lateApproval = whyApprovalIsLate(review);
  if (lateApproval || review.livePlan.plan.result.kind === 'Undecided') return lateApproval;
  return (
    whyItHoldsUpRelief(review) ??
    whyItMissesNode(review) ??
    (review.isCommitted ? undefined : whyItPredatesMoves(review)) ??
    whyItCannotRun(review) ??
    whyItDoesNotHelp(review)
  );
}

/** Returns the plan's delay after an objection. The grace period begins anew with another cause. */
export function delayAfter({ cause }: Objection, { delay }: PlanStatus, now: number): StoredDelay {
  // A time in the future means that the clock was set back.
  return delay?.cause === cause && Date.parse(delay.since) <= now ? delay : { cause, since: formatTime(now) };
}

function changeObjection(reason: string, graceMs: number): Objection {
  return { cause: 'Change', reason, graceMs };
}

/** Does the plan hold up something more urgent? */
function whyItHoldsUpRelief(review: Review): Objection | undefined {
  const { storedPlan, livePlan, isCommitted, isWindowClosed } = review;
  // A spike must not cost an approval or a window. But a relief of memory that can start at once does not wait.
  const canRelieveNow = storedPlan.keptUntil !== undefined && !isWindowClosed;
  const fullNodes = nodesOutOfMemory(livePlan.plan);
  const [relief] = migrationsOffFullNodes(livePlan.plan);
  if (relief && !storedPlan.migrations.some(({ source }) => fullNodes.includes(source)))
    return changeObjection(
      `${relief.source} is out of memory, and is relieved first`,
      isCommitted && !canRelieveNow ? GRACE_MS : 0,
    );
  const busyNode = neglectedNode(review);
  return busyNode === undefined
    ? undefined
    : changeObjection(`${busyNode} is short of CPU, and another plan relieves it`, 0);
}

/** Returns a node that the stored plan would leave short of CPU, if the latest plan does more for it and gives up no relief. */
function neglectedNode({
  storedPlan,
  basis,
  livePlan,
  cpuShortages,
  isCommitted,
}: Review): string | undefined {
  const { plan, cluster, settings } = livePlan;
  const shortNodeNames = nodesShortFor(isCommitted ? LASTING_SHORTAGE_MS : BUSY_MS, cpuShortages);
  if (shortNodeNames.length === 0 || !coversBasis(basisOf(livePlan), basis)) return undefined;
  const isForApproval = storedPlan.keptUntil === undefined;
  return onlineNodes(cluster).find((node) => {
    const { name } = node;
    const isReliefForApproval = isForApproval && relievesNode(basis, name);
    // A partial relief that has its approval is worth more than a better one that may never get one.
    if (!shortNodeNames.includes(name) || (isReliefForApproval && isCommitted)) return false;
    const storedCpus = freedCpus(name, storedMigrationsOf(storedPlan), cluster);
    // A relief never shrinks again, so the estimate for a burst must not enlarge a plan that already helps the node.
    const isBurst = (cpuShortages.get(name)?.saturatedMs ?? 0) < BUSY_MS;
    if (isBurst && plan.estimatedNodes?.includes(name) && storedCpus > 0) return false;
    // The estimate of the demand wavers, so it lengthens a relief on offer only if the node has become full since.
    const wasFull = basis.relieves.some((relief) => relief.node === name && relief.isAboveLimit);
    const needsMeasurement = isReliefForApproval && wasFull;
    const migrations = plan.migrations.filter(
      ({ restsOnEstimate }) => !(needsMeasurement && restsOnEstimate),
    );
    const cpusToBeat = isForApproval ? cpusToReplaceOffer(storedCpus, node) : storedCpus;
    return freedCpus(name, migrations, cluster) > cpusToBeat && staysShortWithout(storedCpus, node, settings);
  })?.name;
}

/**
 * Returns how many CPUs a new plan must free to replace a relief that awaits approval. The latest plan takes the guests
 * that are busiest at the moment, so without a margin, wavering load would change the plan's ID at each evaluation.
 */
function cpusToReplaceOffer(offeredCpus: number, { stats }: OnlineNode): number {
  return Math.min(offeredCpus + BETTER_RELIEF_SHARE * stats.cpuThreads, IDLE_RELIEF_FACTOR * offeredCpus);
}

/** Has a node come back that a plan on offer could not use? It counts once the latest plan uses it, and gives up no relief. */
function whyItMissesNode({ storedPlan, basis, livePlan, isCommitted }: Review): Objection | undefined {
  const { migrations } = livePlan.plan;
  if (isCommitted || basis.closedNodes === undefined || isSamePlan(migrations, storedPlan)) return undefined;
  const unavailableNames = unavailableTargetNames(livePlan);
  const newTarget = basis.closedNodes.find(
    (node) =>
      !unavailableNames.includes(node) &&
      migrations.some(({ source, target }) => source === node || target === node),
  );
  if (newTarget === undefined || !coversBasis(basisOf(livePlan), basis)) return undefined;
  return changeObjection(`${newTarget} is available again`, 0);
}

/** Had migrations outdated the plan before it was approved? An approval protects a plan only from later ones. */
function whyApprovalIsLate(review: Review): Objection | undefined {
  const { recentMoves, isNewlyApproved, lastEvaluationTime, isMaintaining } = review;
  if (!isNewlyApproved) return undefined;
  // No view offers the plan until an evaluation has seen these migrations. A command's maintenance may use another user.
  const isUnseen = ({ endTime, isForeign }: RecentMove) =>
    endTime === undefined ? isMaintaining : endTime > lastEvaluationTime && (isMaintaining || !isForeign);
  return recentMoves.some(isUnseen)
    ? changeObjection('guests began to migrate after it was made, and before it was approved', 0)
    : whyItPredatesMoves(review);
}

/** Was the plan made while the guests were elsewhere, as during a maintenance? */
function whyItPredatesMoves(review: Review): Objection | undefined {
  return isOutdatedByMoves(review) ? changeObjection('guests have migrated since it was made', 0) : undefined;
}

/** Can the plan run? */
function whyItCannotRun(review: Review): Objection | undefined {
  const { storedPlan, basis, livePlan, isCommitted, isWindowClosed, isEarlyInWindow } = review;
  if (storedPlan.migrationCount === 0) return changeObjection('it has no migration', 0);
  // The load may have ended by the window, so a skipped migration of a relief would not be planned again. Early in
  // the window, the relief therefore waits until all of its migrations are possible.
  const awaitsAll =
    isEarlyInWindow && isWindowRelief(storedPlan, basis) && nodesOutOfMemory(livePlan.plan).length === 0;
  const obstacle = replayPlan(
    {
      migrations: awaitsAll ? remainingMoves(storedPlan, livePlan) : storedMigrationsOf(storedPlan),
      basis,
      maySkip: isCommitted && !awaitsAll,
      awaitsNodes: isBoundForWindow(storedPlan) && (isWindowClosed || isEarlyInWindow),
      isWindowClosed,
    },
    livePlan,
  );
  if (obstacle === undefined) return undefined;
  const objection = objectionTo(obstacle, review);
  return objection && awaitsAll ? { ...objection, graceMs: ENDLESS_GRACE_MS } : objection;
}

/** Leaves out the migrations whose guest is gone from its source, unless others count on them or none remains. */
function remainingMoves(storedPlan: PlanStatus, { cluster }: LivePlan): readonly PlannedMigration[] {
  const moves = storedMigrationsOf(storedPlan);
  const movesLeft = moves.filter(
    (step) => isOnNode(step.vmid, step.source, cluster) || isInterdependent(step, moves),
  );
  return movesLeft.length > 0 ? movesLeft : moves;
}

function isOnNode(vmid: number, node: string, { guests, unreadable }: Cluster): boolean {
  return [...guests, ...unreadable].some((guest) => guest.vmid === vmid && guest.node === node);
}

/** Decides by the kind of obstacle how long the plan may wait for it. Returns undefined if the obstacle is disregarded. */
function objectionTo(obstacle: StepObstacle, review: Review): Objection | undefined {
  const { storedPlan, basis, livePlan, isCommitted, isWindowClosed } = review;
  const { reason } = obstacle;
  const isPlannedAgain = isSamePlan(livePlan.plan.migrations, storedPlan);
  switch (obstacle.kind) {
    case 'Lasting':
      // The cooldown may end before the window does, so a kept relief waits, unless the latest plan relieves the same nodes.
      if (obstacle.isCooldown && storedPlan.keptUntil !== undefined && !coversBasis(basisOf(livePlan), basis))
        return changeObjection(reason, ENDLESS_GRACE_MS);
      // If the planner has just made the same plan, and that fails the check too, replacing the plan would never end.
      if (isPlannedAgain && replayLatest(livePlan)?.kind === 'Lasting') return undefined;
      return changeObjection(reason, isCommitted && (isWindowClosed || !isFinal(obstacle)) ? GRACE_MS : 0);
    case 'Busy':
      if (!isPlannedAgain) return changeObjection(reason, GRACE_MS);
      // The planner has just checked the target itself, but Optimize's averages lag behind one that has become busy.
      return preflightSettings(livePlan).strategy === 'Optimize'
        ? changeObjection(reason, ENDLESS_GRACE_MS)
        : undefined;
    case 'Task': {
      // A node that is out of memory cannot wait for hours, unless nobody may be there to approve another plan.
      const isPressing =
        migrationsOffFullNodes(livePlan.plan).length > 0 && storedPlan.approvedUntil === undefined;
      return { cause: 'Task', reason, graceMs: isPressing ? HELD_GRACE_MS : ENDLESS_GRACE_MS };
    }
    case 'Unexplained': {
      const isDispensable =
        movesGuestOff(livePlan.plan, obstacle.heldOn) || whyItDoesNotHelp(review) !== undefined;
      const graceMs = isDispensable ? HELD_GRACE_MS : ENDLESS_GRACE_MS;
      return { cause: 'Unexplained', reason, advice: obstacle.advice, graceMs };
    }
  }
}

function replayLatest(livePlan: LivePlan) {
  return replayPlan(
    { migrations: livePlan.plan.migrations, basis: basisOf(livePlan), maySkip: false },
    livePlan,
  );
}

/** Does the plan still help? */
function whyItDoesNotHelp(review: Review): Objection | undefined {
  const { storedPlan, basis, livePlan } = review;
  const { plan, cluster, settings } = livePlan;
  const reason = 'the present load does not need it';
  if (isSamePlan(plan.migrations, storedPlan) || (basis.repairedGuests > 0 && plan.unmet.before > 0))
    return undefined;
  // A needless relief gets no grace period, because the recorded loads show that its nodes have stayed quiet.
  if (basis.relieves.length > 0)
    return basis.relieves.some((relief) => isReliefNeeded(relief, review))
      ? undefined
      : changeObjection(reason, 0);
  if (plan.result.kind === 'Balanced' && plan.migrations.length === 0)
    return changeObjection(reason, GRACE_MS);
  const index = indexCluster(accountMemory(cluster, settings), settings);
  return evensOutLoad(storedMigrationsOf(storedPlan), plan, index)
    ? undefined
    : changeObjection('it would no longer make the load more even', GRACE_MS);
}

function isReliefNeeded(relief: RelievedNode, { storedPlan, livePlan, recentLoads, now }: Review): boolean {
  const { node, resource, busyVmids = [] } = relief;
  const isStillThere = (vmid: number) => isOnNode(vmid, node, livePlan.cluster);
  // The load is expected to return, unless somebody has moved or deleted one of the guests that caused it.
  if (resource === 'cpu' && isBoundForWindow(storedPlan) && busyVmids.every(isStillThere)) return true;
  // The plan itself shows that its nodes were short at its time, even if no load has been recorded.
  if (now - Date.parse(storedPlan.time) < QUIET_MS) return true;
  const isShort = shortNodes(livePlan).some((each) => each.node === node && each.resource === resource);
  return isShort || !hasBeenQuiet(relief, livePlan, recentLoads);
}
