import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { container, HA, ON_ZFS, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { createDice } from '../soak/dice.ts';

type Range = readonly [number, number];
type Use = { readonly memory: Range; readonly cpu: Range };

interface Kind {
  readonly first: Use;
  readonly others: Use;
  /** What balancing has to achieve. */
  readonly need: 'EvenMemory' | 'CpuRelief' | 'Nothing';
}

const quiet = (...memory: Range): Use => ({ memory, cpu: [0.05, 0.2] });
const halfFull = (...cpu: Range): Use => ({ memory: [0.5, 0.6], cpu });

const KINDS: Readonly<Record<string, Kind>> = {
  'one full node': { first: quiet(0.76, 0.86), others: quiet(0.2, 0.4), need: 'EvenMemory' },
  'a new node': { first: quiet(0, 0), others: quiet(0.74, 0.82), need: 'EvenMemory' },
  'two nodes': { first: quiet(0.72, 0.84), others: quiet(0.1, 0.3), need: 'EvenMemory' },
  'unequal nodes': { first: quiet(0.76, 0.86), others: quiet(0.2, 0.4), need: 'EvenMemory' },
  'one node half busy': { first: halfFull(0.5, 0.56), others: halfFull(0.36, 0.44), need: 'Nothing' },
  'one node out of CPU': { first: halfFull(1, 1.15), others: halfFull(0.05, 0.2), need: 'CpuRelief' },
  'all busy, one out of CPU': { first: halfFull(1, 1.15), others: halfFull(0.51, 0.58), need: 'CpuRelief' },
};

const TRAITS = ['containers', 'HA', 'KSM', 'version 8', 'changing clocks', 'many small guests'] as const;
const HOST_GIB = 2;

export type EverydayCluster = ReturnType<typeof everydayCluster>;

/** Returns a cluster that any balancer should handle. Any 42 consecutive seeds give each kind each trait. */
export function everydayCluster(seed: number) {
  const random = createRandom(seed);
  const { pick, between } = createDice(random);
  const [kind, { first, others, need }] = Object.entries(KINDS)[seed % 7] as [string, Kind];
  // Large clusters are slow to simulate, so they are drawn only in their turn.
  const traits = TRAITS.filter(
    (trait, at) => at === seed % TRAITS.length || (trait !== 'many small guests' && random() < 0.25),
  );
  const isLarge = traits.includes('many small guests');
  const count = kind === 'two nodes' ? 2 : pick(isLarge ? [3] : [3, 3, 4, 5]);
  const [usualGib, cpus] = isLarge ? [256, 64] : [pick([64, 128]), pick([16, 32])];
  const guests: GuestDocument[] = [];

  function fill(node: string, nodeGib: number, use: Use): void {
    const sizes: number[] = [];
    const choices = isLarge ? [2] : [2, 4, 4, 8, 8, 16].filter((gib) => gib <= nodeGib / 8);
    const wantedGib = nodeGib * between(...use.memory) - HOST_GIB;
    const fitting = () => choices.filter((gib) => gib + 0.9 * sumBy(sizes, Number) <= wantedGib);
    while (fitting().length > 0) sizes.push(pick(fitting()));
    // Every second guest is nearly idle.
    const drawn = sizes.map((gib, at) => ({ gib, part: at % 2 === 1 ? 0.03 : between(0.6, 1.4) }));
    const cpusPerPart = (cpus * between(...use.cpu)) / sumBy(drawn, ({ part }) => part);
    for (const [at, { gib, part }] of drawn.entries()) {
      const demand = { cpu: part * cpusPerPart, memory: `${Math.round(gib * between(0.8, 0.94) * 1024)}Mi` };
      const own = { cpus: Math.min(cpus, Math.max(2, Math.ceil(1.3 * demand.cpu))), demand };
      guests.push(
        traits.includes('containers') && at % 4 === 3
          ? container(100 + guests.length, node, gib, { ...own, ...ON_ZFS })
          : vm(100 + guests.length, node, gib, { ...own, ...(traits.includes('HA') && HA) }),
      );
    }
  }

  const nodes = Array.from({ length: count }, (_, at) => {
    const name = `pve${at + 1}`;
    const gib = kind === 'unequal nodes' && at === 0 ? usualGib * pick([0.5, 2]) : usualGib;
    fill(name, gib, at === 0 ? first : others);
    return { name, cpus, memory: `${gib}Gi`, ksmShare: traits.includes('KSM') ? 0.1 : 0 };
  });
  const version = traits.includes('version 8') ? '8.4' : '9.2';
  return {
    title: `${kind}, with ${traits.join(' and ')}`,
    need,
    isLarge,
    scenario: ordinaryCluster(guests, { cluster: { name: 'lab', version }, nodes, taskRetention: 1_000 }),
    /** Returns the clock speed that a node reports next. */
    nextMhz: () => (traits.includes('changing clocks') ? between(800, 4_000) : 2_600),
  };
}
