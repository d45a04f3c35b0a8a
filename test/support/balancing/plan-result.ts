import type { Plan } from '../../../src/balancing/model/plan.ts';

/** Returns why the strategy finds nothing to move, or undefined if the plan has another result. */
export function whyExhausted({ result }: Pick<Plan, 'result'>): string | undefined {
  return result.kind === 'Exhausted' ? result.reason : undefined;
}

/** Returns why the cluster cannot be evaluated, or undefined if it can. */
export function whyUndecided({ result }: Pick<Plan, 'result'>): string | undefined {
  return result.kind === 'Undecided' ? result.reason : undefined;
}
