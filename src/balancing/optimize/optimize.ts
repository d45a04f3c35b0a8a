import { partitionGuests } from '../constraints/movable-guests.ts';
import { saturatedNodes } from '../constraints/saturated-nodes.ts';
import { describeMissingStats } from '../diagnostics/missing-stats.ts';
import { assessNodes, type NodeOutcome } from '../diagnostics/node-assessment.ts';
import { whyDrainImpossible } from '../diagnostics/node-problems.ts';
import { findPlacementProblems } from '../diagnostics/placement-problems.ts';
import { findUnreportedPressure } from '../load/pressure.ts';
import { isAboutPermission } from '../model/block.ts';
import type { Cluster, Guest, OnlineNode } from '../model/cluster.ts';
import { onlyRepairs, pursues, withoutGoal } from '../model/goals.ts';
import { compareNames } from '../model/order.ts';
import type { BalanceSettings, FullNode, Plan, SkippedGuest } from '../model/plan.ts';
import type { LoadFindings } from '../model/plan-findings.ts';
import { FULL_CAPACITY } from '../model/thresholds.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { assessCpu, type CpuAssessment, whyCpuIsAccepted } from './cpu/cpu-assessment.ts';
import { strainedNodes } from './cpu/relief.ts';
import { findUnevenCpu, repeatsSearch } from './cpu/uneven-cpu.ts';
import { findDominantGuests } from './explain/dominant-guest.ts';
import { describeExhaustion } from './explain/exhaustion.ts';
import { describeMigrations } from './explain/migration-reasons.ts';
import { estimateMissingMemory } from './explain/missing-memory.ts';
import { overfillProblems } from './explain/overfilled-nodes.ts';
import { explainStayingGuests } from './explain/staying-guests.ts';
import { involvedGuests, needsOtherGuests } from './involved-guests.ts';
import type { Migration } from './order/migration-order.ts';
import { countStuckGuests, countUndrainedGuests } from './problem/must-leave.ts';
import { buildProblem, type Problem } from './problem/problem.ts';
import { balancingThreshold, EPSILON } from './problem/spread-goals.ts';
import { formUnits, unitGuests } from './problem/unit.ts';
import { withoutBrokenPreferences } from './search/relaxed-problem.ts';
import { type Solution, solve } from './solution.ts';
import { type Assignment, currentAssignment } from './state/assignment.ts';
import type { AnnealingEffort, TimeCheck } from './state/deadlines.ts';
import { fullResources, overfullOf } from './state/full-nodes.ts';
import {
  ignoresSpreads,
  isWithinTolerance,
  plannedSharesOf,
  predictedImbalance,
  searchedImbalance,
  spreadImbalance,
  wasWellWithinTolerance,
} from './state/spread.ts';

/**
 * Plans the cheapest migrations that fix rule violations, drain nodes, relieve full nodes and bring the
 * imbalance of each weighted resource within the tolerance. Unless planning times out, the plan is
 * deterministic and independent of the order of the input lists.
 *
 * @param shouldStop Polled during the search. Once it returns true, the best plan so far is returned.
 */
export function planOptimize(
  cluster: Cluster,
  settings: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): Plan {
  let cutShort = settings.skipsSearch === true;
  const isTimeUp: TimeCheck = (fraction) => {
    const isUp = shouldStop(fraction);
    cutShort ||= isUp;
    return isUp;
  };
  const timeoutTracker = { isTimeUp, wasUp: () => cutShort, effort: { changes: 0 } };
  const index = indexCluster(cluster, settings);
  const plan = planInStages(index, timeoutTracker);
  const overfill = plan.problems.find(({ kind }) => kind === 'Overfill');
  if (overfill === undefined || !settings.placement.waitsForCapacity) return plan;
  const waiting = planInStages(index, timeoutTracker, describeWait(plan));
  const reason = `waits, because it ${overfill.reason}`;
  return { ...waiting, problems: [...waiting.problems, { ...overfill, reason }] };
}

/** Says why a guest of a drained node stays. One of several guests may well fit, so it is not blamed alone. */
function describeWait({ undrained }: Plan): string {
  const whose = undrained === 1 ? 'its memory' : 'the memory of all guests that have to leave';
  return `other nodes would be too full with ${whose} (see relieveAbove)`;
}

interface TimeoutTracker {
  readonly isTimeUp: TimeCheck;
  /** Whether `isTimeUp` has ever returned true, in this search or in the one that is not repeated. */
  readonly wasUp: () => boolean;
  readonly effort: AnnealingEffort;
}

