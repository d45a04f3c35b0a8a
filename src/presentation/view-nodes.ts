import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import { isBooting, isInMaintenance } from '../api/node-states.ts';
import { parseBytes } from '../lib/bytes.ts';
import { maxBy, sum, sumBy } from '../lib/collections.ts';
import { matchesAnyGlob } from '../lib/text/glob.ts';
import { belongsToPlan } from '../migrations/record/migration-record.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { NodeLoadView, NodeState, NodesView, Scale, ScaleName } from './cluster-view.ts';
import { type CurrentNode, currentNodes, maintainedNames, offlineNames } from './current-nodes.ts';
import { storedJob } from './stored-job.ts';
import { viewNodeFailover } from './view-failover.ts';

/**
 * For each load metric, its chart title and the `status.nodes` fields with the measured and planned values.
 */
const LOADS = {
  weight: { title: 'Load score', now: 'weight', after: 'plannedWeight' },
  memory: { title: 'Memory', now: 'memory', after: 'plannedMemory' },
  cpu: { title: 'CPU', now: 'cpu', after: 'plannedCpu' },
} as const;

/** The margin for comparing loads, because the status rounds percentages to one decimal. */
const ROUNDING = 0.0006;

/** A node with the progress of the planned migrations from and to it. */
type NodeInPlan = CurrentNode & ReturnType<typeof planProgress> & { readonly state: NodeState };

/** Returns a policy's nodes with their loads and failover verdicts, and the scales for drawing them. */
export function viewNodes(facts: ClusterFacts, nowMs: number): NodesView {
  const { status = {} } = facts.policy ?? {};
  const current = currentNodes(facts);
  const offline = offlineNames(current);
  // The policy's plan cannot run during a maintenance, and the maintenance's migrations are shown instead.
  const showsForecast = facts.maintenances.every((each) => each.status?.node === undefined);
  const nodes = current.map((node) => ({
    ...node,
    ...planProgress(node.name, status, offline),
    state: stateOf(node, facts),
  }));
  // Node weights (load scores) indicate the Cslb strategy. Unlike Optimize, Cslb includes draining nodes when
  // it compares loads.
  const hasWeights = nodes.some(({ weight }) => weight !== undefined);
  const names: readonly ScaleName[] = hasWeights ? ['weight', 'memory', 'cpu'] : ['memory', 'cpu'];
  const compared = nodes.filter(
    ({ state }) => state === 'Active' || state === 'Overloaded' || (hasWeights && state === 'Draining'),
  );
  const scales = names.map((name) => scaleOf(name, compared, status));
  return {
    scales,
    nodes: nodes.map((node) => {
      const { name, guests, role, state, done } = node;
      const isReadable = role !== 'Offline' && role !== 'Unknown';
      const loads = scales.flatMap((scale) => {
        const { now, after } = loadOf(node, scale.name);
        if (now === undefined || !isReadable) return [];
        const load: NodeLoadView = {
          now,
          after: showsForecast ? after : undefined,
          isOut: compared.includes(node) && isOutlier(now, scale, compared),
        };
        return [[scale.name, load] as const];
      });
      return {
        name,
        guests: isReadable ? guests : undefined,
        state,
        loads: Object.fromEntries(loads),
        isEstimated: done > 0,
        failover: viewNodeFailover(facts, node, nowMs),
      };
    }),
  };
}

function stateOf({ name, role }: CurrentNode, facts: ClusterFacts): NodeState {
  if (maintainedNames(facts, isBooting).includes(name)) return 'Maintenance';
  if (role === 'Excluded' || role === 'Maintenance' || role === 'Offline' || role === 'Unknown') return role;
  if (maintainedNames(facts, isInMaintenance).includes(name)) return 'Maintenance';
  if (matchesAnyGlob(facts.policy?.spec.placement.drainNodes ?? [], name)) return 'Draining';
  return role === 'Overloaded' ? role : 'Active';
}

function scaleOf(name: ScaleName, compared: readonly NodeInPlan[], status: BalancePolicyStatus): Scale {
  const loads = compared.map((node) => loadOf(node, name));
  const largest = Math.max(
    1,
    ...loads.flatMap(({ measured = 0, now = 0, after = 0 }) => [measured, now, after]),
  );
  const end = name === 'weight' ? Math.ceil((largest * 1.05) / 100) * 100 : 1;
  const current = loads.flatMap(({ now }) => now ?? []);
  const width = toleratedWidth(name, status);
  const band = width === undefined || current.length < 2 ? undefined : middleBand(current, width, end);
  return { name, title: LOADS[name].title, end, band };
}

