// @extended
import { expect } from 'chai';
import {
  balancedClusters,
  CONTROL_PLANE_TAG,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { highest } from '../../support/closed-loop/full-cluster.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const membersOn = (hosts: readonly number[]) =>
  hosts.map((host, position) =>
    vm(100 + position, `pve${host}`, 8, {
      cpus: 6,
      tags: [CONTROL_PLANE_TAG],
      demand: { cpu: 3.4, memory: '6Gi' },
    }),
  );

describe('the whole operator with more control-plane VMs than hosts', () => {
  const start = balancedClusters();

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`spreads seven VMs from 5/1/1 to 3/2/2 under ${strategy}, and then advises no migration${searchUnless(strategy === 'Cslb')}`, async () => {
      const { judge: _, ...scenario } = ordinaryCluster(membersOn([1, 1, 1, 1, 1, 2, 3]));
      const world = await start(scenario, { strategy });
      await world.pass(15 * MINUTE_MS);
      expect(world.nodes().map(({ guests }) => guests.length)).to.deep.equal([3, 2, 2]);
      expect(highest(world, 'cpu')).to.be.below(0.9);
      expect(world.condition('Ready')?.message).not.to.include('qm migrate');
    });
  }

  it('advises no migration to a host that has its even share, while the emptier host is full', async () => {
    const filler = vm(300, 'pve3', 56, { demand: { cpu: 1, memory: '55Gi' } });
    const guests = [...membersOn([1, 1, 1, 1, 2, 2]), filler];
    const { judge: _, ...scenario } = ordinaryCluster(guests, { nodes: nodes(3, 16, '64Gi') });
    const world = await start(scenario, { strategy: 'Cslb' });
    await world.pass(MINUTE_MS);
    expect(world.condition('Ready')?.message)
      .to.include('to pve3 once that is possible')
      .and.not.include('qm migrate');
  });
});
