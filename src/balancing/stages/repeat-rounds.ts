import { indexBy } from '../../lib/collections.ts';
import { capitalize } from '../../lib/text/sentence.ts';
import { LONG_COPY_SECONDS } from '../constraints/copy-time.ts';
import { estimateCopies } from '../cslb/copy-cost.ts';
import { isShortOf } from '../cslb/real-use.ts';
import { type DemandEstimate, estimateDemand } from '../load/saturation.ts';
import { withSpared } from '../model/attempt-settings.ts';
import { type Cluster, onlineNodes } from '../model/cluster.ts';
import {
  type BalanceSettings,
  type NodeAssessment,
  type Plan,
  type PlannedMigration,
  targetsOf,
} from '../model/plan.ts';
import { migrationsOffFullNodes, overloadedNodes } from '../model/urgency.ts';
import { predictDuringRun } from '../prediction/predicted-cluster.ts';
import { withPrediction } from '../prediction/predicted-loads.ts';
import { predictScores } from '../prediction/predicted-scores.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import type { NextStage, StageInput } from './stage.ts';

/**
 * Repeats Cslb's round on the predicted cluster, so that one approval, window or preview covers the job. In a round, a
 * node sends or receives one guest (docs/development/decisions/cslb.md#rounds).
 */
export function repeatRounds(input: StageInput, next: NextStage): Plan {
  const { cluster, settings } = input;
  const firstRound = settings.firstRound ?? next();
  if (settings.strategy !== 'Cslb' || !settings.repeatsRounds || firstRound.migrations.length === 0)
    return firstRound;
  const index = indexCluster(cluster, settings);
  const planByUse: RoundPlanner = (moves, roundSettings) =>
    asLaterRound(next({ cluster: predictDuringRun(moves, index), settings: roundSettings }), LATER_STEP);
  const overloads = overloadedNodes(firstRound);
  const estimate = estimateDemand(cluster, settings, overloads);
  if (estimate === undefined) return joinRounds(firstRound, input, planByUse);
  // By measured use, a relieved node looks too empty. So only the nodes that need relief now send guests, and any
  // balancing waits for a plan that has measured the true loads.
  const sources = [...overloads, ...firstRound.fullNodes.map(({ name }) => name)];
  const demandIndex = indexCluster(estimate.cluster, settings);
  const joinedPlan = joinRounds(firstRound, input, (moves, roundSettings) => {
    const roundByUse = planByUse(moves, withOnlyGuestsOf(sources, cluster, roundSettings));
    // A lack of memory is measured, and kills guests, so its relief comes first.
    if (migrationsOffFullNodes(roundByUse).length > 0) return roundByUse;
    const prediction = { ...estimate, cluster: predictDuringRun(moves, demandIndex) };
    const round = planByDemand(prediction, roundSettings, next) ?? roundByUse;
    const restsOnEstimate = roundByUse.migrations.length === 0;
    return { ...round, migrations: round.migrations.map((each) => ({ ...each, restsOnEstimate })) };
  });
  return withPrediction(joinedPlan, predictScores(joinedPlan.migrations, input));
}

function withOnlyGuestsOf(
  nodes: readonly string[],
  { guests }: Cluster,
  settings: BalanceSettings,
): BalanceSettings {
  return withSpared(
    settings,
    guests.filter(({ node }) => !nodes.includes(node)).map(({ vmid }) => vmid),
  );
}

/** Plans the round that follows some migrations. */
type RoundPlanner = (moves: readonly PlannedMigration[], settings: BalanceSettings) => Plan;

/** Appends rounds to the first one, until a round is empty or may not join, the plan is full, or the time is up. */
function joinRounds(firstRound: Plan, { settings, shouldStop }: StageInput, planRound: RoundPlanner): Plan {
  for (let { migrations } = firstRound; ;) {
    const round = planRound(migrations, settingsAfter({ ...firstRound, migrations }, settings));
    // A plan is checked by the limits of one strategy, and counts towards the daily limit as a whole or not at all.
    const canJoin =
      settings.maxJobMigrations !== undefined ||
      (firstRound.relief === undefined &&
        round.countsTowardsDailyLimit === firstRound.countsTowardsDailyLimit);
    if (
      round.migrations.length === 0 ||
      migrations.length >= (settings.maxJobMigrations ?? settings.maxMigrations) ||
      !canJoin ||
      shouldStop()
    )
      return wholePlan(firstRound, migrations, round);
    migrations = [...migrations, ...round.migrations];
  }
}

