import type { ScenarioFile } from './document.ts';

/** Returns the reasons of conditions and nodes that a scenario waits for, and therefore covers. */
export function reasonsOf({ steps }: ScenarioFile): readonly string[] {
  return steps.flatMap(({ wait }) =>
    Object.values({ ...wait?.conditions, ...wait?.nodes }).flatMap((state) => state.split(' ').slice(1)),
  );
}

/** Returns the block reasons that a scenario waits for. */
export function blockReasonsOf({ steps }: ScenarioFile): readonly string[] {
  return steps.flatMap(({ wait }) =>
    Object.entries(wait?.blocked ?? {}).flatMap(([reason, count]) => (count === 0 ? [] : [reason])),
  );
}
