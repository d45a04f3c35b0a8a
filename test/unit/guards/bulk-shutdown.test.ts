import { expect } from 'chai';
import { byOperator } from '../../support/guards/balancers.ts';

const bulkShutdown = { action: 'Bulk Shutdown', node: 'pve6' };

describe("a policy during the datacenter's Bulk Shutdown", () => {
  it('reports the task in a dry run too', async () => {
    const balancer = byOperator({ mode: 'DryRun' });
    Object.assign(balancer.proxmox, { bulkShutdown });
    await balancer.run(1);
    expect(balancer.status().activity).to.equal('BulkShutdown');
  });

  it('migrates soon after the task has ended, however long its interval is', async () => {
    const balancer = byOperator({ interval: '2h' });
    Object.assign(balancer.proxmox, { bulkShutdown });
    expect(await balancer.run(1)).to.deep.equal([]);
    Object.assign(balancer.proxmox, { bulkShutdown: undefined });
    expect(await balancer.run(180)).not.to.have.lengthOf(0);
  });
});
