import type { GuestView, NodeView, TaskView } from '../../../simulator/cluster-view.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { BalancePolicySpec } from '../../../src/api/generated/balance-policy.ts';
import { matchesAny } from './globs.ts';
import { movedWith } from './ha-oracle.ts';
import type { Moment } from './moment.ts';
import { brokenRules } from './move-oracle.ts';
import { countRuleViolations, type OracleRule, oracleRules } from './placement-oracle.ts';
import type { Predictor } from './tolerance-oracle.ts';

/**
 * Predicts Optimize's behavior without its code, by a greedy search over single moves that the move oracle
 * accepts. The search is weaker than the planner, so whatever it finds is achievable.
 */
export function optimizePredictor(document: ScenarioDocument): Predictor {
  return ({ policy, moment, tasks, now: time, loadsChangedAt = Number.NEGATIVE_INFINITY }, rests) => {
    const { spec } = policy;
    const task = { document, spec, rules: oracleRules(spec, document), rests, left: new Set<string>() };
    const now = worthOf(moment, task);
    const tolerance = share(spec.tolerance);
    const isWide = now.spread > tolerance + SLACK;
    const isContent = now.unmet === 0 && now.unfulfilled === 0 && now.spread < tolerance - SLACK;
    const balanced = now.unmet > 0 || isWide ? false : isContent ? true : undefined;
    const repair = walk(moment, task, 1, (worth) => worth.unmet < now.unmet);
    if (repair) return { balanced, due: `${repair} would restore a rule or leave a drained node` };
    // Any plan that reaches the tolerance gains at least the excess spread.
    if (!isWide || now.spread - tolerance < share(spec.stabilization.minimumGain) + SLACK) {
      return { balanced, due: undefined };
    }
    if (now.memorySpread <= tolerance && time - loadsChangedAt < CPU_BURST_MS)
      return { balanced, due: undefined };
    // Optimize breaks no preferred rule for CPU load (docs/guides/placement.md).
    const mayBreakPreferences = now.cpuSpread <= tolerance;
    const even = walk(
      moment,
      { ...task, left: nodesLeft(tasks, time) },
      spec.maxMigrations,
      (worth) =>
        worth.spread < tolerance - SLACK &&
        worth.unmet <= now.unmet &&
        (mayBreakPreferences || worth.unfulfilled <= now.unfulfilled),
    );
    return { balanced, due: even && `${even} would bring the cluster within tolerance` };
  };
}

/** Half a percentage point, which covers the measurement differences between the oracle and the operator. */
const SLACK = 0.005;
/** A CPU spread that is younger than this may be a burst (docs/reference/balancing.md#cpu-bursts). */
const CPU_BURST_MS = 40 * 60_000;

interface Task {
  readonly document: ScenarioDocument;
  readonly spec: BalancePolicySpec;
  readonly rules: readonly OracleRule[];
  readonly rests: ReadonlyMap<number, string>;
  /** The `vmid node` pairs of nodes to which balancing must not return a guest. */
  readonly left: ReadonlySet<string>;
}

const DAY_MS = 86_400_000;

/** The nodes that guests have left within a day, whoever migrated them. */
function nodesLeft(tasks: readonly TaskView[], now: number): ReadonlySet<string> {
  return new Set(
    tasks
      .filter(({ exitStatus, startTime }) => exitStatus === 'OK' && now - startTime < DAY_MS)
      .map(({ vmid, source }) => `${vmid} ${source}`),
  );
}

interface Worth {
  /** The number of guests that are on drained nodes or violate required rules. */
  readonly unmet: number;
  readonly unfulfilled: number;
  /** The largest spread among the resources being balanced. */
  readonly spread: number;
  readonly cpuSpread: number;
  readonly memorySpread: number;
  /** The overall imbalance. */
  readonly variance: number;
}

