import { type Assignment, cloneAssignment, currentAssignment, moveUnit } from './assignment.ts';
import { at } from './figures.ts';
import { mayMigrate } from './may-move.ts';
import { type MigrationOrder, orderOf, type Step } from './migration-order.ts';
import type { Problem } from './problem.ts';
import type { Search } from './search.ts';

/** The maximum number of unit-node pairs. Above it, the beam search takes too long. */
const MOST_PAIRS = 1_000;
const MOST_STEPS = 10;
/** The beam width: how many paths are kept at each step. */
const WIDTH = 40;

/** A feasible sequence of migrations and the resulting assignment. */
interface Way {
  readonly migrations: readonly Step[];
  readonly reached: Assignment;
}

interface Continuation {
  readonly way: Way;
  readonly step: Step;
  readonly unmet: number;
  readonly room: number;
}

/**
 * Runs a beam search for migrations that repair rules and drain nodes. It helps on nearly full clusters, in
 * which guests block each other's moves. It prefers paths that concentrate free memory on one node. Returns
 * undefined for a large cluster.
 */
export function searchStepByStep(problem: Problem, search: Search): MigrationOrder | undefined {
  if (problem.units.length * problem.nodes.length > MOST_PAIRS) return undefined;
  let ways: readonly Way[] = [{ migrations: [], reached: currentAssignment(problem) }];
  let best = ways[0];
  const seen = new Set<string>();
  for (let length = 0; length < MOST_STEPS && best?.reached.unmet !== 0 && !search.isStopped(); length += 1) {
    const steps = ways.flatMap((way) => stepsFrom(way));
    steps.sort((one, other) => one.unmet - other.unmet || other.room - one.room);
    const next: Way[] = [];
    for (const { way, step } of steps) {
      if (next.length === WIDTH) break;
      const reached = cloneAssignment(way.reached);
      moveUnit(reached, step.unit, step.target);
      const key = reached.place.join();
      if (seen.has(key)) continue;
      seen.add(key);
      next.push({ migrations: [...way.migrations, step], reached });
    }
    ways = next;
    const [first] = ways;
    if (first !== undefined && first.reached.unmet < (best?.reached.unmet ?? 0)) best = first;
  }
  return best && orderOf(best.migrations, best.reached);
}

function stepsFrom(way: Way): readonly Continuation[] {
  const { reached } = way;
  const { problem, place } = reached;
  const steps: Continuation[] = [];
  for (const unit of problem.units.keys()) {
    const source = at(place, unit);
    if (problem.held[unit] === 1) continue;
    for (const target of problem.nodes.keys()) {
      if (target === source || !mayMigrate(reached, unit, target)) continue;
      moveUnit(reached, unit, target);
      const step = { unit, source, target };
      steps.push({ way, step, unmet: reached.unmet, room: gatheredRoom(reached) });
      moveUnit(reached, unit, source);
    }
  }
  return steps;
}

/** Returns a score that is higher if the free memory is concentrated on fewer nodes. */
function gatheredRoom({ problem, free }: Assignment): number {
  return problem.mayReceive.reduce(
    (sum, receives, node) => (receives ? sum + Math.max(0, at(free, node)) ** 2 : sum),
    0,
  );
}
