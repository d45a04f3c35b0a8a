// @extended: It runs whole reboots on the simulator.

import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import type { EventView } from '../../support/scenarios/scenario-world.ts';

const GIB = 2 ** 30;
const using = (memory: string) => ({ demand: { cpu: 0.05, memory } });
/** The guests of pve1 fit only on pve2, and only while container 200 does not grow. The large VM moves first. */
const GUESTS = [
  vm(100, 'pve1', 8, using('7Gi')),
  container(101, 'pve1', 4, using('3Gi')),
  container(200, 'pve2', 24, using('15Gi')),
  vm(300, 'pve3', 28, using('26Gi')),
];
const SMALL_NODES = { nodes: nodes(3, 8, '32Gi'), migrationBandwidth: '110Mi' };
const EXPLANATION =
  /The preview had 101 ct-101 migrating\. Guests that go down with pve1: 101 ct-101 \(the other nodes lack .*memory/;

describe('a reboot that shuts down a guest which its preview had migrating', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const openLab = patchNightLabs();

  async function rebootEventAfter(grownBytes: number | undefined) {
    const site = await openSite(GUESTS, SMALL_NODES);
    site.maintain({
      nodes: ['pve1'],
      onlyIf: 'Always',
      guestsThatCannotMove: 'Shutdown',
      migration: { containers: 'Restart', concurrency: { total: 1 } },
    });
    await site.until(() => site.migrations.length > 0);
    if (grownBytes) site.proxmox.control.setDemand(200, { memory: grownBytes });
    await site.complete();
    return site.api.all<EventView>('Event').find(({ reason }) => reason === 'NodeRebooting')?.note;
  }

  it('says in its Event that memory is short, after a container on the target has grown by 3 GiB', async () => {
    expect(await rebootEventAfter(18 * GIB)).to.match(EXPLANATION);
  });

  it('explains nothing if the container does not grow', async () => {
    expect(await rebootEventAfter(undefined)).to.equal('pve1 is empty and reboots.');
  });

  it('says so in cslb reboot too, before it explains the announced shutdown', async () => {
    const router = container(102, 'pve1', 1, { config: { dev0: '/dev/ttyUSB0' } });
    const { cslb, cluster, control } = await openLab(ordinaryCluster([...GUESTS, router], SMALL_NODES));
    const { code, text } = await cslb('reboot pve1 --yes --restart-containers --shut-down-guests', {
      stopsWhen() {
        if (cluster.tasks().some(({ type }) => type === 'qmigrate'))
          control.setDemand(200, { memory: 18 * GIB });
        return false;
      },
    });
    expect(code, text).to.equal(0);
    expect(text, text).to.match(EXPLANATION).and.include('; 102 ct-102 (it uses devices of its node: dev0).');
  });
});