/** Makes one plan. If `whyNotDrained` is set, the guests of drained nodes are skipped with that reason. */
function planInStages(index: ClusterIndex, tracker: TimeoutTracker, whyNotDrained?: string): Plan {
  const involved = involvedGuests(index);
  const first = involved && searchAmong(involved, index, tracker, { whyNotDrained, isFirstAttempt: true });
  const suffices =
    first !== undefined &&
    !needsOtherGuests(first.solution.found?.whole ?? currentAssignment(first.solution.problem));
  const outcome = suffices
    ? first
    : searchAmong(index.cluster.guests, index, tracker, { whyNotDrained, isFirstAttempt: false });
  return describePlan(index, outcome, tracker);
}

/** The result of a search, with the facts that it rests on. */
interface SearchOutcome {
  readonly solution: Solution;
  /** The guests that were considered, but may not move. */
  readonly blocked: readonly SkippedGuest[];
  /** Why the cluster cannot be evaluated, if it cannot. */
  readonly undecided: string | undefined;
  readonly cpu: CpuAssessment | undefined;
  /** Whether the search was left out, because a recent one has found nothing for the same loads. */
  readonly isRepeated: boolean;
  /** Why the load is not balanced yet, if the plan has that goal. */
  readonly unsettledLoad: string | undefined;
}

/** Searches for migrations of these guests. All others stay where they are. */
function searchAmong(
  guests: readonly Guest[],
  index: ClusterIndex,
  { isTimeUp, effort }: TimeoutTracker,
  {
    whyNotDrained,
    isFirstAttempt,
  }: { readonly whyNotDrained: string | undefined; readonly isFirstAttempt: boolean },
): SearchOutcome {
  const { cluster, settings } = index;
  const { movable, skipped: blocked } = partitionGuests(index, whyNotDrained, guests);
  const spared = new Set(settings.sparedVmids);
  const units = formUnits(movable, index).filter(
    (unit) => !unitGuests(unit).some(({ vmid }) => spared.has(vmid)),
  );
  const undecided = describeMissingStats(cluster, settings.exclusions);
  const cpu = assessCpu(cluster, settings);
  const unsettledLoad = pursues(settings, 'Balance') ? cluster.unsettledLoad : undefined;
  const searched = {
    ...(unsettledLoad === undefined ? settings : withoutGoal(settings, 'Balance')),
    ignoresCpuSpread: cpu?.isSteady === false,
    saturations: saturatedNodes(index),
  };
  const problemIn = (isStrictMode: boolean) => {
    const built = {
      ...buildProblem(cluster, units, index, searched, isStrictMode),
      isFirstAttempt,
      annealsBriefly: onlyRepairs(settings),
    };
    return pursues(settings, 'Preferences') ? built : withoutBrokenPreferences(built);
  };
  const strict = problemIn(true);
  let relaxed: Problem | undefined;
  const createProblem = (isStrictMode: boolean) => {
    if (isStrictMode || !strict.isStrict) return strict;
    relaxed ??= problemIn(false);
    return relaxed;
  };
  const present = currentAssignment(strict);
  const isRepeated = settings.skipsSearch === true || repeatsSearch(present, settings, cpu);
  const hasBusyGuest = cpu !== undefined && findDominantGuests(cluster, present)[0]?.resource === 'cpu';
  const solution: Solution =
    undecided === undefined && !isRepeated
      ? solve({ createProblem, settings, cpu, hasBusyGuest, isTimeUp, effort })
      : { problem: strict, found: undefined };
  return { solution, blocked, undecided, cpu, isRepeated, unsettledLoad };
}

