import type { Mutation } from './conditions.ts';

/** The one change that is in force while a test runs. */
export interface ActiveMutant {
  readonly id: number;
  readonly mutation: Mutation;
  /** A test that evaluates more conditions is in an endless loop. No timer could interrupt a synchronous one. */
  readonly maxEvaluations: number;
}

/** Returns what instrumented code calls during one test. `reached` collects the IDs of the evaluated conditions. */
export function createSwitch(active?: ActiveMutant) {
  const reached = new Set<number>();
  let evaluations = 0;

  /** Returns the constant that replaces the condition, or undefined if the condition is to be evaluated. */
  function constant(id: number): boolean | undefined {
    reached.add(id);
    evaluations += 1;
    if (active && evaluations > active.maxEvaluations) throw new Error('The test is in an endless loop.');
    return active?.id === id && active.mutation !== 'inverted' ? active.mutation === 'true' : undefined;
  }

  function value(id: number, evaluated: unknown): unknown {
    return active?.id === id ? !evaluated : evaluated;
  }

  function predicate(id: number, original: (...args: unknown[]) => unknown) {
    return (...args: unknown[]) => constant(id) ?? value(id, original(...args));
  }

  return { reached, evaluations: () => evaluations, constant, value, predicate };
}
