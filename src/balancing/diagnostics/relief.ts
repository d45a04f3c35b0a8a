import { indexBy, sumBy } from '../../lib/collections.ts';
import { comparedLoad } from '../load/load.ts';
import { NOTICEABLE_CPU_SHARE } from '../load/minimum-gain.ts';
import { gainsNoCpu } from '../load/saturation.ts';
import { type Cluster, onlineNodes } from '../model/cluster.ts';
import {
  type BalanceSettings,
  type Plan,
  type PlannedLoad,
  type PlannedMigration,
  targetsOf,
} from '../model/plan.ts';
import { MODEST_SHARE } from '../model/thresholds.ts';

/** Judges what a plan does for the nodes that make a cluster uneven. */

interface JudgedPlan {
  readonly plan: Plan;
  readonly settings: Pick<BalanceSettings, 'weights'>;
  readonly cluster: Cluster;
}

export const SHARE_FIELDS = { cpu: 'cpuUsedShare', memory: 'memoryUsedShare' } as const;

function rangeOf({ nodes }: Plan, field: keyof PlannedLoad) {
  const loads = nodes.flatMap((node) => (node.role === 'Excluded' ? [] : (node[field] ?? [])));
  return { field, top: Math.max(...loads), spread: Math.max(...loads) - Math.min(...loads) };
}

function isNegligible({ top }: ReturnType<typeof rangeOf>, { fullNodes }: Plan): boolean {
  return fullNodes.length > 0 && top <= MODEST_SHARE;
}

/** Returns the range of the least even resource that the policy weighs. */
function widestRange({ plan, settings: { weights } }: JudgedPlan) {
  const [cpu, memory] = [rangeOf(plan, SHARE_FIELDS.cpu), rangeOf(plan, SHARE_FIELDS.memory)];
  const isCpuWider = cpu.spread > memory.spread && !isNegligible(cpu, plan);
  return weights.memory === 0 || (weights.cpu > 0 && isCpuWider) ? cpu : memory;
}

/** Returns the nodes that are too full, or within the tolerance of the busiest node in the least even resource. */
export function busyNodes(judged: JudgedPlan): readonly string[] {
  const { nodes, fullNodes, imbalance } = judged.plan;
  const { field, top } = widestRange(judged);
  const busiest = nodes.filter(
    (node) => node.role !== 'Excluded' && (node[field] ?? 0) >= top - imbalance.tolerance,
  );
  const overloaded = nodes.filter(({ role }) => role === 'Overloaded');
  return [...fullNodes, ...overloaded, ...busiest].map(({ name }) => name);
}

/**
 * Returns the migrations that relieve a busy node or fill an empty one. Such a migration leaves a full node, goes from a
 * busy node to one that is not, or bridges half of an uneven load's spread.
 */
export function findReliefs(judged: JudgedPlan): readonly PlannedMigration[] {
  const { plan } = judged;
  const { resources, tolerance } = plan.imbalance;
  const nodes = indexBy(plan.nodes, ({ name }) => name);
  const busy = busyNodes(judged);
  const uneven = resources
    .filter(({ spread }) => spread > tolerance)
    .map(({ name }) => rangeOf(plan, SHARE_FIELDS[name]))
    .filter((range) => !isNegligible(range, plan));
  const ranges = [widestRange(judged), ...(plan.strategy === 'Cslb' ? [rangeOf(plan, 'weight')] : uneven)];
  const unrelievable = findUnrelievable(judged);
  const noticeable = plan.migrations.filter(
    (migration) => !unrelievable.includes(migration.source) && !leavesSaturation(migration, judged),
  );
  return noticeable.filter(
    ({ source, target }) =>
      plan.fullNodes.some(({ name }) => name === source) ||
      (busy.includes(source) && !busy.includes(target)) ||
      ranges.some(
        ({ field, spread }) =>
          (nodes.get(source)?.[field] ?? 0) - (nodes.get(target)?.[field] ?? 0) >= spread / 2,
      ),
  );
}

/** Whether the migration does nothing for its source, which is saturated and has enough memory. */
function leavesSaturation(migration: PlannedMigration, { plan, cluster }: JudgedPlan): boolean {
  const saturation = plan.saturations?.find(({ node }) => node === migration.source);
  const lacksMemory = plan.fullNodes.some(
    ({ name, resource }) => name === migration.source && resource === 'memory',
  );
  if (saturation === undefined || lacksMemory) return false;
  const moved = targetsOf([migration]);
  return gainsNoCpu(
    cluster.guests.filter(({ vmid }) => moved.has(vmid)),
    saturation,
  );
}

/** Returns the nodes that lack only CPU, and would hardly notice the loss of all guests that the plan does not keep there. */
function findUnrelievable({ plan, cluster }: JudgedPlan): readonly string[] {
  const staying = new Set(plan.skipped.map(({ vmid }) => vmid));
  const leaving = Map.groupBy(
    cluster.guests.filter(({ vmid }) => !staying.has(vmid)),
    ({ node }) => node,
  );
  return onlineNodes(cluster).flatMap(({ name, stats }) => {
    const lacks = plan.fullNodes.filter((full) => full.name === name);
    if (lacks.length === 0 || lacks.some(({ resource }) => resource !== 'cpu')) return [];
    const busyCpus = sumBy(leaving.get(name) ?? [], (guest) => comparedLoad(guest).busyCpus);
    return busyCpus < NOTICEABLE_CPU_SHARE * stats.cpuThreads ? [name] : [];
  });
}

/** Shedding a smaller fraction of a node's load is no relief. */
const MIN_RELIEVED_SHARE = 0.1;

/** Returns the largest fraction of its load that a busy node sheds. It is 1 for a cure, and 0 without relief. */
export function relievedShare(judged: JudgedPlan): number {
  const { plan } = judged;
  if (plan.unmet.after < plan.unmet.before) return 1;
  const sources = new Set(findReliefs(judged).map(({ source }) => source));
  if (sources.size > 0 && (isCure(plan) || relievesFullNode(plan))) return 1;
  const busy = busyNodes(judged);
  const relieved = plan.nodes.filter(({ name }) => sources.has(name) && busy.includes(name));
  // A plan that `maxMigrations` has cut short shows only the beginning of the relief.
  if (relieved.length > 0 && plan.evensOut === 'InPart') return 1;
  const shares = relieved.map((node) => {
    const full = plan.fullNodes.find(({ name }) => name === node.name);
    const field = full ? SHARE_FIELDS[full.resource] : widestRange(judged).field;
    return 1 - (node.planned?.[field] ?? 1) / (node[field] ?? 1);
  });
  return Math.max(0, ...shares.filter((share) => share >= MIN_RELIEVED_SHARE));
}

/** Whether a plan repairs a rule or a drain, or brings an uneven cluster within its tolerance. */
export function isCure({ unmet, imbalance: { value = 0, tolerance }, predicted }: Plan): boolean {
  return unmet.after < unmet.before || (value > tolerance && (predicted.value ?? 0) <= tolerance);
}

/** Whether a plan takes a node that is too full below its threshold. */
export function relievesFullNode({ fullNodes, nodes }: Plan): boolean {
  return fullNodes.some(({ name, resource, relieveAbove, isContended, pressure }) => {
    const planned = nodes.find((node) => node.name === name)?.planned;
    const usedShare = resource === 'cpu' ? planned?.cpuUsedShare : planned?.memoryUsedShare;
    return !isContended && !pressure && usedShare !== undefined && usedShare <= relieveAbove;
  });
}
