// @extended: It is slow.
import { expect } from 'chai';
import { PASS_GATE, RETRY_NODES } from '../../../src/api/resource.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GUESTS = [100, 200, 300, 301, 302].map((vmid) =>
  vm(vmid, `pve${String(vmid)[0]}`, 8, { config: { onboot: 1 } }),
);
const REBOOT = { nodes: ['pve3'], action: 'Reboot', onlyIf: 'Always', afterwards: 'Return' };

describe("the return of a reboot's last node", function () {
  this.timeout(120_000);
  const openSite = maintainedSites();

  async function settling(spec: object = {}) {
    const site = await openSite(GUESTS);
    site.maintain({ ...REBOOT, ...spec });
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
    await site.pass(1);
    const away = () => [300, 301].filter((vmid) => site.nodeOf(vmid) !== 'pve3');
    function expectPending(): void {
      expect(away()).to.deep.equal([300, 301]);
      expect(site.condition('Complete')?.status).to.equal('False');
    }
    async function expectReturn(): Promise<void> {
      await site.complete();
      expect(away()).to.deep.equal([]);
    }
    return { ...site, control: site.proxmox.control, away, expectPending, expectReturn };
  }

  it('goes on after a suspension of days and a restart, and is not complete before @search', async () => {
    const site = await settling();
    site.change({ suspend: true });
    await site.pass(20);
    await site.passWithoutOperator(3 * 24 * 60);
    await site.pass(5);
    site.expectPending();
    expect(site.condition('Complete')?.message).to.include('They return once the maintenance goes on.');
    expect(site.maintenance()).to.not.have.any.keys('hold', 'node');
    site.change({ suspend: false });
    await site.expectReturn();
    expect(site.maintenance().nodes?.[0]).to.not.have.any.keys('reason', 'message');
  });

  it('goes on once a guest that was harmed for longer than timeouts.drain is repaired @search', async () => {
    const site = await settling();
    site.control.harmGuest(302, 'power-off');
    await site.pass(150);
    site.expectPending();
    site.control.actAsUser(302, 'start');
    await site.expectReturn();
  });

  it('goes on after the retry of a node that has reset itself', async () => {
    const site = await settling();
    site.control.panic('pve3');
    await site.pass(15);
    site.expectPending();
    expect(site.condition('Stalled')?.reason).to.equal('NodeDegraded');
    site.change({}, { [RETRY_NODES]: 'now' });
    await site.expectReturn();
  });

  it('stalls if its node has died meanwhile, and goes on once that is back', async () => {
    const site = await settling({ timeouts: { drain: '30m' } });
    site.change({ suspend: true });
    await site.pass(10);
    site.control.setNodeOffline('pve3');
    site.change({ suspend: false });
    await site.pass(40);
    expect(site.condition('Stalled')).to.include({ status: 'True', reason: 'NodeUnavailable' });
    expect(site.condition('Stalled')?.message).to.include('nodesThatMayBeOff');
    site.control.setNodeOnline('pve3');
    await site.pass(15);
    site.change({}, { [RETRY_NODES]: 'now' });
    await site.expectReturn();
  });

  it('lets a node that has reset itself reboot again for a newer kernel, before its guests return', async () => {
    const site = await openSite(GUESTS);
    const { control } = site.proxmox;
    control.installKernel('pve3', '7.9.1-1-pve');
    site.maintain({ ...REBOOT, onlyIf: 'KernelOutdated' });
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
    await site.pass(1);
    control.panic('pve3');
    await site.pass(15);
    control.installKernel('pve3', '7.9.2-1-pve');
    await site.until(() => site.maintenance().nodes?.[0]?.kernelAfter === '7.9.2-1-pve');
    expect(site.migrations.map(({ target }) => target)).to.not.include('pve3');
    await site.complete();
    expect([300, 301, 302].map(site.nodeOf)).to.deep.equal(['pve3', 'pve3', 'pve3']);
  });

  for (const due of [['pve3'], ['pve1', 'pve3']]) {
    it(`is not lost if a newer kernel arrives on ${due.join(' and ')} during the suspension${searchUnless(due.length === 2)}`, async () => {
      const site = await openSite(GUESTS);
      const { control } = site.proxmox;
      control.installKernel('pve3', '7.9.1-1-pve');
      site.maintain({ ...REBOOT, nodes: ['*'], onlyIf: 'KernelOutdated' });
      await site.until(() => site.maintenance().nodes?.at(-1)?.state === 'Settling');
      site.change({ suspend: true });
      await site.pass(5);
      for (const node of due) control.installKernel(node, '7.9.2-1-pve');
      await site.pass(20);
      site.change({ suspend: false });
      await site.pass(30);
      await site.complete();
      expect([100, 300, 301, 302].map(site.nodeOf)).to.deep.equal(['pve1', 'pve3', 'pve3', 'pve3']);
      expect(site.maintenance().nodes?.at(-1)?.kernelAfter).to.equal('7.9.2-1-pve');
    });
  }

  it('waits for a node that its user has rebooted just before the resumption', async () => {
    const site = await settling();
    site.change({ suspend: true });
    await site.pass(10);
    site.control.reboot('pve3');
    await site.pass(1);
    site.change({ suspend: false });
    await site.expectReturn();
  });

  it('does not come to the gate AfterReboot again', async () => {
    const site = await settling({ gates: ['AfterReboot'] });
    await site.until(() => site.maintenance().gate?.state === 'Waiting');
    site.change({ suspend: true }, { [PASS_GATE]: site.maintenance().gate?.id ?? '' });
    await site.pass(30);
    site.expectPending();
    site.change({ suspend: false });
    await site.expectReturn();
  });

  it('is given up if the user sets `afterwards: Stay` meanwhile', async () => {
    const site = await settling();
    site.change({ suspend: true });
    await site.pass(10);
    site.change({ suspend: false, afterwards: 'Stay' });
    await site.complete();
    expect(site.away()).to.deep.equal([300, 301]);
  });

  it('does not start if an earlier release has completed the reboot with guests away', async () => {
    const site = await settling();
    site.change({ suspend: true });
    await site.pass(10);
    // An earlier release has stored the same entry without a reason.
    for (const object of site.api.all<StoredMaintenance>('NodeMaintenance')) {
      const nodes = object.status?.nodes?.map(({ reason: _, ...node }) => node);
      site.api.put({ ...object, ...{ status: { ...object.status, nodes } } });
    }
    site.change({ suspend: false });
    site.restart();
    await site.pass(30);
    expect(site.condition('Complete')?.status).to.equal('True');
    expect(site.away()).to.deep.equal([300, 301]);
  });
});
