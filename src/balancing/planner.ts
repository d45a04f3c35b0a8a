import { saturatedNodes } from './constraints/saturated-nodes.ts';
import { planCslb } from './cslb/cslb.ts';
import { withUrgentMemory } from './load/average-load.ts';
import { accountMemory } from './load/memory-account.ts';
import { withRunningMigrations } from './load/running-migrations.ts';
import type { Cluster } from './model/cluster.ts';
import { onlyRepairs } from './model/goals.ts';
import { compareNames, sortCluster } from './model/order.ts';
import type { BalanceSettings, Plan } from './model/plan.ts';
import { planOptimize } from './optimize/optimize.ts';
import type { TimeCheck } from './optimize/state/deadlines.ts';
import { colocateControlPlanesLast } from './stages/colocate-control-planes.ts';
import { confirmMissingMemory } from './stages/confirm-memory.ts';
import { keepDailyLimit } from './stages/daily-limit.ts';
import { checkFailover, keepFailoverCapacity } from './stages/keep-capacity.ts';
import { keepTies, takeGuestsHome } from './stages/keep-ties.ts';
import { useLastResort } from './stages/last-resort.ts';
import { repeatRounds } from './stages/repeat-rounds.ts';
import { shareRelief } from './stages/shared-relief.ts';
import { spareContainers } from './stages/spare-containers.ts';
import type { NextStage, StageInput } from './stages/stage.ts';

/**
 * The stages around a strategy, the outermost first. Each may change the input, plan again, or amend the plan. A stage
 * that plans again repeats all stages inside it, so an outer stage's fallback is used later than an inner one's.
 */
const STAGES: readonly ((input: StageInput, next: NextStage) => Plan)[] = [
  // Names the nodes that one guest keeps saturated. It is outermost, so that it runs once, for the final plan.
  nameSaturations,
  // Checks each estimate of missing memory with a trial plan. It is outside all stages that decide, so that the trial
  // obeys them as a real plan would.
  confirmMissingMemory,
  // Runs the failover check. It is outside the stages that plan several times, so that this costly check runs once.
  checkFailover,
  // Repeats Cslb's round for a plan that waits, and for a forecast. It is outside all stages that choose or limit
  // migrations, so that each round is the plan that an automatic policy would make next.
  repeatRounds,
  // Shortens a plan that would cost failover capacity. It is outside the stages that choose a round's migrations, so that
  // it judges their final choice.
  keepFailoverCapacity,
  // Lets control-plane VMs share a node if nothing else helps. It is outside `spareContainers` and `shareRelief`, because
  // restarting a container does less harm than risking a control plane's quorum.
  colocateControlPlanesLast,
  // Tries Cslb without restarting containers first. It is outside `shareRelief`, so that a live migration which only
  // Optimize finds is preferred to a restart.
  spareContainers,
  // Asks Optimize for relief if Cslb has no move. It changes the strategy, so it is outside the stages that must treat
  // such a relief as a plan of Optimize.
  shareRelief,
  // Takes the ZFS cache out of each node's memory use, and adds swap. It is inside `shareRelief`, because only Optimize
  // counts swap. The stages above get the stats as read, and those below must not correct them again.
  countMemory,
  // Cuts the plan to what `maxMigrationsPerDay` has left. It is inside `shareRelief`, because each strategy has its own way
  // to find the exempt migrations, and outside `keepTies`, so that the shorter plan keeps ties too.
  keepDailyLimit,
  // Limits the targets of tied guests in a drain, and keeps private networks together. It is inside `countMemory`, because
  // it ranks targets by free memory, and outside `takeGuestsHome`, so that it can reject the return of half a group.
  keepTies,
  // Adds rules that take displaced guests home. It is inside `keepTies`, which must judge targets by the user's rules alone.
  takeGuestsHome,
  // Sorts the cluster, and adds the loads that averages do not show yet. It is inside every stage that changes the cluster,
  // so that a strategy always gets it sorted.
  prepareCluster,
  // Plans again with recently started guests, and with those that are hard to migrate, if an urgent need remains. It is
  // innermost, so that every attempt of the stages above has tried those guests before it counts as failed.
  useLastResort,
];

/**
 * Makes a plan with the configured strategy. `shouldStop` is polled during planning. Once it returns true,
 * the best plan so far is returned.
 */
export function makePlan(
  cluster: Cluster,
  settings: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): Plan {
  // If the first round is already planned, it has the findings of the stages outside `repeatRounds`, so those are skipped.
  const stages = settings.firstRound ? STAGES.slice(STAGES.indexOf(repeatRounds)) : STAGES;
  return runStages(stages, { cluster, settings, shouldStop });
}

function runStages([stage, ...innerStages]: typeof STAGES, input: StageInput): Plan {
  if (stage) return stage(input, (changes) => runStages(innerStages, { ...input, ...changes }));
  const { cluster, settings, shouldStop } = input;
  if (settings.strategy === 'Cslb') return planCslb(cluster, settings);
  return planOptimize(cluster, settings, shouldStop);
}

/** More saturated nodes than this would not fit into a message. */
const MAX_NAMED_SATURATIONS = 2;

function nameSaturations(input: StageInput, next: NextStage): Plan {
  const saturations = [...saturatedNodes(input).values()]
    .sort((left, right) => compareNames(left.node, right.node))
    .slice(0, MAX_NAMED_SATURATIONS);
  return { ...next(), ...(saturations.length > 0 && input.settings.weights.cpu > 0 && { saturations }) };
}

function countMemory({ cluster, settings }: StageInput, next: NextStage): Plan {
  return next({ cluster: accountMemory(cluster, settings) });
}

function prepareCluster({ cluster, settings }: StageInput, next: NextStage): Plan {
  return next({ cluster: preparedCluster(cluster, settings) });
}

/** Sorts the cluster. For Optimize, it also adds the loads that the averages do not show yet. */
export function preparedCluster(cluster: Cluster, settings: BalanceSettings): Cluster {
  if (settings.strategy === 'Cslb') return sortCluster(cluster);
  const sortedCluster = withUrgentMemory(sortCluster(cluster), settings);
  // A maintenance must not rely on a migration that may still fail.
  return onlyRepairs(settings) ? sortedCluster : withRunningMigrations(sortedCluster);
}
