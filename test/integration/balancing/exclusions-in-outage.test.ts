import { expect } from 'chai';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import {
  type BalancedCluster,
  balancedClusters,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

/** Proxmox forgets a silent node's statistics, and with them its guests' names, after five minutes. */
const WHILE_MS = 12 * MINUTE_MS;
const GUESTS = [vm(100, 'pve1', 4), vm(200, 'pve2', 4), container(300, 'pve3', 4, { name: 'vault' })];

const OUTAGES: Readonly<Record<string, (world: BalancedCluster, isOut: boolean) => void>> = {
  'is offline': ({ proxmox: { control } }, isOut) =>
    isOut ? control.setNodeOffline('pve3') : control.setNodeOnline('pve3'),
  'reports no statistics': ({ proxmox }, isOut) => proxmox.control.freezeStatistics('pve3', isOut),
};

const warningsOf = ({ api }: BalancedCluster) =>
  api
    .all<StoredPolicy & { reason: string; note: string }>('Event')
    .flatMap(({ reason, note }) => (reason === 'ExclusionUnmatched' ? [note] : []));

describe('a policy that excludes a pool without guests @extended', () => {
  const start = balancedClusters();

  async function warningsFor(pool: string) {
    const pools = [{ name: 'ci-runners' }, { name: 'prod' }, { name: 'prod/db' }];
    const guests = [...GUESTS, vm(101, 'pve1', 1, { pool: 'prod/db' })];
    const world = await start(ordinaryCluster(guests, { pools }), { exclusions: { pools: [pool] } });
    await world.pass(MINUTE_MS);
    return warningsOf(world);
  }

  it('gets no Warning if the pool exists', async () => {
    expect(await warningsFor('ci-runners')).to.deep.equal([]);
  });

  it("gets a Warning with the pool's name if the entry is misspelled", async () => {
    expect((await warningsFor('ci-runner')).join()).to.include('ci-runner (did you mean ci-runners?)');
  });

  it('gets a Warning if the guests are in a nested pool, which the entry does not exclude', async () => {
    expect((await warningsFor('prod')).join()).to.include('matches no guest: prod');
  });
});

for (const [outage, setOutage] of Object.entries(OUTAGES)) {
  describe(`while the node of an excluded guest ${outage}, a policy @extended`, () => {
    const start = balancedClusters();

    async function startOutage(exclusions: object): Promise<BalancedCluster> {
      const world = await start(ordinaryCluster(GUESTS, { nodes: nodes(3, 8, '32Gi') }), { exclusions });
      await world.pass(MINUTE_MS);
      setOutage(world, true);
      await world.pass(WHILE_MS);
      return world;
    }

    it('gets no Warning about correct exclusions, also after a restart and an unrelated edit', async () => {
      const exclusions = { names: ['vault'], types: ['lxc'] };
      const world = await startOutage(exclusions);
      await Promise.all([world.operator.restart('ByKill', 1_000), world.pass(WHILE_MS)]);
      world.edit({ spec: { exclusions, maxMigrations: 2 } });
      await world.pass(MINUTE_MS);

      expect(warningsOf(world)).to.deep.equal([]);
    });

    it('gets no further Warning about an earlier typo, also when the node returns', async () => {
      const world = await startOutage({ names: ['vault', 'lion'] });
      setOutage(world, false);
      await world.pass(WHILE_MS);

      expect(warningsOf(world)).to.deep.equal([
        'In spec.exclusions, `names` has an entry that matches no guest: lion.',
      ]);
    });

    it('gets a Warning about a new typo, which admits that some guests were not read', async () => {
      const world = await startOutage({});
      world.edit({ spec: { exclusions: { names: ['lion'] } } });
      await world.pass(WHILE_MS);

      expect(warningsOf(world)).to.deep.equal([
        'In spec.exclusions, `names` has an entry that matches no guest so far (some guests cannot be read at present): lion.',
      ]);
    });
  });
}