/**
 * Returns the largest spread (highest minus lowest node load) that is certain to count as balanced. Optimize
 * limits the spread directly. Cslb limits the sample standard deviation, which is largest if half of the
 * nodes are at each end of the spread.
 */
function toleratedWidth(name: ScaleName, { imbalance, nodes = [] }: BalancePolicyStatus): number | undefined {
  const tolerance = parseLoad(imbalance?.tolerance);
  if (tolerance === undefined) return undefined;
  if (name !== 'weight')
    return imbalance?.resources?.some((each) => each.name === name) ? tolerance : undefined;
  const mean = Number(imbalance?.mean);
  const count = nodes.filter(({ weight }) => weight !== undefined).length;
  const deviationPerSpread = Math.sqrt(Math.floor(count ** 2 / 4) / (count * (count - 1)));
  const width = (tolerance * mean) / deviationPerSpread;
  return Number.isFinite(width) ? width : undefined;
}

/**
 * Returns a load range of the given width that contains the middle load and as many others as possible. Of two
 * middle loads it takes the one nearer the mean, or else the lower, so that busy nodes appear as the outliers.
 */
function middleBand(loads: readonly number[], width: number, end: number): readonly [number, number] {
  const sorted = loads.toSorted((a, b) => a - b);
  const [lower = 0, upper = 0] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  const middle = meanOf(loads) > (lower + upper) / 2 + ROUNDING ? upper : lower;
  const groups = sorted
    .map((lowest) => loads.filter((load) => load >= lowest && load <= lowest + width + 2 * ROUNDING))
    .filter((some) => some.includes(middle));
  const group = maxBy(groups, ({ length }) => length) ?? [middle];
  const [lowest, highest] = [Math.min(...group), Math.max(...group)];
  const start = Math.max(0, Math.min(Math.max(end, highest) - width, (lowest + highest - width) / 2));
  return [start, start + width];
}

function meanOf(loads: readonly number[]): number {
  return sum(loads) / loads.length;
}

function isOutlier(load: number, { name, band }: Scale, compared: readonly NodeInPlan[]): boolean {
  if (band === undefined || (load >= band[0] - ROUNDING && load <= band[1] + ROUNDING)) return false;
  const mean = meanOf(compared.flatMap((node) => loadOf(node, name).now ?? []));
  return Math.abs(load - mean) > (band[1] - band[0]) / 2;
}

/**
 * Returns a node's load at the last evaluation (`measured`), its estimated current load (`now`), and its
 * predicted load after the plan (`after`). `after` is undefined once the node's migrations are done or one of
 * them has failed.
 */
function loadOf(node: NodeInPlan, name: ScaleName) {
  const measured = parseLoad(node[LOADS[name].now]);
  const after = parseLoad(node[LOADS[name].after]);
  const now =
    measured === undefined || after === undefined ? measured : measured + (after - measured) * node.done;
  return { measured, now, after: node.done === 1 || node.hasFailure ? undefined : after };
}

/** Parses `34.5%` into 0.345. A number, such as a Cslb weight, is returned unchanged. */
function parseLoad(load: string | number | undefined): number | undefined {
  const number = typeof load === 'number' ? load : Number.parseFloat(load ?? '') / 100;
  return Number.isFinite(number) ? number : undefined;
}

/**
 * Returns the fraction of a node's planned migrations that have succeeded, weighted by memory, and whether
 * any have failed or need a node that is offline.
 */
function planProgress(node: string, { plan, history = [] }: BalancePolicyStatus, offline: readonly string[]) {
  const migrations = storedJob(plan)
    .migrations.filter(({ source, target }) => source === node || target === node)
    .map(({ vmid, memory, source, target }) => ({
      isCutOff: offline.includes(source) || offline.includes(target),
      bytes: Math.max(1, parseBytes(memory) ?? 0),
      outcome: plan && history.find((entry) => entry.vmid === vmid && belongsToPlan(entry, plan.id))?.outcome,
    }));
  const bytesOf = (some: typeof migrations) => sumBy(some, ({ bytes }) => bytes);
  return {
    done:
      bytesOf(migrations.filter(({ outcome }) => outcome === 'Succeeded')) / Math.max(1, bytesOf(migrations)),
    hasFailure: migrations.some(({ outcome, isCutOff }) =>
      outcome === undefined ? isCutOff : outcome !== 'Succeeded',
    ),
  };
}
