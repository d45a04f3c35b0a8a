import { expect } from 'chai';
import { packLoads } from '../../../src/balancing/load/load-history.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { byOperator } from '../../support/guards/balancers.ts';
import { NODE_COUNT, showNode, using } from '../../support/guards/small-cluster.ts';

describe('a waiting relief of a full node whose load has fallen', () => {
  async function afterDip(isStoredWithBasis = true) {
    const balancer = byOperator({ mode: 'Approve', interval: '2m' });
    const { proxmox, run, status, remember } = balancer;
    showNode(proxmox, 'pve1', using(95));
    await run(1);
    const { basis, ...plan } = status().plan ?? expect.fail('No plan waits.');
    expect(basis?.relieves).to.deep.include({ node: 'pve1', resource: 'memory', isAboveLimit: true });
    if (!isStoredWithBasis) {
      remember({ ...status(), plan });
      await run(150);
    }
    for (let node = 1; node <= NODE_COUNT; node += 1)
      showNode(proxmox, `pve${node}`, { ...using(50), cpuUsedShare: 0.2, loadAverage: [3, 3, 3] });
    return { ...balancer, id: plan.id };
  }

  it('waits on, and says what it is for, even if an older operator has stored it', async () => {
    const { run, status, id } = await afterDip(false);
    await run(150);
    expect(status().plan?.id).to.equal(id);
    expect(status().conditions?.find(({ type }) => type === 'Ready')?.message).to.contain(
      'The plan relieves the memory of pve1',
    );
  });

  it('is withdrawn ten minutes after the last sample in which the node was full', async () => {
    const { proxmox, run, status, id } = await afterDip();
    await run(300);
    const time = await proxmox.readTime(new AbortController().signal);
    proxmox.loadHistory = () => [packLoads(time, new Map([['pve1', { busyCpus: 0, memoryBytes: gib(95) }]]))];
    await run(570);
    expect(status().plan?.id).to.equal(id);
    await run(180);
    expect(status().plan?.migrations ?? []).to.deep.equal([]);
  });
});

describe('a waiting plan that an older operator has stored without its basis', () => {
  it('gets none while no node is short, because a relief may only be in a dip', async () => {
    const { run, status, remember } = byOperator({ mode: 'Approve', interval: '2m' });
    await run(1);
    const { basis: _, ...plan } = status().plan ?? expect.fail('No plan waits.');
    remember({ ...status(), plan });
    await run(150);
    expect(status().plan).to.deep.equal(plan);
  });
});
