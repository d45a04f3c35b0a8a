import { expect } from 'chai';
import { createRandom } from '../../src/lib/random.ts';
import { balancedClusters, HOUR_MS, MINUTE_MS } from '../support/closed-loop/balanced-cluster.ts';
import { followBalanceCommand, freePrintedMemory } from '../support/closed-loop/missing-memory.ts';
import { LOT_SEEDS } from '../support/closed-loop/rounds.ts';
import { liveLabs } from '../support/commands/live-lab.ts';
import { container, nodes, ON_ZFS, ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../support/properties/searches.ts';

/** On these clusters, both the operator and the command must ask for memory. */
const ASKING_SEEDS = [2, 12];
/** Here an amount would not help, because the container that could give it up commits memory for its peak of the week. */
const PEAK_SEED = 1;
const KEPT_SEEDS = [PEAK_SEED, ...ASKING_SEEDS];

/** Draws two to four nodes that are 85 to 90 % full. Two VMs saturate the CPUs of pve1. */
function drawCluster(seed: number) {
  const random = createRandom(seed);
  const between = (low: number, high: number) => low + Math.floor(random() * (high - low + 1));
  const zfsCache = random() < 0.3 ? '6Gi' : '0Gi';
  const hosts = nodes(between(2, 4), 16, '100Gi').map((node) => ({ ...node, zfsCache }));
  const guests = hosts.flatMap(({ name }, at) => {
    const sizes = [between(9, 16), between(9, 16)] as const;
    const restGib = between(83, 88) - sizes[0] - sizes[1] - (zfsCache === '0Gi' ? 0 : 3);
    const vms = sizes.map((gib, position) =>
      vm(100 + 2 * at + position, name, gib, {
        cpus: 8,
        demand: { cpu: at === 0 ? 8 : 3 * random(), memory: `${gib}Gi` },
        ...(random() < 0.2 && ON_ZFS),
      }),
    );
    return [...vms, container(201 + at, name, 100, { demand: { cpu: 0.1, memory: `${restGib}Gi` } })];
  });
  const specs = [
    {},
    {},
    { maxMigrations: 1 },
    { relieveAbove: { memory: '92%' } },
    { load: { window: '10m' } },
  ];
  return { scenario: ordinaryCluster(guests, { nodes: hosts }), spec: specs[between(0, specs.length - 1)] };
}

describe('a guest leaves a node that is out of CPU once the printed amount of memory is free', () => {
  const start = balancedClusters();
  const labs = liveLabs();

  for (const [seed, tier] of taggedSeeds({ extended: KEPT_SEEDS }, LOT_SEEDS)) {
    const { scenario, spec } = drawCluster(seed);
    const isKept = KEPT_SEEDS.includes(seed);

    it(`under the operator, with seed ${seed}${tier}`, async () => {
      const world = await start(scenario, spec);
      await world.pass(6 * MINUTE_MS);
      const text = world.condition('Ready')?.message ?? '';
      const earlier = world.migrations().length;
      const hasLeft = () => world.migrations().some(({ source }, at) => at >= earlier && source === 'pve1');

      const asksForMemory = freePrintedMemory(text, scenario, world.proxmox.control);

      if (isKept) expect(asksForMemory, text).to.equal(seed !== PEAK_SEED);
      const waitMs = text.includes('after an hour') ? 1.2 * HOUR_MS : 25 * MINUTE_MS;
      if (asksForMemory) expect(await world.pass(waitMs, hasLeft), text).to.equal(true);
    });

    it(`under cslb balance, with seed ${seed}${tier}`, async () => {
      const { text, asksForMemory, sources } = await followBalanceCommand(labs, scenario, spec);

      if (isKept) expect(asksForMemory, text).to.equal(seed !== PEAK_SEED);
      if (asksForMemory) expect(sources, text).to.include('pve1');
    });
  }
});