/**
 * Plans a round for the saturated nodes that are still short of CPU by the estimate, if it has a migration. The estimate
 * is too rough to justify a long disk copy, or a move off any other node.
 */
function planByDemand(
  { cluster, nodes }: DemandEstimate,
  settings: BalanceSettings,
  next: NextStage,
): Plan | undefined {
  const shortNodes = onlineNodes(cluster)
    .filter((node) => nodes.includes(node.name) && isShortOf('cpu', node))
    .map(({ name }) => name);
  if (shortNodes.length === 0) return undefined;
  const round = next({ cluster, settings: withOnlyGuestsOf(shortNodes, cluster, settings) });
  const isJustified = round.migrations.length > 0 && !hasLongCopy(round, indexCluster(cluster, settings));
  return isJustified ? asLaterRound(round, BY_ESTIMATE) : undefined;
}

function hasLongCopy({ migrations }: Plan, index: ClusterIndex): boolean {
  const copySeconds = estimateCopies(index);
  return migrations.some(({ vmid, target }) => {
    const [guest, node] = [index.guest(vmid), index.node(target)];
    return guest && node?.availability === 'Online' && copySeconds(guest, node) > LONG_COPY_SECONDS;
  });
}

/**
 * Returns the settings of the next round. It may plan a migration even if the plan is full, which shows whether work is
 * left. It does not ask Optimize for relief, because the predicted cluster has no load history.
 */
function settingsAfter(
  { migrations, countsTowardsDailyLimit }: Plan,
  { sharedRelief: _, ...settings }: BalanceSettings,
): BalanceSettings {
  const { maxMigrations, maxJobMigrations = maxMigrations, remainingDailyMigrations: allowance } = settings;
  return {
    ...withSpared(settings, [...targetsOf(migrations).keys()]),
    maxMigrations: Math.max(1, Math.min(maxMigrations, maxJobMigrations - migrations.length)),
    ...(allowance !== undefined &&
      countsTowardsDailyLimit && { remainingDailyMigrations: Math.max(0, allowance - migrations.length) }),
  };
}

const LATER_STEP = 'at this step,';
const BY_ESTIMATE = `${LATER_STEP} it is likely that`;

/** Marks the figures of a later round as predictions. Its texts begin with a node's name, so their case stays. */
function asLaterRound(round: Plan, premise: string): Plan {
  const migrations = round.migrations.map((migration) => ({
    ...migration,
    ...(migration.purpose && { purpose: `${capitalize(premise)} ${migration.purpose}` }),
    reason: `${premise} ${migration.reason}`,
  }));
  return { ...round, migrations };
}

/** @param nextRound The round that would follow the migrations. Its loads are those that they lead to. */
function wholePlan(firstRound: Plan, migrations: readonly PlannedMigration[], nextRound: Plan): Plan {
  const { postponed: _, ...findings } = firstRound;
  const targets = targetsOf(migrations);
  const isLonger = migrations.length > firstRound.migrations.length;
  const postponed = isLonger ? nextRound.postponed : (firstRound.postponed ?? nextRound.postponed);
  const predictedNodes = indexBy(nextRound.nodes, ({ name }) => name);
  return {
    ...findings,
    migrations,
    skipped: firstRound.skipped.filter(({ vmid }) => !targets.has(vmid)),
    ...(isLonger && {
      predicted: nextRound.imbalance,
      nodes: firstRound.nodes.map((node) => withOutcome(node, migrations, predictedNodes.get(node.name))),
    }),
    ...(postponed && { postponed }),
    ...((nextRound.migrations.length > 0 || postponed) && { leavesWork: true }),
    ...(nextRound.migrations.length > 0 && { nextRound: nextRound.migrations }),
  };
}

function withOutcome(
  node: NodeAssessment,
  migrations: readonly PlannedMigration[],
  prediction: NodeAssessment | undefined,
): NodeAssessment {
  const migration = migrations.find(({ source, target }) => source === node.name || target === node.name);
  if (migration === undefined || prediction === undefined) return node;
  const { weight, cpuUsedShare, memoryUsedShare } = prediction;
  const role = migration.source === node.name ? 'Source' : 'Target';
  return {
    ...node,
    role: node.role === 'Overloaded' ? node.role : role,
    planned: { weight, cpuUsedShare, memoryUsedShare },
  };
}
