// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { equalVms, largeVm, largeVmAlone } from '../../support/closed-loop/uneven-clusters.ts';

for (const extraAddressSpace of ['0', '2Gi']) {
  const tier = extraAddressSpace === '0' ? '' : ' @extended';

  describe(`Optimize on Proxmox VE 8, with an extra address space of ${extraAddressSpace}${tier}`, () => {
    const start = balancedClusters();

    async function movedGuests(scenario: ScenarioDocument): Promise<readonly number[]> {
      const world = await start(scenario);
      await world.pass(20 * MINUTE_MS);
      expect(world.condition('Balanced')).to.include({ reason: 'StrategyExhausted' });
      expect(world.condition('Ready')?.message).not.to.include('lower minimumGain');
      return world.migrations().map(({ vmid }) => vmid);
    }

    it('moves the small VMs off the node of a large VM, and leaves the large VM there', async () => {
      expect(await movedGuests(largeVm(extraAddressSpace))).to.have.members([101, 102]);
    });

    it('moves nothing if a large VM has a node to itself', async () => {
      expect(await movedGuests(largeVmAlone(extraAddressSpace))).to.deep.equal([]);
    });

    it('moves none of four equal VMs on three nodes', async () => {
      expect(await movedGuests(equalVms(extraAddressSpace))).to.deep.equal([]);
    });
  });
}
