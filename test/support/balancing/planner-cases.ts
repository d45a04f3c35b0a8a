import fc from 'fast-check';
import type { PlannerCase } from '../../../bench/planner/case.ts';
import { FAMILIES } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { anyCluster, anyPlacement, anySettings, realistic } from './cluster-arbitraries.ts';

/** Realistic clusters from the benchmark's families. */
export const plannerCase: fc.Arbitrary<PlannerCase> = fc
  .record({
    family: fc.constantFrom(...FAMILIES),
    nodes: fc.integer({ min: 2, max: 6 }),
    guestsPerNode: fc.integer({ min: 2, max: 7 }),
    seed: fc.nat({ max: 1_000_000 }),
    maxMigrations: fc.constantFrom(3, 1_000),
  })
  .map(({ family, nodes, guestsPerNode, seed, maxMigrations }) => {
    const made = generateCase(family, { nodes, guests: nodes * guestsPerNode }, seed);
    return printedByName({ ...made, settings: { ...made.settings, maxMigrations } });
  });

/**
 * Makes a counterexample print as its name, which is enough to regenerate it. The full case would fill a
 * screen.
 */
export function printedByName(made: PlannerCase): PlannerCase {
  const text = `${made.name}, at most ${made.settings.maxMigrations} migrations`;
  return Object.assign(made, { [fc.toStringMethod]: () => text });
}

/**
 * Any case that the model allows, with unmovable guests, unavailable nodes, unrelated HA and policy rules,
 * and local disks.
 */
export const unconstrainedCase: fc.Arbitrary<PlannerCase> = fc
  .record({ cluster: anyCluster(realistic), settings: anySettings, placement: anyPlacement })
  .map(({ cluster, settings, placement }) => ({
    name: 'strange',
    family: 'strange',
    cluster,
    settings: { ...settings, strategy: 'Optimize' as const, placement },
    reachable: false,
  }));