function worthOf({ guests, nodes }: Moment, { document, spec, rules }: Task): Worth {
  const nodeOf = (vmid: number) => guests.get(vmid)?.node ?? '';
  const { drainNodes } = spec.placement;
  const undrained = (document.guests ?? []).filter(
    ({ vmid, template }) => !template && matchesAny(drainNodes, nodeOf(vmid)),
  );
  const breaches = (enforcement: OracleRule['enforcement']) =>
    rules
      .filter((rule) => rule.enforcement === enforcement)
      .reduce((sum, rule) => sum + countRuleViolations(rule, nodeOf), 0);
  const counted = [...nodes.values()].filter(
    ({ name, online }) => online && !matchesAny(drainNodes, name) && !matchesAny(spec.exclusions.nodes, name),
  );
  const { cpu, memory } = spec.weights ?? { cpu: 40, memory: 60 };
  const memoryShares = counted.map(
    ({ memoryUsedBytes, memoryTotalBytes }) => memoryUsedBytes / memoryTotalBytes,
  );
  const resources = [
    ...(cpu > 0 ? [counted.map(({ cpu }) => cpu)] : []),
    ...(memory > 0 ? [memoryShares] : []),
  ];
  return {
    unmet: undrained.length + breaches('Required'),
    unfulfilled: breaches('Preferred'),
    spread: Math.max(...resources.map(spreadOf)),
    cpuSpread: cpu > 0 ? spreadOf(counted.map((node) => node.cpu)) : 0,
    memorySpread: memory > 0 ? spreadOf(memoryShares) : 0,
    variance: resources.reduce((sum, shares) => sum + varianceOf(shares), 0),
  };
}

function spreadOf(shares: readonly number[]): number {
  return Math.max(...shares) - Math.min(...shares);
}

function varianceOf(shares: readonly number[]): number {
  const mean = shares.reduce((sum, each) => sum + each, 0) / shares.length;
  return shares.reduce((sum, each) => sum + (each - mean) ** 2, 0);
}

/**
 * Applies the best move until the result is `enough`. Returns the moves, or undefined if the search gets
 * stuck.
 */
function walk(
  start: Moment,
  task: Task,
  mostMoves: number,
  enough: (worth: Worth) => boolean,
): string | undefined {
  const taken: string[] = [];
  const moved = new Set<number>();
  let moment = start;
  let worth = worthOf(start, task);
  while (taken.length < mostMoves) {
    let best: { readonly name: string; readonly vmid: number; readonly moment: Moment } | undefined;
    for (const { vmid, target, next } of possibleMoves(moment, task, moved)) {
      const then = worthOf(next, task);
      const better =
        then.unmet < worth.unmet || (then.unmet === worth.unmet && then.variance < worth.variance);
      if (!better) continue;
      worth = then;
      best = { name: `${vmid} → ${target}`, vmid, moment: next };
    }
    if (best === undefined) return undefined;
    taken.push(best.name);
    moved.add(best.vmid);
    moment = best.moment;
    if (enough(worth)) return taken.join(', ');
  }
  return undefined;
}

function* possibleMoves(moment: Moment, { document, spec, rests, left }: Task, moved: ReadonlySet<number>) {
  for (const guest of moment.guests.values()) {
    const group = [guest.vmid, ...movedWith(document, guest)];
    // The guest with the lowest VMID represents its group.
    if (group.some((vmid) => vmid < guest.vmid || rests.has(vmid) || moved.has(vmid))) continue;
    for (const { name: target } of moment.nodes.values()) {
      if (target === guest.node || group.some((vmid) => left.has(`${vmid} ${target}`))) continue;
      const move = { upid: `${guest.vmid} to ${target}`, vmid: guest.vmid, source: guest.node, target };
      if (brokenRules({ move, moment, document, spec }).length > 0) continue;
      yield { vmid: guest.vmid, target, next: after(moment, document, group, target) };
    }
  }
}

/** Returns the expected state after the guests and their loads have moved to the target. */
function after(moment: Moment, document: ScenarioDocument, vmids: readonly number[], target: string): Moment {
  const guests = new Map(moment.guests);
  const nodes = new Map(moment.nodes);
  const load = (name: string, guest: GuestView, sign: 1 | -1) => {
    const node = nodes.get(name);
    const made = document.guests?.find(({ vmid }) => vmid === guest.vmid);
    if (!node || !made) throw new Error(`there is no ${name}, or no guest ${guest.vmid}`);
    const cpu = guest.status === 'running' ? (guest.cpu * made.cpus) / node.cpus : 0;
    const then: NodeView = {
      ...node,
      cpu: node.cpu + sign * cpu,
      memoryUsedBytes: node.memoryUsedBytes + sign * guest.hostMemoryBytes,
    };
    nodes.set(name, then);
  };
  for (const vmid of vmids) {
    const guest = guests.get(vmid);
    if (!guest) continue;
    load(guest.node, guest, -1);
    load(target, guest, 1);
    guests.set(vmid, { ...guest, node: target });
  }
  return { ...moment, guests, nodes };
}

function share(percent: string): number {
  return parseFloat(percent) / 100;
}
