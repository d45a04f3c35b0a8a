import { type BalancedCluster, type FinishedPlan, HOUR_MS } from './balanced-cluster.ts';

/** Longer than a cooldown, so that a cluster without a migration in this time has come to rest. */
const REST_MS = 1.5 * HOUR_MS;
const MAX_BALANCING_MS = 8 * HOUR_MS;
/** For how long a guest does not return to a node that it has left. */
const BAN_MS = 24 * HOUR_MS;

const SEEDS_PER_RUN = Number(process.env.CLOSED_LOOP_SEEDS ?? 24);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS_PER_RUN;
/** The seeds of the clusters that this run draws for each strategy. */
export const LOT_SEEDS = Array.from({ length: SEEDS_PER_RUN }, (_, at) => FIRST_SEED + at);

/** What the operator has done until the cluster came to rest. */
export interface Round {
  /** Each migration, as in "101 moved to pve2". */
  readonly moves: readonly string[];
  readonly plans: readonly FinishedPlan[];
  /** Has an entry if the cluster has not come to rest. */
  readonly faults: readonly string[];
}

export async function balanceUntilRest(world: BalancedCluster): Promise<Round> {
  const startTime = world.clock.now();
  const [earlierMoves, earlierPlans] = [world.migrations().length, world.plans.length];
  const restMs = () =>
    world.clock.now() - Math.max(startTime, world.migrations().at(-1)?.startedAt ?? startTime);
  const rests = await world.pass(MAX_BALANCING_MS, () => restMs() >= REST_MS);
  return {
    moves: world
      .migrations()
      .slice(earlierMoves)
      .map(({ vmid, target }) => `${vmid} moved to ${target}`),
    plans: world.plans.slice(earlierPlans),
    faults: rests ? [] : [`migrations go on after ${MAX_BALANCING_MS / HOUR_MS} hours`],
  };
}

/** Takes a cluster that has just come to rest to the end of the ban on returns, and lets it come to rest again. */
export async function balanceNextDay(world: BalancedCluster): Promise<Round> {
  // The ban is stored, so the operator need not run through a day in which it would do nothing.
  const restarted = world.operator.restart('ByKill', BAN_MS - REST_MS);
  await world.clock.advance(BAN_MS - REST_MS);
  await restarted;
  return balanceUntilRest(world);
}
