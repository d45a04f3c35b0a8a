// @extended: It runs the whole operator.
import { expect } from 'chai';
import { APPROVE } from '../../../src/api/resource.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const BUSY = Array.from({ length: 7 }, (_, at) => vm(100 + at, 'pve1', 8));
const OTHERS = [vm(200, 'pve2', 4), vm(300, 'pve3', 8)];
const DRAIN = { action: 'Drain', nodes: ['pve2'] };

describe('a plan that awaits approval', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  async function open() {
    const site = await openSite([...BUSY, ...OTHERS]);
    const plan = () => site.status().plan ?? expect.fail('The policy has no plan.');
    return {
      ...site,
      plan,
      targets: () => plan().migrations.map(({ target }) => target),
      blocked: () => (plan().blocked ?? []).map(({ reason }) => reason),
    };
  }

  async function madeDuringDrain(policy: object) {
    const site = await open();
    site.maintain(DRAIN, { mode: 'Approve', ...policy });
    await site.complete();
    await site.pass(15);
    expect(site.targets()).to.include('pve3').and.not.include('pve2');
    return site;
  }

  for (const strategy of ['Cslb', 'Optimize'])
    it(`uses a drained node once its guests are back, and then keeps its ID, with ${strategy}${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await madeDuringDrain({ strategy });
      site.change({ action: 'Return' });
      await site.pass(15);
      const { id } = site.plan();
      expect(site.targets()).to.include('pve2');
      expect(site.blocked()).to.not.include('NodeUnavailable');
      await site.pass(45);
      expect(site.plan().id).to.equal(id);
    });

  it('uses a node that was offline, once that node may take guests again', async () => {
    const site = await open();
    site.proxmox.control.setNodeOffline('pve2');
    await site.pass(2);
    site.operate({ mode: 'Approve', strategy: 'Optimize' });
    await site.pass(10);
    const { id } = site.plan();
    site.proxmox.control.setNodeOnline('pve2');
    await site.pass(4);
    expect(site.plan().id).to.equal(id);
    await site.pass(15);
    expect(site.targets()).to.include('pve2');
  });

  it('stays as it is after the drain, if it is approved for a later window', async () => {
    const windows = [{ schedule: '0 20 * * *', duration: '2h', timeZone: 'UTC' }];
    const site = await madeDuringDrain({ strategy: 'Optimize', windows });
    const { id, migrations } = site.plan();
    site.annotate({ [APPROVE]: id });
    site.change({ action: 'Return' });
    await site.pass(30);
    expect(site.nodeOf(200)).to.equal('pve2');
    expect(site.plan()).to.deep.include({ id, migrations });
  });

  it('keeps its ID while its list of blocked guests follows a lock', async () => {
    const site = await open();
    site.operate({ mode: 'Approve', strategy: 'Optimize' });
    await site.pass(2);
    const { id } = site.plan();
    const guest = site.proxmox.cluster.guests.get(300) ?? expect.fail('Guest 300 is missing.');
    guest.lock = 'snapshot';
    await site.pass(11);
    expect(site.blocked()).to.include('Locked');
    guest.lock = undefined;
    await site.pass(11);
    expect(site.blocked()).to.not.include('Locked');
    expect(site.plan().id).to.equal(id);
  });
});
