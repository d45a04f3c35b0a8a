// @extended: It is slow.
import { expect } from 'chai';
import { REQUESTED_AT } from '../../../src/api/resource.ts';
import { GIB } from '../../../src/lib/bytes.ts';
import { balancedClusters, HOUR_MS, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { equalVms, oneBusyVm } from '../../support/closed-loop/uneven-clusters.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('a spread that no placement can end', () => {
  const start = balancedClusters();

  it('does not make the operator swap equal VMs on Proxmox VE 8, and the status names a VM', async () => {
    const world = await start(equalVms());

    await world.pass(20 * MINUTE_MS);

    expect(world.migrations()).to.deep.equal([]);
    expect(world.condition('Balanced')).to.include({ status: 'False', reason: 'StrategyExhausted' });
    expect(world.condition('Balanced')?.message).to.match(
      /Guest 101 'vm-101' alone uses 22\.\d% of the memory of pve1/,
    );
  });

  for (const [title, load] of [
    ['CPU history', {}],
    ['load.window', { load: { window: '15m' } }],
  ] as const) {
    it(`ends as UnevenCpu and names the VM if one VM is steadily busy, with ${title}`, async () => {
      const world = await start(oneBusyVm(), { tolerance: '15%', ...load });

      await world.pass(20 * MINUTE_MS);

      expect(world.migrations()).to.deep.equal([]);
      expect(world.condition('Balanced')).to.include({
        status: 'True',
        reason: 'UnevenCpu',
        message:
          "The imbalance of 46.3% exceeds the tolerance of 15.0%, but needs no balancing: only the CPU load is uneven, and no node is short of CPU. Guest 100 'recorder' alone uses 46.9% of the CPU of pve1, which makes the load uneven.",
      });
    });
  }

  /** Returns the message of `Balanced` for three nodes with these VMs, each of which has a node to itself. */
  async function verdictWith(...demands: readonly { cpu: number; memory: string }[]) {
    const guests = demands.map((demand, at) => vm(100 + at, `pve${at + 1}`, 48, { cpus: 8, demand }));
    const world = await start(ordinaryCluster(guests));
    await world.pass(MINUTE_MS);
    return world.condition('Balanced')?.message;
  }

  it('names both VMs if two are equally busy, because the spread would remain without either', async () => {
    const busy = { cpu: 7.5, memory: '2Gi' };

    expect(await verdictWith(busy, busy, { cpu: 0.1, memory: '2Gi' })).to.include(
      "Guest 100 'vm-100' alone uses 46.9% of the CPU of pve1, which makes the load uneven. The same goes for guest 101 'vm-101' with 46.9% of pve2.",
    );
  });

  it('names one VM for the CPU and another for the memory if each makes a spread', async () => {
    expect(await verdictWith({ cpu: 7.5, memory: '2Gi' }, { cpu: 0.1, memory: '24Gi' }))
      .to.include("Guest 100 'vm-100' alone uses 46.9% of the CPU of pve1, which makes the load uneven.")
      .and.match(
        /Guest 101 'vm-101' alone uses 38\.\d% of the memory of pve2, which makes the load uneven\./,
      );
  });

  it('is not accepted if the busy VM leaves its node short of CPU', async () => {
    const world = await start(oneBusyVm(14), { tolerance: '15%' });

    await world.pass(20 * MINUTE_MS);

    expect(world.condition('Balanced')).to.include({ status: 'False', reason: 'StrategyExhausted' });
  });

  it('is searched again once an hour, on request, and when it has widened, but not at every interval', async () => {
    const world = await start(oneBusyVm(), { tolerance: '15%' });
    const searchesIn = async (milliseconds: number) => {
      const before = world.fruitlessSearches();
      await world.pass(milliseconds);
      return world.fruitlessSearches() - before;
    };
    await world.pass(MINUTE_MS);

    expect(await searchesIn(50 * MINUTE_MS), 'at the intervals').to.equal(0);
    expect(await searchesIn(HOUR_MS / 3), 'after an hour').to.equal(1);
    world.edit({ annotations: { [REQUESTED_AT]: 'now' } });
    expect(await searchesIn(MINUTE_MS), 'on request').to.equal(1);
    world.proxmox.control.setDemand(101, { cpu: 1.9 });
    await world.pass(20 * MINUTE_MS);
    expect(world.migrations().map(({ vmid }) => vmid)).to.include(101);
  });

  it('does not delay the relief of a node whose memory slowly becomes tight', async () => {
    const guest = (vmid: number, node: string, gib: number, cpu = 0) =>
      vm(vmid, node, gib + 2, { cpus: 8, demand: { cpu, memory: `${gib}Gi` } });
    const world = await start(
      ordinaryCluster([
        guest(100, 'pve1', 48, 7.5),
        guest(200, 'pve2', 50),
        guest(201, 'pve2', 4),
        guest(300, 'pve3', 46),
      ]),
    );
    const memoryOfPve2 = () => world.nodes()[1]?.memory;
    await world.pass(6 * MINUTE_MS);
    expect(world.fruitlessSearches()).to.equal(1);
    expect(memoryOfPve2()).to.be.within(0.88, 0.89);

    world.proxmox.control.setDemand(200, { memory: 51 * GIB });
    await world.pass(10 * MINUTE_MS);

    expect(world.migrations().map(({ vmid }) => vmid)).to.deep.equal([201]);
    expect(memoryOfPve2()).to.be.below(0.86);
  });
});

describe('a CPU spread that only a passing obstacle keeps', () => {
  const start = balancedClusters();
  const busy = { cpus: 8, demand: { cpu: 6, memory: '2Gi' } };
  const twoBusyVms = () =>
    ordinaryCluster([vm(100, 'pve1', 4, busy), vm(101, 'pve1', 4, busy), vm(102, 'pve2', 4)], {
      nodes: nodes(2, 16, '64Gi'),
    });

  it('is balanced at the next interval once a backup has unlocked the busy VMs', async () => {
    const world = await start(twoBusyVms());
    for (const vmid of [100, 101]) world.proxmox.control.lockGuest(vmid, 'backup');
    await world.pass(MINUTE_MS);
    expect(world.fruitlessSearches()).to.equal(1);

    for (const vmid of [100, 101]) world.proxmox.control.unlockGuest(vmid);

    expect(await world.pass(6 * MINUTE_MS, () => world.migrations().length > 0)).to.equal(true);
  });

  it('is balanced soon after a node that has just booted may receive guests', async () => {
    const world = await start(twoBusyVms());
    world.proxmox.control.setNodeOffline('pve2');
    world.proxmox.control.setNodeOnline('pve2');
    await world.pass(2 * MINUTE_MS);
    world.edit({ annotations: { [REQUESTED_AT]: 'now' } });
    await world.pass(MINUTE_MS);
    expect(world.fruitlessSearches()).to.equal(1);

    expect(await world.pass(10 * MINUTE_MS, () => world.migrations().length > 0)).to.equal(true);
  });
});
