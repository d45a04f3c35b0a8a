import type { GuestView, TaskView } from '../../../simulator/cluster-view.ts';
import { COOLDOWN_MS } from './soak-objects.ts';
import { createRefreshDetector, type Situation, UPTIME_LAG_MS } from './tolerance-oracle.ts';

/**
 * Checks that the operator stays idle in calm phases. If an evaluation starts nothing and nothing changes,
 * the next one must not start anything either.
 */
export interface IdleOracle {
  /** Call this after every change during a calm phase. */
  look(situation: Situation): void;
  /** Ends a calm phase. */
  end(): void;
  readonly broken: readonly string[];
  /** The number of evaluations that had to be idle. */
  readonly judged: number;
}

interface Evaluation {
  readonly time: string;
  readonly state: string;
  readonly paused: boolean;
  /** Whether migrations are forbidden until the next evaluation. */
  readonly quiet: boolean;
}

export function createIdleOracle(): IdleOracle {
  const broken: string[] = [];
  let judged = 0;
  const isRefresh = createRefreshDetector();
  let changeTime = 0;
  let last: Evaluation | undefined;

  function begunSince({ time }: Evaluation, { tasks, user }: Situation): readonly TaskView[] {
    return tasks.filter((task) => task.user === user && task.startTime >= Date.parse(time));
  }

  return {
    broken,
    get judged() {
      return judged;
    },
    look(situation) {
      const time = situation.policy.status?.lastEvaluationTime;
      if (time === undefined || time === last?.time || isRefresh(situation)) return;
      const begun = last ? begunSince(last, situation).filter(isBefore(time)) : [];
      const [task] = begun;
      if (last?.quiet && task)
        broken.push(`${task.upid} was begun after ${last.time}, though nothing changed`);
      // The first evaluation may be based on data from before the calm phase.
      const state = last === undefined ? '' : stateOf(situation);
      const quiet = last !== undefined && !last.paused && begun.length === 0 && last.state === state;
      if (quiet) judged += 1;
      const ready = situation.policy.status?.conditions?.find(({ type }) => type === 'Ready');
      if (state !== last?.state) changeTime = situation.now;
      const awaitsCpu = situation.now - changeTime < CPU_LASTING_MS && isCpuUneven(situation);
      const awaitsLoad = situation.now - changeTime < LOAD_LASTING_MS && ready?.reason === 'Stabilizing';
      last = { time, state, quiet, paused: ready?.reason === 'MigrationsFailing' || awaitsCpu || awaitsLoad };
    },
    end() {
      last = undefined;
    },
  };
}

/** A CPU spread is evened out once it has lasted this long, without any further change. */
const CPU_LASTING_MS = 40 * 60_000;

/** An imbalance that has just reached the averages must last this long before guests move. */
const LOAD_LASTING_MS = 5 * 60_000;

function isCpuUneven({ policy }: Situation): boolean {
  const cpu = policy.status?.imbalance?.resources?.find(({ name }) => name === 'cpu');
  return Number.parseFloat(cpu?.spread ?? '0') > Number.parseFloat(policy.spec.tolerance);
}

function isBefore(time: string): (task: TaskView) => boolean {
  return ({ startTime }) => startTime < Date.parse(time);
}

/** Says whether the cooldown after the guest's start has ended. Around its end, every evaluation differs. */
function ageOf({ startTime = 0 }: GuestView, now: number): 'Young' | 'Old' | number {
  const pastEndMs = now - startTime - COOLDOWN_MS;
  if (Math.abs(pastEndMs) <= UPTIME_LAG_MS) return now;
  return pastEndMs < 0 ? 'Young' : 'Old';
}

/** Serializes all inputs of a plan. */
function stateOf({ now, policy, cooldowns, moment }: Situation): string {
  const resting = cooldowns.filter(({ until }) => Date.parse(until) > now);
  return JSON.stringify([
    policy.metadata.generation,
    resting.map(({ vmid }) => vmid),
    [...moment.guests.values()].map((guest) => ({ ...guest, age: ageOf(guest, now) })),
    [...moment.nodes.values()].map(({ uptimeSeconds: _, loadAverage: __, ...node }) => node),
    moment.running.map(({ upid }) => upid),
  ]);
}
