import type { Guest, OnlineNode } from '../../../src/balancing/model/cluster.ts';
import { matchesAnyGlob } from '../../../src/lib/text/glob.ts';
import type { PlannerCase } from '../case.ts';
import {
  busyCpusTaken,
  cpusOf,
  createAdditiveCluster,
  isOnline,
  memoryTaken,
} from '../oracle/additive-cluster.ts';
import { whyItMustNotEnter } from '../oracle/may-enter.ts';
import { whyItMustStay } from '../oracle/may-leave.ts';
import { type OracleRule, requiredRules, violationsOf } from '../oracle/placement-rules.ts';
import { fixedCostBytes, localBytesOf, type OracleMigration } from '../oracle/verdict.ts';
import { createProblem, type Problem } from './problem.ts';

/** A case's optimization problem, with the mapping from its variables to guest placements. */
export interface LeastCostProblem {
  readonly problem: Problem;
  readonly choices: readonly Choice[];
  /**
   * Returns the variables that are 1 in a plan's final placement. The plan may move a guest more than once.
   */
  variablesOf(migrations: readonly OracleMigration[]): readonly number[];
}

type Term = [variable: number, factor: number];

export interface Choice extends OracleMigration {
  readonly variable: number;
}

const GIB = 2 ** 30;

/**
 * Formulates the cheapest placement as a mixed-integer program, with costs in GiB. Spreads must be within the
 * tolerance, required rules satisfied, drained nodes empty, and no target overfilled.
 *
 * Migration order, intermediate capacity and repeated moves are ignored, so the optimum is a lower bound for
 * any plan that meets these goals.
 */
