import { partitionGuests } from '../constraints/movable-guests.ts';
import { describeMissingStats } from '../diagnostics/missing-stats.ts';
import { assessNodes, type NodeOutcome } from '../diagnostics/node-assessment.ts';
import { whyDrainImpossible } from '../diagnostics/node-problems.ts';
import { findPlacementProblems } from '../diagnostics/placement-problems.ts';
import { memoryDemandBytes } from '../load/load.ts';
import { findUnreportedPressure } from '../load/pressure.ts';
import type { Cluster, OnlineNode } from '../model/cluster.ts';
import { pursues, withoutGoal } from '../model/goals.ts';
import { compareNames } from '../model/order.ts';
import type {
  BalanceSettings,
  FullNode,
  Imbalance,
  Plan,
  PlannedMigration,
  Resource,
} from '../model/plan.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import { assessCpu, type CpuAssessment, whyCpuIsAccepted } from './cpu/cpu-assessment.ts';
import { strainedNodes } from './cpu/relief.ts';
import { describeExhaustion } from './explain/exhaustion.ts';
import { describeMigrations } from './explain/migration-reasons.ts';
import { overfillProblems } from './explain/overfilled-nodes.ts';
import { explainStayingGuests } from './explain/staying-guests.ts';
import type { Migration } from './order/migration-order.ts';
import { countStuckGuests, countUndrainedGuests } from './problem/must-leave.ts';
import { buildProblem, type Problem } from './problem/problem.ts';
import { formUnits } from './problem/unit.ts';
import { withoutBrokenPreferences } from './search/relaxed-problem.ts';
import { type Solution, solve } from './solution.ts';
import { type Assignment, currentAssignment } from './state/assignment.ts';
import { fullNodes } from './state/full-nodes.ts';
import { type Score, scoreOf } from './state/objective.ts';
import type { TimeCheck } from './state/search-context.ts';
import {
  ignoresSpreads,
  isWithinTolerance,
  searchedImbalance,
  spreadImbalance,
  utilizationOf,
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
  let cutShort = false;
  const isTimeUp: TimeCheck = (fraction) => {
    const isUp = shouldStop(fraction);
    cutShort ||= isUp;
    return isUp;
  };
  const timeoutTracker = { isTimeUp, wasUp: () => cutShort };
  const plan = planOnce(cluster, settings, timeoutTracker);
  const overfill = plan.problems.find(({ kind }) => kind === 'Overfill');
  if (overfill === undefined || !settings.placement.waitsForCapacity) return plan;
  const waiting = planOnce(cluster, settings, timeoutTracker, WAITS_FOR_CAPACITY);
  const reason = `waits, because it ${overfill.reason}`;
  return { ...waiting, problems: [...waiting.problems, { ...overfill, reason }] };
}

const WAITS_FOR_CAPACITY = 'other nodes would be above relieveAbove with its memory';

interface TimeoutTracker {
  readonly isTimeUp: TimeCheck;
  /** Whether `isTimeUp` has ever returned true. */
  readonly wasUp: () => boolean;
}

