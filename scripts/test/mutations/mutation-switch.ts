import type { Mutation } from './conditions.ts';

/** The one change that is in force while a test runs. */
export interface ActiveMutant {
  readonly id: number;
  readonly mutation: Mutation;
  /** A test that evaluates more conditions is in an endless loop. No timer could interrupt a synchronous one. */
  readonly maxEvaluations: number;
}

export type MutationSwitch = ReturnType<typeof createSwitch>;

/** Returns what instrumented code calls during one test, and what the test has evaluated. */
export function createSwitch(active?: ActiveMutant) {
  const [wasTrue, wasFalse] = [new Set<number>(), new Set<number>()];
  let evaluations = 0;

  /** Returns the constant that replaces the condition, or undefined if the condition is to be evaluated. */
  function constant(id: number): boolean | undefined {
    evaluations += 1;
    if (active && evaluations > active.maxEvaluations) throw new Error('The test is in an endless loop.');
    return active?.id === id && active.mutation !== 'inverted' ? active.mutation === 'true' : undefined;
  }

  function value(id: number, evaluated: unknown): unknown {
    if (!active) (evaluated ? wasTrue : wasFalse).add(id);
    return active?.id === id ? !evaluated : evaluated;
  }

  function predicate(id: number, original: (...args: unknown[]) => unknown) {
    return (...args: unknown[]) => constant(id) ?? value(id, original(...args));
  }

  /** Whether a mutation would have changed a result of the condition. */
  function isChangedBy(id: number, mutation: Mutation): boolean {
    return (mutation !== 'true' && wasTrue.has(id)) || (mutation !== 'false' && wasFalse.has(id));
  }

  return { evaluations: () => evaluations, isChangedBy, constant, value, predicate };
}
