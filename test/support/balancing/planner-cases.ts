import fc from 'fast-check';
import type { PlannerCase } from '../../../bench/planner/case.ts';
import { FAMILIES } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { memoryDemandBytes } from '../../../src/balancing/load/load.ts';
import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { anyCluster, anyPlacement, anySettings, realistic } from './cluster-arbitraries.ts';
import { loaded, vm } from './loaded-cluster.ts';
import { optimize } from './placement-settings.ts';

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
 * local disks, and guests that free less memory than they take.
 */
export const unconstrainedCase: fc.Arbitrary<PlannerCase> = fc
  .record({ cluster: anyCluster(realistic), settings: anySettings, placement: anyPlacement })
  .map(({ cluster, settings, placement }) => ({
    name: 'strange',
    family: 'strange',
    cluster: { ...cluster, guests: cluster.guests.map((guest) => retaining(guest, (guest.vmid % 3) / 4)) },
    settings: { ...settings, strategy: 'Optimize' as const, placement },
    reachable: false,
  }));

/** Makes the guest's node keep this fraction of its memory when it leaves, as with KSM or on Proxmox VE 8. */
function retaining(guest: Guest, fraction: number): Guest {
  return { ...guest, memoryRetainedBytes: fraction * memoryDemandBytes(guest) };
}

/** Returns a drain into two nodes that have room for most of its guests. Each guest frees less than it takes. */
export function tightDrain(seed: number): PlannerCase {
  const random = createRandom(seed);
  const guestsOf = (node: number, count: number, totalGib: number) => {
    const parts = Array.from({ length: count }, () => 0.3 + random());
    const gibPerPart = totalGib / sumBy(parts, (part) => part);
    return parts.map((part, at) =>
      retaining(vm(100 * node + at, `pve${node}`, part * gibPerPart), 0.3 * random()),
    );
  };
  const guests = [...guestsOf(1, 4, 55), ...guestsOf(2, 7, 80), ...guestsOf(3, 7, 80)];
  return printedByName({
    name: `tightDrain(${seed})`,
    family: 'strange',
    cluster: loaded(['pve1', 'pve2', 'pve3'], guests),
    settings: optimize({ tolerance: 1, placement: { drainNodes: ['pve1'] } }),
    reachable: false,
  });
}
