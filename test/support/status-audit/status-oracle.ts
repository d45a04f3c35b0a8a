import type { Cluster } from '../../../simulator/world/cluster.ts';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import type { TrueNode } from '../closed-loop/true-loads.ts';
import type { AuditedSite } from './audited-site.ts';

/** Judges a status by the manual's formulas and the simulator's true state. It imports only a type from `src`. */

type Spec = AuditedSite['spec'];
type TrueSample = readonly TrueNode[];

/** A node's use, as fractions. */
interface NodeUse {
  readonly name: string;
  readonly cpu: number;
  readonly memory: number;
}

/** The allowed error in percentage points. The operator averages fewer samples than the oracle does. */
const MARGIN_POINTS = { present: 0.5, averaged: 1.5 };
/** The fraction of the 15 minutes over which each strategy averages a resource. With 0, only the present counts. */
const AVERAGED_FRACTION = { Cslb: { cores: 10 / 15, hostBytes: 0 }, Optimize: { cores: 1, hostBytes: 1 } };
/** The allowed error of a score, as a fraction. */
const SCORE_MARGIN = 0.01;

const total = (values: readonly number[]) => values.reduce((sum, each) => sum + each, 0);
const average = (values: readonly number[]) => total(values) / values.length;

/** Returns each node's use if the guests had their average load of the samples, and if some ran on other nodes. */
function usesOf(
  samples: readonly TrueSample[],
  { strategy }: Spec,
  targets = new Map<number, string>(),
): readonly NodeUse[] {
  const present = samples.at(-1) ?? [];
  const fractions = strategy === 'Cslb' ? AVERAGED_FRACTION.Cslb : AVERAGED_FRACTION.Optimize;
  function averageOf(vmid: number, key: 'cores' | 'hostBytes'): number {
    const count = Math.max(1, Math.round(fractions[key] * samples.length));
    const guests = samples
      .slice(-count)
      .flat()
      .flatMap((node) => node.guests);
    return average(guests.filter((guest) => guest.vmid === vmid).map((guest) => guest[key]));
  }
  return present.map((node) => {
    const hosted = present.flatMap(({ name, guests }) =>
      guests.filter(({ vmid }) => (targets.get(vmid) ?? name) === node.name),
    );
    const added = (key: 'cores' | 'hostBytes') =>
      total(hosted.map(({ vmid }) => averageOf(vmid, key))) - total(node.guests.map((guest) => guest[key]));
    return {
      name: node.name,
      cpu: node.cpu + added('cores') / node.cpus,
      memory: node.memory + added('hostBytes') / node.memoryBytes,
    };
  });
}

function scoreOf({ cpu, memory }: NodeUse, { weights }: Spec): number {
  const weighted = weights.cpu / (1 - cpu) + weights.memory / (1 - memory);
  return (100 * weighted) / (weights.cpu + weights.memory);
}

function imbalanceOf(uses: readonly NodeUse[], spec: Spec): number {
  const spread = (values: readonly number[]) => Math.max(...values) - Math.min(...values);
  if (spec.strategy === 'Optimize')
    return Math.max(spread(uses.map(({ cpu }) => cpu)), spread(uses.map(({ memory }) => memory)));
  const scores = uses.map((use) => scoreOf(use, spec));
  const mean = average(scores);
  return Math.sqrt(total(scores.map((score) => (score - mean) ** 2)) / (scores.length - 1)) / mean;
}

/**
 * Returns a sentence for each load, score, imbalance and prediction that is wrong or missing.
 *
 * @param samples The true state in the 15 minutes before the evaluation, oldest first.
 */
export function findWrongFigures(
  status: BalancePolicyStatus,
  samples: readonly TrueSample[],
  spec: Spec,
): readonly string[] {
  const isCslb = spec.strategy === 'Cslb';
  const points = isCslb ? MARGIN_POINTS.present : MARGIN_POINTS.averaged;
  const faults: string[] = [];
  function check(field: string, shown: string | number | undefined, truth: number, margin = points): void {
    const isClose = Math.abs(Number.parseFloat(String(shown)) - truth) <= margin;
    if (!isClose) faults.push(`${field} is ${shown}, and not ${truth.toFixed(1)}`);
  }
  function checkScore(field: string, shown: number | undefined, use: NodeUse): void {
    if (isCslb) check(field, shown, scoreOf(use, spec), SCORE_MARGIN * scoreOf(use, spec));
  }
  const entryOf = (use: NodeUse) => status.nodes?.find(({ name }) => name === use.name);

  const uses = usesOf(samples, spec);
  for (const use of uses) {
    check(`cpu of ${use.name}`, entryOf(use)?.cpu, 100 * use.cpu, MARGIN_POINTS.averaged);
    check(`memory of ${use.name}`, entryOf(use)?.memory, 100 * use.memory);
    checkScore(`weight of ${use.name}`, entryOf(use)?.weight, use);
  }
  const imbalance = 100 * imbalanceOf(uses, spec);
  check('imbalance', status.imbalance?.value, imbalance);

  const migrations = status.plan?.migrations ?? [];
  const excess = imbalance - Number.parseFloat(spec.tolerance);
  // A plan that waits keeps the cluster unbalanced through a dip.
  const hasVerdict = isCslb && (excess > points || (excess < -points && migrations.length === 0));
  if (hasVerdict && (status.evaluation?.result === 'Balanced') !== excess < 0)
    faults.push(`result is ${status.evaluation?.result} at an imbalance of ${imbalance.toFixed(1)}`);
  if (migrations.length === 0) return faults;

  const after = usesOf(samples, spec, new Map(migrations.map(({ vmid, target }) => [vmid, target])));
  for (const use of after) {
    const { cpu, memory, weight, plannedCpu, plannedMemory, plannedWeight } = entryOf(use) ?? {};
    check(`plannedCpu of ${use.name}`, plannedCpu ?? cpu, 100 * use.cpu, MARGIN_POINTS.averaged);
    check(`plannedMemory of ${use.name}`, plannedMemory ?? memory, 100 * use.memory);
    checkScore(`plannedWeight of ${use.name}`, plannedWeight ?? weight, use);
  }
  check('predictedImbalance', status.plan?.predictedImbalance, 100 * imbalanceOf(after, spec));
  return faults;
}

/** Returns the history and the totals that the status has, and those that the ended tasks call for. */
export function compareRecords({ history = [], totals }: BalancePolicyStatus, cluster: Cluster) {
  const lineOf = (...facts: readonly unknown[]) => facts.join(' ');
  const ended = cluster.tasks.all().filter(({ migration, endedAt }) => migration && endedAt);
  const succeeded = ended.filter(({ exitStatus }) => exitStatus === 'OK');
  const tasks = ended.map((task) => {
    const { vmid, source, target } = task.migration ?? {};
    return lineOf(task.upid, vmid, source, target, succeeded.includes(task) ? 'Succeeded' : 'Failed');
  });
  const entries = history.map(({ upid, vmid, source, target, outcome }) =>
    lineOf(upid, vmid, source, target, outcome),
  );
  return {
    shown: { succeeded: 0, failed: 0, ...totals, history: entries.sort() },
    expected: { succeeded: succeeded.length, failed: ended.length - succeeded.length, history: tasks.sort() },
  };
}
