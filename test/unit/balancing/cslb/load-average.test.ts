import { expect } from 'chai';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

describe('Cslb on a node of 16 cores with a load average of 18', () => {
  /** Returns the guests that move if the node's two VMs keep these numbers of CPUs busy, and the host the rest. */
  function movedGuests(nodeBusyCpus: number, guestsBusyCpus: readonly number[]): readonly number[] {
    const nodes = [node('pve1', { load: 18, cpuUsedShare: nodeBusyCpus / 32 }), node('pve2'), node('pve3')];
    const guests = guestsBusyCpus.map((busyCpus, at) =>
      guest(101 + at, 'pve1', { cpuCount: 16, cpuUsedShare: busyCpus / 16, memoryBytes: 0 }),
    );
    const { migrations } = makePlan(cluster({ nodes, guests }), balanceSettings(policySpec()));
    return migrations.map(({ vmid }) => vmid);
  }

  it('leaves a VM with 9 busy CPUs that causes the whole load average, which would overload any target', () => {
    expect(movedGuests(9, [9, 0])).to.deep.equal([]);
  });

  it('moves a VM with 9 busy CPUs if the host causes the other half of the load average', () => {
    expect(movedGuests(18, [9, 0])).to.deep.equal([101]);
  });

  it('leaves two VMs that cause the load average together, because the CPUs have room', () => {
    expect(movedGuests(9, [4.5, 4.5])).to.deep.equal([]);
  });
});
