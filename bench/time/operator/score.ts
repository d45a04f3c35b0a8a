import type { Cluster } from '../../../simulator/world/cluster.ts';
import { nodeLoad } from '../../../simulator/world/load.ts';

/** What has happened on a simulated cluster. Points in time are hours since the balancer's start. */
export interface Score {
  /** The hours in which the CPU or the memory of any node was above 90 %. */
  readonly hotHours: number;
  /** The hours in which the memory of any node was above 95 %. */
  readonly fullMemoryHours: number;
  /** The nodes that at some time needed more memory than they have, in alphabetical order. */
  readonly outOfMemoryNodes: readonly string[];
  /** The CPU time that guests wanted beyond what their nodes have. */
  readonly unservedCpuHours: number;
  readonly saturations: readonly Saturation[];
  /** Every migration that was started, whatever its outcome. */
  readonly moves: readonly Move[];
  /** The simulator's violated invariants, such as a node out of memory, and the balancer's errors. */
  readonly faults: readonly string[];
}

/** A period that begins when a node's guests want all of its CPUs, and ends when they want less than 95 %. */
export interface Saturation {
  readonly node: string;
  readonly hour: number;
  readonly hours: number;
}

interface Move {
  readonly hour: number;
  readonly vmid: number;
  readonly source: string;
  readonly target: string;
}

const HOUR_MS = 3_600_000;
const SAMPLE_MS = 10_000;
const SAMPLE_HOURS = SAMPLE_MS / HOUR_MS;
const HOT_LOAD = 0.9;
const FULL_MEMORY = 0.95;
/** A saturated node is cured only below this CPU load, because a dip to 99 % relieves no guest. */
const CURED_CPU_LOAD = 0.95;

/** Samples the simulator's true state from now on. Returns a function that gives the score so far. */
export function startScoring(cluster: Cluster): () => Score {
  const start = cluster.now();
  const moves: Move[] = [];
  const saturations: { readonly node: string; readonly first: number; end: number }[] = [];
  const outOfMemoryNodes = new Set<string>();
  const totals = { samples: 0, hot: 0, fullMemory: 0, missingCpus: 0 };

  function noteCpuLoad(node: string, cpu: number): void {
    const last = saturations.findLast((each) => each.node === node);
    if (last?.end === totals.samples && cpu >= CURED_CPU_LOAD) last.end += 1;
    else if (cpu >= 1) saturations.push({ node, first: totals.samples, end: totals.samples + 1 });
  }

  function sample(): void {
    const loads = [...cluster.nodes.values()].map((node) => {
      const { demandedCores, cpu, memoryUsedBytes, zfsCacheBytes, memoryLeftBytes } = nodeLoad(cluster, node);
      const memory = (memoryUsedBytes - zfsCacheBytes) / node.memoryBytes;
      const missingCpus = Math.max(0, demandedCores - node.cpus);
      return { name: node.name, cpu, memory, memoryLeftBytes, missingCpus };
    });
    if (loads.some(({ cpu, memory }) => Math.max(cpu, memory) > HOT_LOAD)) totals.hot += 1;
    if (loads.some(({ memory }) => memory > FULL_MEMORY)) totals.fullMemory += 1;
    for (const { name, cpu, memoryLeftBytes, missingCpus } of loads) {
      totals.missingCpus += missingCpus;
      noteCpuLoad(name, cpu);
      if (memoryLeftBytes < 0) outOfMemoryNodes.add(name);
    }
    totals.samples += 1;
    cluster.timeline.after(SAMPLE_MS, sample);
  }

  // Each sample is taken in the middle of the time that it stands for, and so never at the edge of a step.
  cluster.timeline.after(SAMPLE_MS / 2, sample);
  cluster.tasks.onStart(({ migration }) => {
    if (migration) moves.push({ hour: (cluster.now() - start) / HOUR_MS, ...migration });
  });
  return () => ({
    hotHours: totals.hot * SAMPLE_HOURS,
    fullMemoryHours: totals.fullMemory * SAMPLE_HOURS,
    outOfMemoryNodes: [...outOfMemoryNodes].sort(),
    unservedCpuHours: totals.missingCpus * SAMPLE_HOURS,
    saturations: saturations.map(({ node, first, end }) => ({
      node,
      hour: (first * SAMPLE_MS) / HOUR_MS,
      hours: ((end - first) * SAMPLE_MS) / HOUR_MS,
    })),
    moves: [...moves],
    faults: cluster.violations,
  });
}