/** Makes one plan. If `whyNotDrained` is set, the guests of drained nodes are skipped with that reason. */
function planOnce(
  cluster: Cluster,
  settings: BalanceSettings,
  { isTimeUp, wasUp }: TimeoutTracker,
  whyNotDrained?: string,
): Plan {
  const index = indexCluster(cluster, settings);
  const partitioned = partitionGuests(index, whyNotDrained);
  const units = formUnits(partitioned.movable, index);
  const undecided = describeMissingStats(cluster, settings.exclusions);
  const cpu = assessCpu(cluster, settings);
  const unsettledLoad = pursues(settings, 'Balance') ? cluster.unsettledLoad : undefined;
  const searched = {
    ...(unsettledLoad === undefined ? settings : withoutGoal(settings, 'Balance')),
    ignoresCpuSpread: cpu?.isSteady === false,
  };
  const problemIn = (isStrictMode: boolean) => {
    const built = buildProblem(cluster, units, index, searched, isStrictMode);
    return pursues(settings, 'Preferences') ? built : withoutBrokenPreferences(built);
  };
  const strict = problemIn(true);
  let relaxed: Problem | undefined;
  const createProblem = (isStrictMode: boolean) => {
    if (isStrictMode || !strict.isStrict) return strict;
    relaxed ??= problemIn(false);
    return relaxed;
  };
  const solution: Solution =
    undecided === undefined
      ? solve({ createProblem, settings, cpu, isTimeUp })
      : { problem: strict, found: undefined };
  const { problem, found, relieved = [], slightGain } = solution;
  const stuck = countStuckGuests(cluster, problem.units, index, settings);
  const assessed = (assignment: Assignment) => assess(assignment, stuck, cpu);
  const now = assessed(currentAssignment(problem));
  const migrations = found?.migrations ?? [];
  const after = found === undefined ? now : assessed(found.reached);
  // `end` also includes the migrations that `maxMigrations` cut from the plan, because the next balancing run
  // may execute them.
  const end = found === undefined ? now : assessed(found.whole);
  const evensOut = migrations.length > 0 && relieved.length === 0 && isTooUneven(now, settings);
  const isCpuIgnored =
    !now.ignoresSpreads && !isWithinTolerance(now.imbalance) && isWithinTolerance(now.lasting);
  const contended = strainedNodes(now.assignment, cpu?.timeline.nodes ?? [], settings)
    .filter(({ resource }) => resource === 'cpu')
    .map(({ name }) => name);
  const staying =
    undecided !== undefined || isAcceptable(end)
      ? []
      : explainStayingGuests(cluster, end.assignment, settings);
  const skipped = [...partitioned.skipped, ...staying].sort((left, right) => left.vmid - right.vmid);
  const plan = {
    strategy: 'Optimize',
    imbalance: now.imbalance,
    nodes: assessNodes(cluster, settings, nodeOutcomes(after.assignment, migrations)),
    migrations: plannedMigrations(problem, migrations),
    predicted: after.imbalance,
    skipped,
    cutShort: wasUp(),
    problems: [
      ...findPlacementProblems(index),
      ...findUnreportedPressure(cluster, settings),
      ...overfillProblems(now.assignment, end.assignment),
    ],
    evensOut: !evensOut ? 'No' : found?.isWhole ? 'Wholly' : 'InPart',
    imbalanceIsNew:
      !cpu?.isLasting && !isWithinTolerance(now.lasting) && wasWellWithinTolerance(now.assignment, settings),
    ...(isCpuIgnored && cpu && { cpuSpread: whyCpuIsAccepted(cpu.timeline, settings) }),
    ...(contended.length > 0 && migrations.length === 0 && { unrelievedNodes: contended }),
    fullNodes: withContended(fullNodes(now.assignment), relieved),
    idleBelow: problem.evensOutLoad && now.ignoresSpreads ? settings.ignoreBelow : undefined,
    unmet: { before: now.score.unmet, after: after.score.unmet },
    ...(settings.placement.drainNodes.length > 0 && {
      undrained: countUndrainedGuests(cluster, index, settings),
    }),
  } as const;
  if (undecided !== undefined) return { ...plan, result: { kind: 'Undecided', reason: undecided } };
  if (migrations.length > 0) {
    const kind = isAcceptable(now) && relieved.length === 0 ? 'Balanced' : 'Imbalanced';
    return { ...plan, result: { kind } };
  }
  if (isAcceptable(now)) {
    if (unsettledLoad !== undefined && now.imbalance.value !== undefined) {
      return { ...plan, result: { kind: 'Undecided', reason: unsettledLoad } };
    }
    // Do not report the cluster as balanced if a drain is impossible. A user may take that as the signal to
    // power off the node.
    const reason = whyDrainImpossible(plan.problems);
    if (reason === undefined) return { ...plan, result: { kind: 'Balanced' } };
    return { ...plan, result: { kind: 'Exhausted', reason, isDrainImpossible: true } };
  }
  const reason =
    slightGain ??
    describeExhaustion({ ...plan, imbalance: now.lasting, ignoresSpreads: now.ignoresSpreads }, skipped);
  return { ...plan, result: { kind: 'Exhausted', reason } };
}

