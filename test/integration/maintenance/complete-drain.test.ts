// @extended: It is slow.
import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { nodes, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const GUESTS = [vm(200, 'pve2', 8), vm(300, 'pve3', 2)];
const TEMPLATE = vm(9000, 'pve3', 2, { ...ON_ZFS, template: true, status: 'stopped' });
const EMPTY =
  /^No guest is left on pve3\. It stays empty until the maintenance is ended\. To bring the guests back: kubectl patch [^.]*$/;
const TEMPLATES_STAY = 'Templates stay on pve3: 9000 vm-9000.';
const QUORUM_WARNING = /Not available: pve2 \(.*\)\. Do not power pve3 off .* quorum\./;

describe('a complete drain', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const openLab = patchNightLabs();

  async function drained({ guests = GUESTS, spec = {}, nodeCount = 3 } = {}) {
    const site = await openSite(guests, { nodes: nodes(nodeCount, 16, '64Gi') });
    const ready = site.maintain({ action: 'Drain', nodes: ['pve3'], ...spec });
    await site.complete();
    async function lose(node: string): Promise<void> {
      site.proxmox.control.setNodeOffline(node);
      await site.pass(3);
      for (const type of ['Ready', 'Complete'] as const)
        expect(site.condition(type)).to.include({ status: 'True', reason: 'Drained' });
    }
    return { ...site, ready, lose };
  }

  it('warns in Ready for as long as another node is missing', async () => {
    const site = await drained();
    await site.lose('pve2');
    expect(site.ready()).to.match(QUORUM_WARNING);
    site.proxmox.control.setNodeOnline('pve2');
    await site.pass(3);
    expect(site.ready()).to.match(EMPTY);
  });

  it('does not warn if only its own node is off', async () => {
    const site = await drained();
    await site.lose('pve3');
    expect(site.ready()).to.match(EMPTY);
  });

  it('warns of a node that may be off if the majority depends on the drained node', async () => {
    const site = await drained({ spec: { nodesThatMayBeOff: ['pve2'] } });
    await site.lose('pve2');
    expect(site.ready()).to.match(QUORUM_WARNING);
  });

  it('does not warn of a node that may be off if a majority remains', async () => {
    const site = await drained({ spec: { nodesThatMayBeOff: ['pve2'] }, nodeCount: 5 });
    await site.lose('pve2');
    expect(site.ready()).to.match(EMPTY);
  });

  it('names a missing node among five without a claim about the quorum, and gives no advice once its own node is off', async () => {
    const site = await drained({ nodeCount: 5 });
    await site.lose('pve2');
    expect(site.ready()).to.include('Before you power pve3 off').and.not.include('quorum');
    await site.lose('pve3');
    expect(site.ready()).to.include('Not available: pve2').and.not.include('power');
  });

  it('names the templates on its node in Ready', async () => {
    const site = await drained({ guests: [...GUESTS, TEMPLATE, { ...TEMPLATE, vmid: 9001, node: 'pve1' }] });
    expect(site.ready()).to.include(TEMPLATES_STAY);
  });

  it('has its templates named by its preview, unlike a reboot', async () => {
    const { cslb } = await openLab(ordinaryCluster([...GUESTS, TEMPLATE]));
    expect((await cslb('drain pve3 --dry-run')).text).to.include(TEMPLATES_STAY);
    expect((await cslb('reboot pve3 --dry-run')).text).not.to.include('Templates');
  });

  it('makes a repeated cslb drain end with a warning and the exit code 0 if another node is missing', async () => {
    const { cslb, control, clock } = await openLab(ordinaryCluster(GUESTS));
    expect((await cslb('drain pve3 --yes')).text).not.to.include('Warning');
    control.setNodeOffline('pve2');
    await clock.advance(120_000);
    const { code, text } = await cslb('drain pve3 --yes');
    expect(code, text).to.equal(0);
    expect(text.split('is kept empty. Warning: ')[1]).to.match(QUORUM_WARNING);
  });
});
