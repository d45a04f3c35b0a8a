import { limitsFor, limitsThatHold } from '../../constraints/target-limits.ts';
import type { Resource } from '../../model/plan.ts';
import type { Problem } from '../problem/problem.ts';
import { type Assignment, currentAssignment } from '../state/assignment.ts';
import { fullResources } from '../state/full-nodes.ts';
import { withoutBrokenPreferences, withoutCpuRelief } from './relaxed-problem.ts';

/** Returns the problem with an exception, or undefined if the best assignment so far has no need for it. */
type Exception = (problem: Problem, best: Assignment) => Problem | undefined;

/** The limits that give way to urgent goals, the most harmless first (docs/development/decisions/committed-memory.md). */
export const URGENT_EXCEPTIONS: readonly Exception[] = [
  useGrowthCommitment,
  useAllCommitments,
  useSaturatedTargets,
];

/** The limits that some relief need not keep. Whatever is lifted for CPU is lifted for memory too. */
const LIFTED_LIMITS = limitsThatHold('Lifted', 'MemoryRelief');

function useGrowthCommitment(problem: Problem, best: Assignment): Problem | undefined {
  if (!hasLiftedBudget(problem) || !lacks('cpu', best)) return undefined;
  return { ...onlyUrgentGoals(problem), limits: limitsFor('CpuRelief') };
}

function useAllCommitments(problem: Problem, best: Assignment): Problem | undefined {
  if (!hasLiftedBudget(problem) || (best.unmet === 0 && !lacks('memory', best))) return undefined;
  return { ...withoutCpuRelief(onlyUrgentGoals(problem)), limits: limitsFor('MemoryRelief') };
}

function useSaturatedTargets(problem: Problem, best: Assignment): Problem | undefined {
  if (problem.saturated === undefined || !lacks('memory', best)) return undefined;
  return {
    ...withoutCpuRelief(onlyUrgentGoals(problem)),
    limits: limitsFor('MemoryRelief'),
    allowsSaturatedTargets: true,
  };
}

function hasLiftedBudget({ budgets }: Problem): boolean {
  return budgets.some(({ limit }) => LIFTED_LIMITS.includes(limit));
}

function onlyUrgentGoals(problem: Problem): Problem {
  const keepsHeadroom = currentAssignment(problem).unmet === 0;
  return { ...withoutBrokenPreferences(problem), evensOutLoad: false, keepsHeadroom };
}

function lacks(resource: Resource, assignment: Assignment): boolean {
  return assignment.problem.nodes.some((_, node) =>
    fullResources(assignment, node).some((full) => full.resource === resource),
  );
}
