import { indexBy } from '../../lib/collections.ts';
import { withSpared } from '../model/attempt-settings.ts';
import {
  type BalanceSettings,
  type NodeAssessment,
  type Plan,
  type PlannedMigration,
  targetsOf,
} from '../model/plan.ts';
import { predictDuringRun } from '../prediction/predicted-cluster.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import type { NextStage, StageInput } from './stage.ts';

/**
 * Repeats Cslb's round on the predicted cluster, so that one approval, window or preview covers the job. In a round, a
 * node sends or receives one guest (docs/development/decisions/cslb.md#rounds).
 */
export function repeatRounds({ cluster, settings, shouldStop }: StageInput, next: NextStage): Plan {
  const first = settings.firstRound ?? next();
  if (settings.strategy !== 'Cslb' || !settings.repeatsRounds || first.migrations.length === 0) return first;
  const index = indexCluster(cluster, settings);
  for (let { migrations } = first; ; ) {
    const round = next({
      cluster: predictDuringRun(migrations, index),
      settings: settingsAfter({ ...first, migrations }, settings),
    });
    // A plan is checked by the limits of one strategy, and counts towards the daily limit as a whole or not at all.
    const canJoin =
      settings.maxJobMigrations !== undefined ||
      (first.relief === undefined && round.countsTowardsDailyLimit === first.countsTowardsDailyLimit);
    if (
      round.migrations.length === 0 ||
      migrations.length >= (settings.maxJobMigrations ?? settings.maxMigrations) ||
      !canJoin ||
      shouldStop()
    )
      return wholePlan(first, migrations, round);
    migrations = [...migrations, ...round.migrations.map(asLaterMigration)];
  }
}

/**
 * Returns the settings of the next round. It may plan a migration even if the plan is full, which shows whether work is
 * left. It does not ask Optimize for relief, because the predicted cluster has no load history.
 */
function settingsAfter(
  { migrations, countsTowardsDailyLimit }: Plan,
  { sharedRelief: _, ...settings }: BalanceSettings,
): BalanceSettings {
  const { maxMigrations, maxJobMigrations = maxMigrations, remainingDailyMigrations: remaining } = settings;
  return {
    ...withSpared(settings, [...targetsOf(migrations).keys()]),
    maxMigrations: Math.max(1, Math.min(maxMigrations, maxJobMigrations - migrations.length)),
    ...(remaining !== undefined &&
      countsTowardsDailyLimit && { remainingDailyMigrations: Math.max(0, remaining - migrations.length) }),
  };
}

/** Marks the figures of a later round as predictions. Its sentences begin with a node's name. */
function asLaterMigration(migration: PlannedMigration): PlannedMigration {
  const { purpose, reason } = migration;
  return {
    ...migration,
    ...(purpose && { purpose: `After the earlier migrations, ${purpose}` }),
    reason: `after the earlier migrations, ${reason}`,
  };
}

/** @param rest The round that would follow the migrations. Its loads are those that they lead to. */
function wholePlan(first: Plan, migrations: readonly PlannedMigration[], rest: Plan): Plan {
  const { postponed: _, ...findings } = first;
  const moved = targetsOf(migrations);
  const isLonger = migrations.length > first.migrations.length;
  const postponed = isLonger ? rest.postponed : (first.postponed ?? rest.postponed);
  const predicted = indexBy(rest.nodes, ({ name }) => name);
  return {
    ...findings,
    migrations,
    skipped: first.skipped.filter(({ vmid }) => !moved.has(vmid)),
    ...(isLonger && {
      predicted: rest.imbalance,
      nodes: first.nodes.map((node) => withOutcome(node, migrations, predicted.get(node.name))),
    }),
    ...(postponed && { postponed }),
    ...((rest.migrations.length > 0 || postponed) && { leavesWork: true }),
    ...(rest.migrations.length > 0 && { nextRound: rest.migrations }),
  };
}

function withOutcome(
  node: NodeAssessment,
  migrations: readonly PlannedMigration[],
  predicted: NodeAssessment | undefined,
): NodeAssessment {
  const own = migrations.find(({ source, target }) => source === node.name || target === node.name);
  if (own === undefined || predicted === undefined) return node;
  const { weight, cpuUsedShare, memoryUsedShare } = predicted;
  const role = own.source === node.name ? 'Source' : 'Target';
  return {
    ...node,
    role: node.role === 'Overloaded' ? node.role : role,
    planned: { weight, cpuUsedShare, memoryUsedShare },
  };
}