function describePlan(index: ClusterIndex, outcome: SearchOutcome, { wasUp }: TimeoutTracker): Plan {
  const { cluster, settings } = index;
  const { solution, blocked, undecided, cpu } = outcome;
  const { problem, found, relieved = [] } = solution;
  const stuck = countStuckGuests(problem.units, index);
  const assessed = (assignment: Assignment) => assess(assignment, stuck, cpu);
  const now = assessed(currentAssignment(problem));
  const migrations = found?.migrations ?? [];
  const after = found === undefined ? now : assessed(found.reached);
  // `end` also includes the migrations that `maxMigrations` cut from the plan, because the next balancing run
  // may execute them.
  const end = found === undefined ? now : assessed(found.whole);
  const isCpuIgnored =
    !now.ignoresSpreads && !isWithinTolerance(now.imbalance) && isWithinTolerance(now.lasting);
  const strained = strainedNodes(now.assignment, cpu?.timeline.nodes ?? [], settings).map(
    ({ name, resource }) => ({ name, resource }),
  );
  const staying =
    undecided !== undefined || end.isAcceptable ? [] : explainStayingGuests(index, end.assignment);
  const skipped = [...blocked, ...staying].sort((left, right) => left.vmid - right.vmid);
  const cpuSpread = isCpuIgnored && cpu ? whyCpuIsAccepted(cpu.timeline, settings) : undefined;
  const plan: UnjudgedPlan = {
    strategy: 'Optimize',
    imbalance: now.imbalance,
    nodes: assessNodes(cluster, settings, nodeOutcomes(after.assignment, migrations)),
    migrations: describeMigrations(problem, migrations, index.placementRules),
    predicted: predictedImbalance(after.assignment),
    skipped,
    cutShort: wasUp(),
    problems: [
      ...findPlacementProblems(index),
      ...findUnreportedPressure(cluster, settings),
      ...overfillProblems(now.assignment, end.assignment),
    ],
    ...describeEvening(solution, now, settings),
    imbalanceIsNew:
      !cpu?.isLasting && !isWithinTolerance(now.lasting) && wasWellWithinTolerance(now.assignment, settings),
    ...(cpuSpread && { cpuSpread }),
    ...(strained.length > 0 && migrations.length === 0 && { unrelievedNodes: strained }),
    fullNodes: fullOrRelieved(now.assignment, relieved),
    idleBelow: problem.evensOutLoad && now.ignoresSpreads ? settings.ignoreBelow : undefined,
    unmet: { before: now.unmet, after: after.unmet },
    ...(settings.placement.drainNodes.length > 0 && { undrained: countUndrainedGuests(index) }),
  };
  if (undecided !== undefined) return { ...plan, result: { kind: 'Undecided', reason: undecided } };
  if (migrations.length === 0)
    return now.isAcceptable
      ? judgeAcceptable(plan, now, outcome, index)
      : judgeUnimproved(plan, now, outcome, index);
  const kind = now.isAcceptable && relieved.length === 0 ? 'Balanced' : 'Imbalanced';
  const dominantGuests = end.isAcceptable ? [] : findDominantGuests(cluster, now.assignment);
  return { ...plan, ...(dominantGuests.length > 0 && { dominantGuests }), result: { kind } };
}

type UnjudgedPlan = Omit<Plan, 'result'>;
type AssessedAssignment = ReturnType<typeof assess>;

/** Says whether the load alone justifies the migrations, regardless of rules, drains and full nodes. */
function describeEvening(
  { found, relieved = [] }: Solution,
  now: AssessedAssignment,
  settings: BalanceSettings,
): Pick<Plan, 'evensOut' | 'evenedResources'> {
  if (!found?.migrations.length || relieved.length > 0 || now.ignoresSpreads) return { evensOut: 'No' };
  const evenedResources = now.lasting.resources
    .filter(({ name, spread }) => spread > balancingThreshold(settings, name) + EPSILON)
    .map(({ name }) => name);
  if (evenedResources.length === 0) return { evensOut: 'No' };
  return { evensOut: found.isWhole ? 'Wholly' : 'InPart', evenedResources };
}

/** Adds the result to an empty plan for a cluster that needs no migration. */
function judgeAcceptable(
  plan: UnjudgedPlan,
  now: AssessedAssignment,
  { blocked, unsettledLoad }: SearchOutcome,
  index: ClusterIndex,
): Plan {
  if (unsettledLoad !== undefined && now.imbalance.value !== undefined) {
    return { ...plan, result: { kind: 'Undecided', reason: unsettledLoad, awaitsLoadHistory: true } };
  }
  // Do not report the cluster as balanced if a drain is impossible. A user may take that as the signal to
  // power off the node.
  const reason = whyDrainImpossible(plan.problems);
  if (reason !== undefined)
    return { ...plan, result: { kind: 'Exhausted', reason, isDrainImpossible: true } };
  const lasts = plan.cpuSpread === 'Harmless' || plan.cpuSpread === 'NotWorthwhile';
  return { ...plan, ...(lasts && loadFindings(index, now, blocked)), result: { kind: 'Balanced' } };
}

