import { createAdditiveCluster } from '../../../bench/planner/oracle/additive-cluster.ts';
import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import type { BalanceSettings, PlannedMigration } from '../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { createRandom } from '../../../src/lib/random.ts';

/** One hour, at one round every five minutes. */
const COOLDOWN_ROUNDS = 12;

export interface Rounds {
  readonly rounds: number;
  /** The maximum fraction by which a guest's loads vary randomly between rounds. */
  readonly noise: number;
  readonly seed: number;
}

export interface RoundMigration extends PlannedMigration {
  readonly round: number;
}

/** Plans repeatedly and applies each plan immediately. A migrated guest has a cooldown of one hour. */
export function planRounds(
  start: Cluster,
  settings: BalanceSettings,
  { rounds, noise, seed }: Rounds,
): readonly RoundMigration[] {
  const random = createRandom(seed);
  const done: RoundMigration[] = [];
  let cluster = start;
  for (let round = 0; round < rounds; round += 1) {
    const resting = new Set(
      done.filter((each) => round - each.round < COOLDOWN_ROUNDS).map(({ vmid }) => vmid),
    );
    const { migrations } = makePlan(withResting(withNoise(cluster, noise, random), resting), settings);
    const state = createAdditiveCluster(cluster);
    for (const migration of migrations) {
      state.move(migration.vmid, migration.target);
      done.push({ ...migration, round });
    }
    cluster = state.cluster();
  }
  return done;
}

/** Describes each migration that returns a guest to a node it has left. */
export function returnsOf(migrations: readonly RoundMigration[]): readonly string[] {
  return migrations
    .filter(({ vmid, target, round }) =>
      migrations.some((each) => each.vmid === vmid && each.source === target && each.round < round),
    )
    .map(({ vmid, target, round }) => `${vmid} to ${target} in round ${round}`);
}

function withNoise(cluster: Cluster, noise: number, random: () => number): Cluster {
  const factors = new Map(cluster.guests.map(({ vmid }) => [vmid, 1 + noise * (2 * random() - 1)]));
  const guests = cluster.guests.map((guest) => withFactor(guest, factors.get(guest.vmid) ?? 1));
  const nodes = cluster.nodes.map((node) => {
    if (node.availability !== 'Online') return node;
    const { stats } = node;
    const own = cluster.guests.filter((guest) => guest.node === node.name && guest.status === 'running');
    const extra = (value: (guest: Guest) => number) =>
      own.reduce((sum, guest) => sum + value(guest) * ((factors.get(guest.vmid) ?? 1) - 1), 0);
    const memory = Math.round(extra((guest) => guest.memoryHostBytes || guest.memoryBytes));
    const busy = extra((guest) => guest.cpuUsedShare * guest.cpuCount);
    const [one, five, fifteen] = stats.loadAverage;
    return {
      ...node,
      stats: {
        ...stats,
        memoryUsedBytes: stats.memoryUsedBytes + memory,
        cpuUsedShare: stats.cpuUsedShare + busy / stats.cpuThreads,
        loadAverage: [one + busy, five + busy, fifteen + busy] as const,
      },
    };
  });
  return { ...cluster, guests, nodes };
}

function withFactor(guest: Guest, factor: number): Guest {
  return {
    ...guest,
    cpuUsedShare: guest.cpuUsedShare * factor,
    memoryBytes: Math.round(guest.memoryBytes * factor),
    memoryHostBytes: Math.round(guest.memoryHostBytes * factor),
  };
}

function withResting(cluster: Cluster, resting: ReadonlySet<number>): Cluster {
  const guests = cluster.guests.map((guest) =>
    resting.has(guest.vmid) ? { ...guest, cooldownUntil: '2026-01-01T00:00:00Z' } : guest,
  );
  return { ...cluster, guests };
}
