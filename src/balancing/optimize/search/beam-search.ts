import { sumBy } from '../../../lib/collections.ts';
import { type MigrationOrder, orderOf, type UnitMove } from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, cloneAssignment, currentAssignment, moveUnit } from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import { mayMigrate } from '../state/may-move.ts';

/**
 * The maximum problem size, as the number of nodes times the number of units. For larger problems, the beam
 * search takes too long.
 */
const MAX_PAIRS = 1_000;
const MAX_PATH_LENGTH = 10;
/** The beam width: how many paths are kept at each length. */
const BEAM_WIDTH = 40;

/** A feasible sequence of migrations and the resulting assignment. */
interface Path {
  readonly migrations: readonly UnitMove[];
  readonly reached: Assignment;
}

interface Continuation {
  readonly path: Path;
  readonly move: UnitMove;
  readonly unmet: number;
  readonly concentration: number;
}

/**
 * Runs a beam search for migrations that repair rules and drain nodes. It helps on nearly full clusters, in
 * which guests block each other's moves. It prefers paths that concentrate free memory on one node. Returns
 * undefined for a large cluster.
 */
export function beamSearch(problem: Problem, deadlines: Deadlines): MigrationOrder | undefined {
  if (problem.units.length * problem.nodes.length > MAX_PAIRS) return undefined;
  let best: Path = { migrations: [], reached: currentAssignment(problem) };
  let paths = [best];
  const seen = new Set<string>();
  for (
    let length = 0;
    length < MAX_PATH_LENGTH && best.reached.unmet !== 0 && !deadlines.isStopped();
    length += 1
  ) {
    const continuations = paths.flatMap(continuationsOf);
    continuations.sort((one, other) => one.unmet - other.unmet || other.concentration - one.concentration);
    const next: Path[] = [];
    for (const { path, move } of continuations) {
      if (next.length === BEAM_WIDTH) break;
      const reached = cloneAssignment(path.reached);
      moveUnit(reached, move.unit, move.target);
      const key = reached.place.join();
      if (seen.has(key)) continue;
      seen.add(key);
      next.push({ migrations: [...path.migrations, move], reached });
    }
    paths = next;
    const [first] = paths;
    if (first !== undefined && first.reached.unmet < best.reached.unmet) best = first;
  }
  return orderOf(best.migrations, best.reached);
}

function continuationsOf(path: Path): readonly Continuation[] {
  const { reached } = path;
  const { problem, place } = reached;
  const continuations: Continuation[] = [];
  for (const unit of problem.units.keys()) {
    const source = at(place, unit);
    if (problem.held[unit] === 1) continue;
    for (const target of problem.nodes.keys()) {
      if (target === source || !mayMigrate(reached, unit, target)) continue;
      moveUnit(reached, unit, target);
      const move = { unit, source, target };
      continuations.push({ path, move, unmet: reached.unmet, concentration: memoryConcentration(reached) });
      moveUnit(reached, unit, source);
    }
  }
  return continuations;
}

/** Returns a score that is higher if the free memory is concentrated on fewer nodes. */
function memoryConcentration({ problem, free }: Assignment): number {
  return sumBy(free.keys(), (node) => (problem.mayReceive[node] ? Math.max(0, at(free, node)) ** 2 : 0));
}
