import type { BalancePolicyStatus } from '../../src/api/generated/balance-policy.ts';
import { onlineNodes } from '../../src/balancing/model/cluster.ts';
import type { PlannedMigration } from '../../src/balancing/model/plan.ts';
import { HOUR_STEPS, type LoadProfile, STEP_MINUTES } from './load-profile.ts';
import { createReplayedCluster, type ReplayedCluster } from './replayed-cluster.ts';

type Move = Pick<PlannedMigration, 'vmid' | 'source' | 'target'> & { readonly reason?: string };

interface Decision {
  readonly moves: readonly Move[];
  readonly status?: BalancePolicyStatus;
}

/** Starts a balancer, which then decides in the last minute of each step. */
export type BalancerFactory = (cluster: ReplayedCluster) => Promise<(minute: number) => Promise<Decision>>;

export const noBalancer: BalancerFactory = async () => async () => ({ moves: [] });

/** The cluster at the end of a step, before that step's migrations. */
export interface ReplayStep {
  /** The highest CPU or memory load of a node. */
  readonly peak: number;
  /** The larger of the CPU and the memory spread, with loads averaged over `SPREAD_MINUTES`. */
  readonly spread: number;
  /** The CPUs that guests wanted beyond what their nodes have. */
  readonly missingCpus: number;
  readonly conditions: BalancePolicyStatus['conditions'];
}

export interface Replay {
  readonly steps: readonly ReplayStep[];
  /** `step` counts from the start of the history. */
  readonly moves: readonly (Move & { readonly step: number; readonly bytes: number })[];
}

const SPREAD_MINUTES = 15;
const HOT_LOAD = 0.9;

/** Lets the loads of a cluster change, and a balancer migrate after every step. Migrations take no time. */
export async function replay(
  course: LoadProfile,
  start: BalancerFactory,
  onDay: (day: number) => void = () => undefined,
): Promise<Replay> {
  const cluster = createReplayedCluster(course);
  const decide = await start(cluster);
  const steps: ReplayStep[] = [];
  const moves: Replay['moves'][number][] = [];
  for (let step = course.historySteps; steps.length < course.steps; step += 1) {
    if (steps.length % (24 * HOUR_STEPS) === 0) onDay(steps.length / (24 * HOUR_STEPS) + 1);
    const minute = (step + 1) * STEP_MINUTES - 1;
    const decision = await decide(minute);
    const averages = averageLoads(course, cluster, minute, Math.min(minute + 1, SPREAD_MINUTES));
    steps.push({
      peak: Math.max(...averageLoads(course, cluster, minute, 1).flat()),
      spread: Math.max(...averages.map((loads) => Math.max(...loads) - Math.min(...loads))),
      missingCpus: cluster
        .demandAt(minute)
        .nodes.reduce((sum, { node, load }) => sum + Math.max(0, load.busyCpus - node.stats.cpuThreads), 0),
      conditions: decision.status?.conditions,
    });
    for (const move of decision.moves) {
      const guest = cluster.loadsAt(minute).guests.find(({ vmid }) => vmid === move.vmid);
      moves.push({ ...move, step, bytes: guest?.load.memoryBytes ?? 0 });
      cluster.migrate(move.vmid, move.target, minute);
    }
    for (const reboot of course.reboots ?? [])
      if (reboot.step === step) cluster.evacuate(reboot.node, minute);
  }
  return { steps, moves };
}

/** Returns the CPU loads and the memory loads of the online nodes, averaged over the minutes up to `last`. */
function averageLoads({ start }: LoadProfile, cluster: ReplayedCluster, last: number, minutes: number) {
  const samples = Array.from({ length: minutes }, (_, before) => cluster.loadsAt(last - before).nodes);
  const loadsOf = (use: 'busyCpus' | 'memoryBytes', capacity: 'cpuThreads' | 'memoryTotalBytes') =>
    onlineNodes(start)
      .filter(({ name }) => samples[0]?.has(name))
      .map(({ name, stats }) => {
        const total = samples.reduce((sum, nodes) => sum + (nodes.get(name)?.load[use] ?? 0), 0);
        return total / minutes / stats[capacity];
      });
  return [loadsOf('busyCpus', 'cpuThreads'), loadsOf('memoryBytes', 'memoryTotalBytes')];
}

/** Returns the hours in which the CPU or the memory of any node was above 90 %. */
export function hotHours({ steps }: Replay): number {
  return steps.filter(({ peak }) => peak > HOT_LOAD).length / HOUR_STEPS;
}

export function unservedCpuHours({ steps }: Replay): number {
  return steps.reduce((sum, { missingCpus }) => sum + missingCpus, 0) / HOUR_STEPS;
}

export function movedGiB({ moves }: Replay): number {
  return moves.reduce((sum, { bytes }) => sum + bytes, 0) / 2 ** 30;
}

export function hoursAbove(tolerance: number, { steps }: Replay): number {
  return steps.filter(({ spread }) => spread > tolerance).length / HOUR_STEPS;
}

export function countRuns({ moves }: Replay): number {
  return new Set(moves.map(({ step }) => step)).size;
}

/** Counts the migrations to a node that the guest had left within a day. */
export function countReturns({ moves }: Replay): number {
  return moves.filter(({ vmid, target, step }) =>
    moves.some(
      (left) =>
        left.vmid === vmid &&
        left.source === target &&
        left.step < step &&
        step - left.step < 24 * HOUR_STEPS,
    ),
  ).length;
}
