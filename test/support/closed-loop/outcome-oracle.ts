import type { FinishedPlan } from './balanced-cluster.ts';
import type { SteadyCluster } from './steady-cluster.ts';
import type { TrueNode } from './true-loads.ts';

/** Judges balancing by the simulator's true loads. It shares no code with the planner. */

type Resource = 'cpu' | 'memory';
type TrueGuest = TrueNode['guests'][number];

/** The documented defaults: above these, a node is out of the resource. */
const EXHAUSTED = { cpu: 0.95, memory: 0.92 };
/** Above these, relief may pay off. */
const STRAINED = { cpu: 0.85, memory: 0.89 };
const HALFWAY_MEMORY = 0.96;
/** A cure counts only if it keeps this distance from each limit, because statistics are rounded. */
export const MARGIN = 0.005;
const LEAST_GAIN = 0.005;

function spreadOf(nodes: readonly TrueNode[], resource: Resource): number {
  const shares = nodes.map((node) => Math.min(1, node[resource]));
  return Math.max(...shares) - Math.min(...shares);
}

function strainOf(nodes: readonly TrueNode[], resource: Resource): number {
  return nodes.reduce((sum, node) => sum + Math.max(0, node[resource] - STRAINED[resource]), 0);
}

export const points = (fraction: number) => (100 * fraction).toFixed(1);

export function movableGuests({ guests }: TrueNode, { fixedVmids }: SteadyCluster): readonly TrueGuest[] {
  return guests.filter(({ vmid }) => !fixedVmids.includes(vmid));
}

/** Returns the room that a guest needs. If Proxmox does not report it, the VM may have touched all of its memory. */
export function neededBytes(guest: TrueGuest, { reportsVmMemory }: SteadyCluster): number {
  return reportsVmMemory
    ? guest.hostBytes
    : Math.max(guest.hostBytes, 1.01 * guest.configuredBytes + 2 ** 27);
}

/** Returns what is wrong with a plan's result: it must bring a real gain, close to the predicted one. */
export function faultsOfPlan({
  id,
  predictedGain,
  hiddenCpu,
  before,
  after,
}: FinishedPlan): readonly string[] {
  const gains = (['cpu', 'memory'] as const).flatMap((resource) => [
    spreadOf(before, resource) - spreadOf(after, resource),
    strainOf(before, resource) - strainOf(after, resource),
  ]);
  if (Math.max(...gains) < LEAST_GAIN)
    return [`plan ${id} gained nothing, and predicted ${points(predictedGain)} points`];
  const imbalanceOf = (nodes: readonly TrueNode[]) =>
    Math.max(spreadOf(nodes, 'cpu'), spreadOf(nodes, 'memory'));
  const gain = imbalanceOf(before) - imbalanceOf(after);
  // Nobody can predict what KSM saves if it starts or stops merging on a node.
  const switchedKsm = Math.max(
    ...before.map(({ merged }, at) => {
      const later = after[at]?.merged ?? 0;
      return merged === 0 || later === 0 ? merged + later : 0;
    }),
  );
  // A saturated node hides how much its guests want, so nobody can predict their load elsewhere any better.
  const isClose =
    Math.abs(gain - predictedGain) <= 0.01 + 0.2 * Math.abs(predictedGain) + hiddenCpu + switchedKsm;
  return isClose ? [] : [`plan ${id} gained ${points(gain)} points, and predicted ${points(predictedGain)}`];
}

/**
 * Judges consecutive plans as one. On full nodes, a long sequence is split into several plans, and one that only makes
 * room for the next may predict a loss.
 */
export function faultsOfRound(plans: readonly FinishedPlan[]): readonly string[] {
  const [first, last] = [plans[0], plans.at(-1)];
  if (first === undefined || last === undefined) return [];
  return faultsOfPlan({
    ...first,
    id: `${first.id} to ${last.id}`,
    predictedGain: plans.reduce((sum, { predictedGain }) => sum + predictedGain, 0),
    after: last.after,
  });
}

/** Names each node that is out of CPU or memory although one safe move or exchange would cure it. */
export function missedCures(nodes: readonly TrueNode[], cluster: SteadyCluster): readonly string[] {
  const movable = (node: TrueNode) => movableGuests(node, cluster);
  return nodes
    .filter(({ cpu, memory }) => cpu > EXHAUSTED.cpu + MARGIN || memory > EXHAUSTED.memory + MARGIN)
    .flatMap((source) => {
      const cures = nodes
        .filter((target) => target !== source)
        .flatMap((target) =>
          movable(source).flatMap((leaving) =>
            [undefined, ...movable(target)]
              .filter((arriving) => isSafeCure({ source, target, leaving, arriving }, cluster))
              .map(
                (arriving) => `${leaving.vmid} to ${target.name}${arriving ? ` for ${arriving.vmid}` : ''}`,
              ),
          ),
        );
      const loads = `${points(source.cpu)}% CPU and ${points(source.memory)}% memory`;
      return cures.length === 0 ? [] : [`${source.name} stays at ${loads}, which ${cures[0]} would cure`];
    });
}

interface Cure {
  readonly source: TrueNode;
  readonly target: TrueNode;
  readonly leaving: TrueGuest;
  /** The guest that comes back in an exchange. */
  readonly arriving: TrueGuest | undefined;
}

/** Whether both nodes end without strain, and one order of the migrations overfills neither on the way. */
function isSafeCure({ source, target, leaving, arriving }: Cure, cluster: SteadyCluster): boolean {
  const loadOf = (node: TrueNode, comes: TrueGuest | undefined, goes: TrueGuest | undefined) => ({
    cpu: node.cpu + ((comes?.cores ?? 0) - (goes?.cores ?? 0)) / node.cpus,
    memory:
      node.memory + ((comes ? neededBytes(comes, cluster) : 0) - (goes?.freedBytes ?? 0)) / node.memoryBytes,
  });
  const endsWell = [loadOf(source, arriving, leaving), loadOf(target, leaving, arriving)].every(
    ({ cpu, memory }) => cpu <= STRAINED.cpu - MARGIN && memory <= STRAINED.memory - MARGIN,
  );
  if (!endsWell || arriving === undefined) return endsWell;
  const halfway = Math.min(
    loadOf(target, leaving, undefined).memory,
    loadOf(source, arriving, undefined).memory,
  );
  return halfway <= (source.cpu > EXHAUSTED.cpu ? HALFWAY_MEMORY : EXHAUSTED.memory) - MARGIN;
}
