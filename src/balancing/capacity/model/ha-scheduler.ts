import type { ClusterNode, Guest } from '../../model/cluster.ts';
import type { HaSchedulerName } from '../../model/high-availability.ts';

/**
 * Which guests HA counts towards a node's load: only HA services, or all running guests
 * (docs/development/proxmox-api.md §10.6).
 */
export type HaCounting = 'Services' | 'Guests';

/** A node as HA's scheduler sees it. */
export interface HaNode {
  readonly name: string;
  /** Whether the node's CPU count and memory size are known. */
  readonly isMeasured: boolean;
  readonly cpus: number;
  readonly memoryBytes: number;
  guests: number;
  usedCpus: number;
  usedBytes: number;
}

export function isActiveService({ ha }: Guest): boolean {
  return ha !== undefined && ha.state !== 'stopped';
}

/**
 * Converts a node to the HA scheduler's view. The static scheduler adds up the guests' configured sizes. The
 * dynamic scheduler starts from the node's measured load.
 */
export function toHaNode(
  node: ClusterNode,
  guests: readonly Guest[],
  scheduler: HaSchedulerName,
  counting: HaCounting,
): HaNode {
  const stats = node.availability === 'Online' ? node.stats : undefined;
  const state: HaNode = {
    name: node.name,
    isMeasured: stats !== undefined,
    cpus: Math.max(1, stats?.cpuThreads ?? 0),
    memoryBytes: Math.max(1, stats?.memoryTotalBytes ?? 0),
    guests: 0,
    usedCpus: 0,
    usedBytes: 0,
  };
  for (const guest of guests) {
    if (isActiveService(guest) || (counting === 'Guests' && guest.status === 'running'))
      addUsage(state, guest, 1);
  }
  if (scheduler !== 'dynamic' || stats === undefined) return state;
  return { ...state, usedCpus: stats.cpuUsedShare * state.cpus, usedBytes: stats.memoryUsedBytes };
}

export function addUsage(node: HaNode, { cpuCount, memoryMaxBytes }: Guest, sign: 1 | -1): void {
  node.guests += sign;
  node.usedCpus += sign * (cpuCount || node.cpus);
  node.usedBytes += sign * memoryMaxBytes;
}

/** Chooses the best allowed node for a guest; the first node wins a tie. By default every node is allowed. */
export type HaScheduler = (guest: Guest, allowed?: ReadonlySet<string>) => HaNode | undefined;

/**
 * Creates a model of the named HA scheduler.
 *
 * @param nodes The candidate nodes, sorted by name. They are not copied, so later calls of `addUsage` affect
 *   the scheduler's choices.
 */
export function createHaScheduler(name: HaSchedulerName, nodes: readonly HaNode[]): HaScheduler {
  const rated = name === 'basic' ? nodes : nodes.filter(({ isMeasured }) => isMeasured);
  const rate = name === 'basic' ? undefined : createTopsis(rated);
  return (guest, allowed) => {
    const scores = rate?.(guest);
    let best: HaNode | undefined;
    let lowest = Number.POSITIVE_INFINITY;
    let position = 0;
    for (const node of rated) {
      const score = scores?.[position] ?? node.guests;
      position += 1;
      if (score >= lowest || allowed?.has(node.name) === false) continue;
      best = node;
      lowest = score;
    }
    return best ?? nodes.find((node) => allowed?.has(node.name) !== false);
  };
}

/** The weights that HA gives to the mean node load and to the highest node load, in that order. */
const CPU_WEIGHTS = [1, 2] as const;
const MEMORY_WEIGHTS = [5, 10] as const;

/**
 * Creates a function that scores each node by the load that the cluster would have if the guest ran there.
 * Like HA, it uses the multi-criteria ranking method TOPSIS. A score of 0 is best. A large cluster needs a
 * million scores, so the arrays are reused.
 */
function createTopsis(nodes: readonly HaNode[]): (guest: Guest) => Float64Array {
  const count = nodes.length;
  const array = () => new Float64Array(count);
  const [cpu, cpuAfter, memory, memoryAfter] = [array(), array(), array(), array()];
  const [means, peaks, toBest, toWorst, scores] = [array(), array(), array(), array(), array()];

  function addResource(now: Float64Array, after: Float64Array, weights: readonly [number, number]): void {
    let squares = 0;
    let peak = 0;
    for (let node = 0; node < count; node += 1) {
      const load = now[node] ?? 0;
      squares += load * load;
      if (load > peak) peak = load;
    }
    // Add 1 to the mean and to the peak, as Proxmox HA does.
    for (let node = 0; node < count; node += 1) {
      const load = now[node] ?? 0;
      const then = after[node] ?? 0;
      means[node] = 1 + Math.sqrt((squares - load * load + then * then) / count);
      peaks[node] = 1 + (then > peak ? then : peak);
    }
    addDistances(means, weights[0], toBest, toWorst);
    addDistances(peaks, weights[1], toBest, toWorst);
  }

  return ({ cpuCount, memoryMaxBytes }) => {
    let position = 0;
    for (const { cpus, usedCpus, memoryBytes, usedBytes } of nodes) {
      cpu[position] = usedCpus / cpus;
      cpuAfter[position] = (usedCpus + (cpuCount || cpus)) / cpus;
      memory[position] = usedBytes / memoryBytes;
      memoryAfter[position] = (usedBytes + memoryMaxBytes) / memoryBytes;
      position += 1;
    }
    toBest.fill(0);
    toWorst.fill(0);
    addResource(cpu, cpuAfter, CPU_WEIGHTS);
    addResource(memory, memoryAfter, MEMORY_WEIGHTS);
    for (let node = 0; node < count; node += 1) {
      // Skip the square roots, because squared distances rank the nodes in the same order.
      const distance = toBest[node] ?? 0;
      scores[node] = distance === 0 ? 0 : distance / (distance + (toWorst[node] ?? 0));
    }
    return scores;
  };
}

/**
 * Accumulates the TOPSIS distances for one criterion, after normalising its values. Each node's squared
 * distance from the best value is added to `toBest`. Its squared distance from the worst value is added to
 * `toWorst`.
 */
function addDistances(
  values: Float64Array,
  weight: number,
  toBest: Float64Array,
  toWorst: Float64Array,
): void {
  let squares = 0;
  let best = Number.POSITIVE_INFINITY;
  let worst = 0;
  for (let node = 0; node < values.length; node += 1) {
    const value = values[node] ?? 0;
    squares += value * value;
    if (value < best) best = value;
    if (value > worst) worst = value;
  }
  if (best === worst) return;
  const scale = (weight * weight) / squares;
  for (let node = 0; node < values.length; node += 1) {
    const value = values[node] ?? 0;
    toBest[node] = (toBest[node] ?? 0) + scale * (value - best) * (value - best);
    toWorst[node] = (toWorst[node] ?? 0) + scale * (value - worst) * (value - worst);
  }
}
