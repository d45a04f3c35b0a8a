// @extended
import { expect } from 'chai';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

const vmsOn = (node: number, sizes: readonly (readonly [gib: number, cpu: number])[]) =>
  sizes.map(([gib, cpu], at) =>
    vm(100 * node + at, `pve${node}`, gib, { cpus: 8, demand: { cpu, memory: `${gib * 1_000}Mi` } }),
  );

describe('an approved plan that relieves a busy node, and then sends a guest there', () => {
  const startSite = sitesWithPast();
  async function start() {
    const guests = [
      ...vmsOn(1, Array(10).fill([6, 0.7])),
      ...vmsOn(2, [
        [12, 6],
        [8, 2.5],
        [6, 2],
        [8, 2.5],
        [6, 2.5],
      ]),
      ...vmsOn(3, [
        [12, 1],
        [8, 0.6],
        [2, 0.1],
      ]),
    ];
    const site = await startSite(ordinaryCluster(guests, { migrationBandwidth: '100Mi' }));
    site.operate({ mode: 'Approve' });
    await site.pass(1);
    const { id = '', migrations = [] } = site.status().plan ?? {};
    expect(migrations.map(({ vmid, target }) => `${vmid} ${target}`)).to.deep.equal([
      '100 pve3',
      '200 pve3',
      '101 pve2',
    ]);
    site.annotate({ 'pve-cslb.io/approve': id });
    await site.pass(0.5);
    return site;
  }

  it('starts the arrival after the relief, although the relief waits for its own target', async () => {
    const site = await start();
    await site.pass(15);
    expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal([100, 200, 101]);
  });

  it('drops the arrival if the relief is dropped and the node has no CPUs left', async () => {
    const site = await start();
    site.proxmox.control.lockGuest(200, 'backup');
    await site.pass(15);
    expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal([100]);
    expect(JSON.stringify(site.api.all('Event'))).to.include(
      'pve2 is out of CPU, and guest 200 has not left it',
    );
  });
});