/** Adds the result to an empty plan for a cluster that the search could not improve. */
function judgeUnimproved(
  plan: UnjudgedPlan,
  now: AssessedAssignment,
  { solution: { slightGain }, blocked, cpu, isRepeated }: SearchOutcome,
  index: ClusterIndex,
): Plan {
  const explained = { ...plan, ...loadFindings(index, now, blocked) };
  // A timeout does not matter here: whether a node is short of CPU does not depend on the search.
  const isPlacementMet = now.unmet === 0 && whyDrainImpossible(plan.problems) === undefined;
  const unevenCpu = isPlacementMet ? findUnevenCpu(now.assignment, index.settings, cpu) : undefined;
  if (unevenCpu !== undefined) {
    return {
      ...explained,
      cpuSpread: unevenCpu.isHarmless ? 'Harmless' : 'NotWorthwhile',
      cpuSearch: isRepeated ? 'Reused' : 'Fruitless',
      result: { kind: 'Balanced' },
    };
  }
  // `minimumGain` applies only to balance, so it does not explain a full node or a broken rule.
  if (slightGain !== undefined && plan.fullNodes.length + now.unmet === 0)
    return { ...explained, result: { kind: 'Exhausted', reason: slightGain, gainsTooLittle: true } };
  const situation = { ...plan, imbalance: now.lasting, ignoresSpreads: now.ignoresSpreads };
  return { ...explained, result: { kind: 'Exhausted', reason: describeExhaustion(situation) } };
}

function loadFindings(
  { cluster, settings }: ClusterIndex,
  now: AssessedAssignment,
  blocked: readonly SkippedGuest[],
): LoadFindings {
  const hasBoundGuests = blocked.some(({ block }) => isAboutPermission(block));
  const dominantGuests = now.ignoresSpreads
    ? []
    : findDominantGuests(cluster, now.assignment, hasBoundGuests);
  // Only the search that has the CPU history looks for exchanges.
  const mayExchange = cluster.cpuHistory !== undefined && settings.maxMigrations > 1;
  const memoryEstimates = pursues(settings, 'Relief')
    ? estimateMissingMemory(now.assignment, mayExchange)
    : [];
  return {
    ...(dominantGuests.length > 0 && { dominantGuests }),
    ...(memoryEstimates.length > 0 && { memoryEstimates }),
  };
}

function fullOrRelieved(now: Assignment, relieved: readonly FullNode[]): readonly FullNode[] {
  const full = now.problem.nodes.flatMap((_, node) => fullResources(now, node));
  const others = relieved.filter(({ name }) => !full.some((node) => node.name === name));
  return [...full, ...others].sort((left, right) => compareNames(left.name, right.name));
}

/** Evaluates an assignment. `stuck` is the number of guests that should leave their node but cannot move. */
function assess(assignment: Assignment, stuck: number, cpu: CpuAssessment | undefined) {
  const imbalance = spreadImbalance(assignment);
  const lasting = cpu?.isLasting ? imbalance : searchedImbalance(assignment);
  const unmet = assignment.unmet + stuck;
  const isEven = ignoresSpreads(assignment) || isWithinTolerance(lasting);
  return {
    assignment,
    imbalance,
    /** The imbalance, leaving out CPU if the difference in CPU load between nodes is only transient. */
    lasting,
    unmet,
    ignoresSpreads: ignoresSpreads(assignment),
    isAcceptable: isEven && unmet === 0 && overfullOf(assignment) === 0,
  };
}

/** Returns each node's role and predicted load, without what HA adds later. `reached` is the assignment after the migrations. */
function nodeOutcomes(
  reached: Assignment,
  migrations: readonly Migration[],
): ReadonlyMap<string, NodeOutcome> {
  const sources = new Set(migrations.map(({ source }) => source));
  const targets = new Set(migrations.map(({ target }) => target));
  const used = reached.used.map((amount, slot) => amount - (reached.problem.expected[slot] ?? 0));
  const outcomeOf = ({ stats }: OnlineNode, node: number): NodeOutcome => {
    const isOverloaded =
      stats.memoryUsedBytes >= FULL_CAPACITY * stats.memoryTotalBytes || stats.cpuUsedShare >= FULL_CAPACITY;
    const role = sources.has(node) ? 'Source' : targets.has(node) ? 'Target' : 'Neutral';
    const part = { role: isOverloaded ? 'Overloaded' : role, weight: undefined } as const;
    if (role === 'Neutral') return part;
    return { ...part, planned: { ...plannedSharesOf({ ...reached, used }, node), weight: undefined } };
  };
  return new Map(reached.problem.nodes.map((node, position) => [node.name, outcomeOf(node, position)]));
}