function withContended(full: readonly FullNode[], contended: readonly FullNode[]): readonly FullNode[] {
  const others = contended.filter(({ name }) => !full.some((node) => node.name === name));
  return [...full, ...others].sort((left, right) => compareNames(left.name, right.name));
}

/** An assignment of guests to nodes, together with its imbalance and its score. */
interface AssessedAssignment {
  readonly assignment: Assignment;
  readonly imbalance: Imbalance;
  /** The imbalance, leaving out CPU if the difference in CPU load between nodes is only transient. */
  readonly lasting: Imbalance;
  /** The score, including the guests that should leave their node but cannot move. */
  readonly score: Score;
  readonly ignoresSpreads: boolean;
}

/** Evaluates an assignment. `stuck` is the number of guests that should leave their node but cannot move. */
function assess(assignment: Assignment, stuck: number, cpu: CpuAssessment | undefined): AssessedAssignment {
  const score = scoreOf(assignment);
  return {
    assignment,
    imbalance: spreadImbalance(assignment),
    lasting: cpu?.isLasting ? spreadImbalance(assignment) : searchedImbalance(assignment),
    score: { ...score, unmet: score.unmet + stuck },
    ignoresSpreads: ignoresSpreads(assignment),
  };
}

function isAcceptable({ lasting, score, ignoresSpreads }: AssessedAssignment): boolean {
  return (ignoresSpreads || isWithinTolerance(lasting)) && score.unmet === 0 && score.overfull === 0;
}

/** Whether the load imbalance alone justifies a plan, regardless of rules, drains and full nodes. */
function isTooUneven({ lasting, ignoresSpreads }: AssessedAssignment, settings: BalanceSettings): boolean {
  const tolerance = settings.continues ? settings.targetSpread : settings.tolerance;
  return !ignoresSpreads && !isWithinTolerance({ ...lasting, tolerance });
}

function plannedMigrations(problem: Problem, migrations: readonly Migration[]): readonly PlannedMigration[] {
  const reasons = describeMigrations(problem, migrations);
  return migrations.flatMap(({ unit, source, target }, position) => {
    const [moved, from, to] = [problem.units[unit], problem.nodes[source], problem.nodes[target]];
    if (moved === undefined || from === undefined || to === undefined) return [];
    const { guest, companions } = moved;
    return [
      {
        vmid: guest.vmid,
        type: guest.type,
        name: guest.name,
        source: from.name,
        target: to.name,
        memoryBytes: memoryDemandBytes(guest),
        companions: companions.map((each) => ({
          vmid: each.vmid,
          type: each.type,
          name: each.name,
          memoryBytes: memoryDemandBytes(each),
        })),
        ...(reasons[position] ?? { reason: '' }),
      },
    ];
  });
}

/** Returns each node's role and predicted load. `reached` is the assignment after the migrations. */
function nodeOutcomes(
  reached: Assignment,
  migrations: readonly Migration[],
): ReadonlyMap<string, NodeOutcome> {
  const { nodes, resources } = reached.problem;
  const sources = new Set(migrations.map(({ source }) => source));
  const targets = new Set(migrations.map(({ target }) => target));
  const outcomeOf = ({ stats }: OnlineNode, node: number): NodeOutcome => {
    const isOverloaded = stats.memoryUsedBytes >= stats.memoryTotalBytes || stats.cpuUsedShare >= 1;
    const role = sources.has(node) ? 'Source' : targets.has(node) ? 'Target' : 'Neutral';
    const part = { role: isOverloaded ? 'Overloaded' : role, weight: undefined } as const;
    if (role === 'Neutral') return part;
    const fractions = utilizationOf(reached, node);
    const fractionOf = (resource: Resource) =>
      fractions[resources.findIndex(({ name }) => name === resource)];
    return {
      ...part,
      planned: { cpuUsedShare: fractionOf('cpu'), memoryUsedShare: fractionOf('memory'), weight: undefined },
    };
  };
  return new Map(nodes.map((node, position) => [node.name, outcomeOf(node, position)]));
}
