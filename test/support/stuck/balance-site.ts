import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Simulator } from '../../../simulator/simulator.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../../../src/resources/kinds.ts';
import { type AdviceWorld, openAdviceWorld, type SimulatedSite } from '../advice/advice-world.ts';
import { openLiveLab } from '../commands/live-lab.ts';
import { runCslb } from '../commands/run-cslb.ts';
import { MAINTAINER_TOKEN } from '../lab/balance-scenario.ts';
import { balancePolicy } from '../lab/lab-objects.ts';
import { MINUTE_MS } from '../maintenance/host-world.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { commandClock } from '../virtual-time/command-clock.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { type Site, scenarioOf } from './stuck-site.ts';

export interface Move {
  readonly source: string;
  readonly target: string;
}

/** What the operator or a command has made of a site. */
export interface Outcome {
  readonly kind: 'Moved' | 'Accepted' | 'Stuck';
  readonly message: string;
  readonly moves: readonly Move[];
}

function movesOf({ cluster }: Simulator): readonly Move[] {
  return cluster.tasks().flatMap(({ source, target }) => (source && target ? { source, target } : []));
}

export function hasMigrated({ simulator }: Pick<SimulatedSite, 'simulator'>): boolean {
  return simulator()
    .requests()
    .some(({ method, path }) => method === 'POST' && path.endsWith('/migrate'));
}

function statusOf(world: AdviceWorld): StoredPolicy['status'] {
  return (world.read(BALANCE_POLICIES, 'lab') as StoredPolicy).status;
}

export function readyMessageOf(world: AdviceWorld): string {
  return findCondition(statusOf(world)?.conditions, 'Ready')?.message ?? '';
}

/** Starts the whole operator on a site, with the default interval, for the time of `use`. */
export async function withOperator<T>(site: Site, use: (world: AdviceWorld) => Promise<T>) {
  const world = await openAdviceWorld(scenarioOf(site));
  try {
    await world.addPolicy({ interval: '5m', ...site.spec });
    world.startOperator();
    return await use(world);
  } finally {
    await world.close();
  }
}

/** Runs a command of `cslb` with the site's policy. It has no file, so advice is worded as the operator's. */
export async function runOnSite(site: Site, folder: string, args: readonly string[]) {
  const time = createVirtualClock(Date.UTC(2026, 0, 5, 12));
  const simulator = await startDirectSimulator({ scenario: scenarioOf(site), clock: time });
  try {
    const own = mkdtempSync(join(folder, 'run-'));
    const stdin = JSON.stringify(balancePolicy({ name: 'lab', namespace: 'lab' }, site.spec));
    const { env } = openLiveLab(simulator, own, time, MAINTAINER_TOKEN);
    const clock = commandClock(time, (milliseconds) => time.advance(Math.max(milliseconds, 16_000)));
    const result = await runCslb([...args, '--policy', '-'], { env, clock, stdin });
    return { ...result, moves: movesOf(simulator) };
  } finally {
    await simulator.stop();
  }
}

function outcomeOf(moves: readonly Move[], result: string | undefined, message: string): Outcome {
  if (moves.length > 0) return { kind: 'Moved', message, moves };
  if (result === 'Balanced') return { kind: 'Accepted', message, moves };
  if (result === 'Exhausted') return { kind: 'Stuck', message, moves };
  throw new Error(`Nothing has moved, and the result is ${result}: ${message}`);
}

export const BALANCERS = {
  'the operator': (site: Site) =>
    withOperator(site, async (world) => {
      const result = () => statusOf(world)?.evaluation?.result;
      await world.pass(11 * MINUTE_MS, () => hasMigrated(world));
      const isDecided = () => hasMigrated(world) || result() === 'Balanced' || result() === 'Exhausted';
      await world.pass(120 * MINUTE_MS, isDecided);
      // The first migration of a plan may only make room for the next.
      if (hasMigrated(world)) await world.pass(3 * MINUTE_MS);
      return outcomeOf(movesOf(world.simulator()), result(), readyMessageOf(world));
    }),
  async 'cslb balance'(site: Site, folder: string) {
    const run = await runOnSite(site, folder, ['balance', '--output', 'json']);
    const { found, message } =
      run.stdout === '' ? { found: undefined, message: run.stderr } : JSON.parse(run.stdout);
    return outcomeOf(run.moves, found, message);
  },
} as const;
