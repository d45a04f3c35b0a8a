import { type StepObstacle, unreadNodeAdvice } from '../../balancing/constraints/recheck.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { coversBasis, type PlanBasis, relievesNode } from '../../balancing/model/plan-basis.ts';
import { nodesOutOfMemory } from '../../balancing/model/urgency.ts';
import { predictDuringRun } from '../../balancing/prediction/predicted-cluster.ts';
import { isInterdependent, obstaclesAtEnd } from '../../balancing/review/end-of-plan.ts';
import { basisOf, preflightSettings } from '../../balancing/review/preflight-settings.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { minBy } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { describeMovedGuest } from '../../migrations/record/companions.ts';
import { checkStep } from '../../migrations/run/preflight.ts';
import { halfwayLimits } from './halfway-guests.ts';

interface WaitingPlan {
  readonly migrations: readonly PlannedMigration[];
  readonly basis: PlanBasis;
  /** Whether the plan runs even if a migration has to be skipped. */
  readonly maySkip: boolean;
  /** Whether a node that is offline or in maintenance only holds the plan up, as an unreadable one does. */
  readonly awaitsNodes?: boolean;
  readonly isWindowClosed?: boolean;
}

/** The obstacle with the lowest number decides. A task comes before a busy target, because a backup also raises the load. */
const PRECEDENCE: Readonly<Record<StepObstacle['kind'], number>> = {
  Lasting: 0,
  Task: 1,
  Unexplained: 2,
  Busy: 3,
};

/**
 * Takes a plan through the preflight check step by step, and then checks the limits at its end. Returns the obstacle
 * that decides, or undefined if the plan can run now.
 */
export function replayPlan(plan: WaitingPlan, livePlan: LivePlan): StepObstacle | undefined {
  const { migrations, basis, maySkip } = plan;
  const settings = preflightSettings(livePlan, basis);
  const run = { settings, halfwayLimits: halfwayLimits(livePlan, migrations, basis) };
  const lacksMemory = nodesOutOfMemory(livePlan.plan).some((node) => relievesNode(basis, node));
  const startIndex = indexCluster(livePlan.clusterWithCooldowns, settings);
  const startedMoves: PlannedMigration[] = [];
  const steps = migrations.map((migration) => {
    const obstacle = findStepObstacle(
      { migration, run, cluster: predictDuringRun(startedMoves, startIndex) },
      plan,
    );
    // The run waits for a lock or a burst to end, unless it relieves a node that is out of memory.
    const cannotWait = obstacle !== undefined && (obstacle.kind === 'Lasting' || lacksMemory);
    const isSkipped = maySkip && cannotWait && !isInterdependent(migration, migrations);
    if (!isSkipped) startedMoves.push(migration);
    return { migration, obstacle, isSkipped };
  });
  const keptSteps = steps.filter(({ isSkipped }) => !isSkipped);
  const viableMoves = steps
    .filter(({ obstacle }) => obstacle?.kind !== 'Lasting')
    .map(({ migration }) => migration);
  const index = indexCluster(accountMemory(livePlan.cluster, settings), settings);
  const latestBasis = basisOf(livePlan);
  const hasAlternative =
    coversBasis(latestBasis, basis) &&
    (livePlan.plan.migrations.length < migrations.length ||
      obstaclesAtEnd(livePlan.plan.migrations, latestBasis, index, false).length === 0);
  // The obstacles of skipped migrations count only if no migration would remain.
  const obstacles = [
    ...(keptSteps.length > 0 ? keptSteps : steps).flatMap(({ obstacle }) => obstacle ?? []),
    ...obstaclesAtEnd(viableMoves, basis, index, !hasAlternative),
  ];
  return minBy(obstacles, ({ kind }) => PRECEDENCE[kind]);
}

/** Names the guest of an obstacle. While one of its nodes cannot be read, or is awaited, the obstacle is not known to last. */
function findStepObstacle(
  step: Parameters<typeof checkStep>[0],
  { awaitsNodes, isWindowClosed }: WaitingPlan,
): StepObstacle | undefined {
  const obstacle = checkStep(step, isWindowClosed ? 'InLaterWindow' : 'Now');
  if (obstacle === undefined) return undefined;
  const { source, target } = step.migration;
  const reason = `${describeMovedGuest(step.migration)}: ${obstacle.reason}`;
  const absentNode = step.cluster.nodes.find(
    ({ name, availability }) =>
      (availability === 'Unknown' || (awaitsNodes && availability !== 'Online')) &&
      [source, target].includes(name),
  );
  return absentNode
    ? { kind: 'Unexplained', reason, heldOn: source, advice: unreadNodeAdvice(absentNode.name) }
    : { ...obstacle, reason };
}
