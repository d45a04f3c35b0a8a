import { expect } from 'chai';
import { byOperator } from '../../support/guards/balancers.ts';
import { FIRST, ONLY_FIRST, showGuest, showNode, using } from '../../support/guards/small-cluster.ts';

describe('when it plans, the operator', () => {
  it('examines at most 100 guests for one plan, and leaves the others to the next', async () => {
    const { proxmox, run, status } = byOperator({
      ...{ mode: 'DryRun', strategy: 'Optimize', tolerance: '100%', maxMigrations: 200 },
      placement: { drainNodes: ['pve3'] },
    });
    proxmox.removeGuest(301);
    for (let vmid = 1_000; vmid < 1_101; vmid += 1) {
      proxmox.addGuest(vmid, 'pve3', { status: 'stopped' });
      proxmox.uncached.add(vmid);
    }
    await run(1);
    expect(proxmox.calls.filter((call) => call === 'examineGuest')).to.have.lengthOf(100);
    expect(status().plan?.migrationCount).to.equal(100);
  });

  for (const [resource, threshold, stats] of [
    ['cpu', '95%', { cpuUsedShare: 0.94 }],
    ['memory', '92%', using(91.5)],
  ] as const) {
    it(`relieves a node just below relieveAbove.${resource} only if the policy does not set that field`, async () => {
      function requestsWith(relieveAbove: object) {
        const { proxmox, run } = byOperator({ ...ONLY_FIRST, tolerance: '99%', relieveAbove });
        showNode(proxmox, 'pve1', stats);
        showGuest(proxmox, 101, { cpuCount: 8, cpuUsedShare: 0.8 });
        return run(1);
      }
      expect(await requestsWith({})).to.deep.equal([FIRST]);
      expect(await requestsWith({ [resource]: threshold })).to.deep.equal([]);
    });
  }
});
