// @extended: It runs whole commands and the operator on the simulator.

import { expect } from 'chai';
import { constantDemand } from '../../../simulator/scenario/demand.ts';
import { GIB } from '../../../src/lib/bytes.ts';
import { guestsUsing } from '../../support/closed-loop/failing-labs.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { backUpFirstGuest, labOf, setHostMemory } from '../../support/closed-loop/zfs-lab.ts';
import { openHaLab } from '../../support/maintenance/ha-lab.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe("a command on Proxmox VE 9, if guests have grown since the newest row of their nodes' histories", () => {
  const using = (memory: string) => ({ uptime: '900h', demand: { cpu: 0.1, memory } });

  it('does not place a guest in that memory, as if it were a ZFS cache', async () => {
    const guests = [
      ...[100, 101].map((vmid) => vm(vmid, 'pve1', 9, using('9Gi'))),
      ...[2, 3].map((at) => vm(100 * at, `pve${at}`, 16, using('10Gi'))),
    ];
    const withCeph = { zfsCache: '3Gi', zfsCacheAtStart: '3Gi', base: { cpu: 0.1, memory: '8Gi' } };
    const hosts = nodes(3, 16, '32Gi').map((node) => ({ ...node, ...withCeph }));
    const lab = await openHaLab(ordinaryCluster(guests, { nodes: hosts }));
    for (const guest of lab.cluster.guests.values())
      if (guest.node !== 'pve1') guest.memoryDemand = constantDemand(16 * GIB);
    await lab.pass(15_000);
    const { code, text } = await lab.cslb('place --memory 9Gi --cpus 2');
    expect(code, text).to.equal(1);
  });
});

describe('cslb drain on Proxmox VE 9, while a backup fills the caches of its tight targets', () => {
  it('moves all guests although the newest rows show smaller caches', async () => {
    const guests = [
      ...guestsUsing(3.9, { first: 100, count: 4, node: 'pve1' }),
      ...[2, 3].flatMap((at) => guestsUsing(16.9, { first: 100 * at, node: `pve${at}` })),
    ];
    const hosts = nodes(3, 16, '32Gi').map((node) => ({ ...node, zfsCache: '31Gi', zfsCacheAtStart: '1Gi' }));
    const lab = await openHaLab(ordinaryCluster(guests, { nodes: hosts }));
    for (const name of ['pve2', 'pve3']) backUpFirstGuest({ proxmox: lab }, name, 10);
    await lab.pass(105_000);
    const { code, text } = await lab.cslb('drain pve1');
    expect([code, lab.migrations().length], text).to.deep.equal([0, 4]);
  });
});

describe("a reboot on Proxmox VE 9 whose targets' histories get no new rows", () => {
  const startSite = sitesWithPast();

  it('waits for room once their hosts have grown', async () => {
    const site = await startSite(labOf([4, 4, 4], () => ({ zfsCache: '6Gi' })));
    await site.pass(3);
    site.operate({ mode: 'DryRun' });
    await site.pass(12);
    for (const { history } of site.proxmox.cluster.nodes.values())
      Object.assign(history, { push: () => 0, shift: () => undefined });
    await site.pass(2);
    for (const name of ['pve2', 'pve3']) setHostMemory(site, name, 21);
    await site.pass(15);
    const ready = site.addMaintenance({ nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always' });
    await site.pass(6);
    expect(site.migrations).to.deep.equal([]);
    expect(ready()).to.include('lack memory');
  });
});
