import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';

/** Returns how full the node's memory is if `freeBytes` are available to guests (see `MemoryBudget.free`). */
export function memoryShare({ nodes, memoryBudget }: Problem, node: number, freeBytes: number): number {
  return 1 - (freeBytes + at(memoryBudget.reserved, node)) / (nodes[node]?.stats.memoryTotalBytes ?? 1);
}

/**
 * Whether a migration for the load may leave its target with only `freeBytes` available. It must not leave
 * the target nearly out of memory, unless the source or the target was at least as full before the plan.
 */
export function leavesHeadroom(
  problem: Problem,
  { source, target }: { readonly source: number; readonly target: number },
  freeBytes: number,
): boolean {
  const before = (node: number) => memoryShare(problem, node, at(problem.memoryBudget.free, node));
  const after = memoryShare(problem, target, freeBytes);
  return after <= problem.tightMemory || after <= before(source) || after <= before(target);
}