export function leastCostProblem({ cluster, settings }: PlannerCase): LeastCostProblem {
  const problem = createProblem();
  const state = createAdditiveCluster(cluster);
  const rules = requiredRules(cluster, settings);
  const places = (vmid: number) => [state.nodeOf(vmid) ?? ''];
  const unbroken = rules.filter((rule) => rule.type === 'Affinity' && violationsOf(rule, places) === 0);
  const fixed = new Set(unbroken.flatMap(({ vmids }) => (vmids.length > 1 ? vmids : [])));
  const moment = { cluster, settings, rules: rules.filter(({ type }) => type === 'Pin'), places };
  const online = cluster.nodes.filter(isOnline);
  const isDrained = ({ name }: OnlineNode) => matchesAnyGlob(settings.placement.drainNodes, name);
  const counted = online.filter(
    (node) => !isDrained(node) && !matchesAnyGlob(settings.exclusions.nodes, node.name),
  );
  const localBytes = localBytesOf(cluster);
  const choices: Choice[] = [];
  const departures: { readonly guest: Guest; readonly variable: number }[] = [];

  const movable = cluster.guests.filter(
    (guest) => !fixed.has(guest.vmid) && whyItMustStay(guest, guest.node, cluster, settings) === undefined,
  );
  for (const guest of movable) {
    const cost = (memoryTaken(guest) + localBytes(guest) + fixedCostBytes(guest)) / GIB;
    const own = counted
      .filter(({ name }) => whyItMustNotEnter(guest, guest.node, name, moment) === undefined)
      .map(({ name }) => ({
        vmid: guest.vmid,
        source: guest.node,
        target: name,
        variable: problem.addBinary(0),
      }));
    choices.push(...own);
    const mustLeave = matchesAnyGlob(settings.placement.drainNodes, guest.node) || isMisplaced(guest, rules);
    if (own.length > 0) {
      const leaves = problem.addBinary(cost);
      if (mustLeave) problem.addRow([[leaves, 1]], 1, 1);
      problem.addRow([...own.map(({ variable }): Term => [variable, 1]), [leaves, -1]], 0, 0);
      departures.push({ guest, variable: leaves });
    }
  }
  addSpreads();
  addRoom();
  for (const rule of rules) addRule(rule);
  return { problem: problem.data(), choices, variablesOf };

  function variablesOf(migrations: readonly OracleMigration[]): readonly number[] {
    const ends = new Map(migrations.map(({ vmid, target }) => [vmid, target]));
    const chosen = choices.filter(({ vmid, target }) => ends.get(vmid) === target);
    const moved = new Set(chosen.map(({ vmid }) => vmid));
    const left = departures.filter(({ guest }) => moved.has(guest.vmid));
    return [...chosen, ...left].map(({ variable }) => variable);
  }

  /** Returns the terms by which the choices change a node's load. */
  function loadTerms(node: OnlineNode, taken: (guest: Guest) => number, scale: number) {
    return choices.flatMap(({ vmid, source, target, variable }): Term[] => {
      const guest = state.guest(vmid);
      const amount = guest === undefined ? 0 : taken(guest) / scale;
      if (amount === 0) return [];
      if (target === node.name) return [[variable, amount]];
      return source === node.name ? [[variable, -amount]] : [];
    });
  }

  function addSpreads(): void {
    if (counted.length < 2) return;
    if (settings.weights.memory > 0) {
      addSpread(
        memoryTaken,
        (node) => node.stats.memoryTotalBytes,
        (node) => state.load(node.name).memoryBytes,
      );
    }
    if (settings.weights.cpu > 0) {
      addSpread(busyCpusTaken, cpusOf, (node) => state.load(node.name).busyCpus);
    }
  }

  /**
   * Constrains all node loads to a band as wide as the tolerance. The other rows are redundant because the
   * mean load is known, but they help the solver prove tighter bounds.
   */
  function addSpread(
    taken: (guest: Guest) => number,
    capacityOf: (node: OnlineNode) => number,
    usedOf: (node: OnlineNode) => number,
  ): void {
    const { tolerance } = settings;
    const arriving = departures.filter(({ guest }) => counted.every(({ name }) => name !== guest.node));
    const used = sumOf(counted, usedOf) + sumOf(arriving, ({ guest }) => taken(guest));
    const mean = used / sumOf(counted, capacityOf);
    const lowest = problem.addContinuous(Math.max(0, mean - tolerance), mean);
    for (const node of counted) {
      const capacity = capacityOf(node);
      const share = usedOf(node) / capacity;
      const terms = loadTerms(node, taken, capacity);
      problem.addRow([...terms, [lowest, -1]], -share, tolerance - share);
      problem.addRow(terms, mean - tolerance - share, mean + tolerance - share);
      const leaving = departures
        .filter(({ guest }) => guest.node === node.name)
        .map(({ guest, variable }): Term => [variable, taken(guest) / capacity]);
      const entering = terms.filter(([, factor]) => factor > 0);
      if (share > mean + tolerance)
        problem.addRow(leaving, share - mean - tolerance, Number.POSITIVE_INFINITY);
      if (share < mean - tolerance)
        problem.addRow(entering, mean - tolerance - share, Number.POSITIVE_INFINITY);
    }
  }

  function addRoom(): void {
    for (const node of counted) {
      const { memoryTotalBytes } = node.stats;
      const used = state.load(node.name).memoryBytes;
      const incoming = cluster.incoming
        .filter((each) => each.node === node.name)
        .reduce((sum, { bytes }) => sum + bytes, 0);
      const limit = memoryTotalBytes * (1 - settings.placement.memoryReserveFraction) - incoming;
      // A node that is too full from the start may stay so, as long as it receives nothing.
      const most = Math.max(limit, used) - used;
      problem.addRow(loadTerms(node, memoryTaken, GIB), Number.NEGATIVE_INFINITY, most / GIB);
    }
  }

  /** Expresses whether the guest ends on the node, as the current value (1 or 0) plus the choices' terms. */
  function presence(vmid: number, node: string): { readonly now: number; readonly terms: Term[] } {
    const at = state.nodeOf(vmid);
    const terms = choices
      .filter((choice) => choice.vmid === vmid && (choice.target === node || at === node))
      .map(({ variable }): Term => [variable, at === node ? -1 : 1]);
    return { now: at === node ? 1 : 0, terms };
  }

  function addRule({ type, vmids }: OracleRule): void {
    if (type === 'Pin') return;
    if (type === 'Spread') throw new Error('The exact solver knows no Spread.');
    const together = type === 'Affinity' ? counted.map(() => problem.addBinary(0)) : [];
    if (type === 'Affinity' && vmids.length > 1) {
      problem.addRow(
        together.map((variable) => [variable, 1]),
        1,
        1,
      );
    }
    for (const [index, node] of counted.entries()) {
      const present = vmids.map((vmid) => presence(vmid, node.name));
      if (type === 'AntiAffinity') {
        const now = present.reduce((sum, each) => sum + each.now, 0);
        const terms = present.flatMap((each) => each.terms);
        if (terms.length > 0) problem.addRow(terms, Number.NEGATIVE_INFINITY, 1 - now);
      } else if (vmids.length > 1) {
        for (const { now, terms } of present) {
          problem.addRow([...terms, [together[index] ?? 0, -1]], -now, -now);
        }
      }
    }
  }
}

/** Whether the guest is on a node that a Pin rule forbids. */
function isMisplaced({ vmid, node }: Guest, rules: readonly OracleRule[]): boolean {
  return rules.some(
    ({ type, vmids, nodes }) => type === 'Pin' && vmids.includes(vmid) && !nodes.includes(node),
  );
}

function sumOf<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((sum, item) => sum + value(item), 0);
}
