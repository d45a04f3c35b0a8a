// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { argoCdVerdict } from '../../support/third-party/argo-cd-health.ts';
import { documentedExpressions, fluxVerdict } from '../../support/third-party/flux-health.ts';

const OWN = [100, 101, 102, 103].map((vmid) => vm(vmid, 'pve1', 4));
const ALL = [100, 101, 102, 103];
const RETURN = { action: 'Return' };
const DRAIN = { action: 'Drain' };
const ALL_BACK = 'Every guest is back on its node.';

describe('the action Return', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  async function draining(guests: readonly GuestDocument[], changes: Partial<ScenarioDocument> = {}) {
    const site = await openSite([...guests, vm(200, 'pve2', 4)], changes);
    site.maintain({ ...DRAIN, nodes: ['pve1'], migration: { concurrency: { total: 1 } } });
    const stored = () => site.api.all<StoredMaintenance>('NodeMaintenance')[0] as StoredMaintenance;
    return {
      ...site,
      control: site.proxmox.control,
      atHome: () => guests.map(({ vmid }) => vmid).filter((vmid) => site.nodeOf(vmid) === 'pve1'),
      retry: () =>
        site.api.put({
          ...stored(),
          metadata: { ...stored().metadata, annotations: { [RETRY_NODES]: 'now' } },
        }),
      health: async () => [
        (await argoCdVerdict(stored())).status,
        fluxVerdict(stored(), documentedExpressions('NodeMaintenance')),
      ],
      /** Waits until the latest change is complete, and returns that condition's message. */
      async result() {
        await site.pass(0.5);
        await site.complete();
        return site.condition('Complete')?.message;
      },
    };
  }

  async function drained(guests = OWN) {
    const site = await draining(guests);
    await site.complete();
    return site;
  }

  /** Returns a site whose return has failed for all guests, because the node lacks its bridge. */
  async function failed() {
    const site = await drained();
    site.control.failStarts('pve1', { reason: "bridge 'vmbr0' does not exist" });
    site.change(RETURN);
    await site.result();
    expect(site.atHome()).to.deep.equal([]);
    site.control.allowStarts('pve1');
    return site;
  }

  it('names the retry in Complete, promises no further attempt, and makes none', async () => {
    const site = await failed();
    const attempts = site.migrations.length;
    await site.pass(40);
    expect(site.condition('Complete')?.message)
      .to.match(/To try again after a repair: `kubectl annotate .*retry-nodes=.*`\.$/)
      .and.include('the last migrations to pve1 have failed')
      .and.not.include('until');
    expect(site.migrations).to.have.length(attempts);
  });

  it('brings the remaining guests home after a retry, and is not complete meanwhile', async () => {
    const site = await failed();
    site.retry();
    await site.until(() => site.maintenance().lastHandledRetry !== undefined);
    expect(site.condition('Complete')?.status).to.equal('False');
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.atHome()).to.deep.equal(ALL);
  });

  it('reads a guest again at a retry, although its cached configuration is still recent', async () => {
    const site = await drained();
    site.control.configureGuest(103, { hostpci0: '0000:01:00' });
    site.change(RETURN);
    expect(await site.result()).to.include('103 vm-103 did not return');
    site.control.configureGuest(103, { hostpci0: undefined });
    site.retry();
    expect(await site.result()).to.equal(ALL_BACK);
  });

  it('leaves a guest alone at a retry if it has returned, and a user has moved it since', async () => {
    const site = await drained();
    site.control.failStarts('pve1', { vmid: 103 });
    site.change(RETURN);
    await site.result();
    site.control.allowStarts('pve1', 103);
    site.control.moveGuest(100, 'pve3');
    site.retry();
    await site.result();
    expect(site.atHome()).to.deep.equal([101, 102, 103]);
  });

  it('is unhealthy for Argo CD and Flux for as long as it has left guests away', async () => {
    const site = await failed();
    expect(await site.health()).to.deep.equal(['Degraded', 'Failed']);
    for (const vmid of ALL) site.control.moveGuest(vmid, 'pve1');
    await site.pass(11);
    expect(await site.health()).to.deep.equal(['Healthy', 'Current']);
  });

  it('can be reverted after it has failed, and a second return does not wait for the backoff', async () => {
    const site = await failed();
    site.change(DRAIN);
    await site.result();
    expect(await site.health()).to.deep.equal(['Healthy', 'Current']);
    site.change(RETURN);
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.atHome()).to.deep.equal(ALL);
  });

  it('starts no further migration to the node if it is reverted halfway, and keeps all homes', async () => {
    const site = await drained();
    const arrivals = () => site.migrations.filter(({ target }) => target === 'pve1');
    site.change(RETURN);
    await site.until(() => arrivals().length > 0);
    site.change(DRAIN);
    await site.result();
    expect([arrivals().length, site.atHome()]).to.deep.equal([1, []]);
    expect(JSON.stringify(site.api.all('Event'))).to.not.include('All guests have returned');
    site.change(RETURN);
    await site.result();
    expect(site.atHome()).to.deep.equal(ALL);
  });

  it('is a complete drain again if it is reverted while the node is off', async () => {
    const site = await drained();
    site.control.setNodeOffline('pve1');
    await site.pass(2);
    site.change(RETURN);
    await site.pass(2);
    site.change(DRAIN);
    await site.pass(1);
    expect(site.condition('Complete')).to.include({ status: 'True', reason: 'Drained' });
  });

  const AT_HOME = {
    ha: { rules: [{ name: 'home', type: 'node-affinity', resources: ['vm:100'], nodes: ['pve1'] }] },
  } as const;

  for (const [when, delayMinutes] of [
    ['after the drain was blocked', 1],
    ['before the drain', -2],
  ] as const)
    it(`waits for the end of HA's maintenance mode if that mode has emptied the node ${when}${searchUnless(delayMinutes > 0)}`, async () => {
      const site = await openSite([vm(100, 'pve1', 4, HA), vm(200, 'pve2', 4, HA)], AT_HOME);
      const drain = () => site.maintain({ ...DRAIN, nodes: ['pve1'] });
      const enterMode = () => site.proxmox.control.setMaintenance('pve1', true);
      (delayMinutes > 0 ? drain : enterMode)();
      await site.pass(Math.abs(delayMinutes));
      (delayMinutes > 0 ? enterMode : drain)();
      await site.complete();
      site.change(RETURN);
      await site.pass(30);
      expect(site.condition('Complete')?.status).to.equal('False');
      expect(site.condition('Ready')?.message).to.include('node-maintenance disable pve1');
      site.proxmox.control.setMaintenance('pve1', false);
      await site.complete();
      await site.pass(2);
      expect(site.nodeOf(100)).to.equal('pve1');
      expect(site.condition('Complete')?.message).to.not.include('did not return');
    });

  it('names a container that a user has moved to unblock the drain, instead of calling every guest back', async () => {
    const site = await draining([...OWN, container(104, 'pve1', 1)]);
    await site.until(() => site.condition('Stalled') !== undefined);
    site.control.moveGuest(104, 'pve2');
    await site.complete();
    site.change(RETURN);
    expect(await site.result())
      .to.include('104 ct-104 did not return')
      .and.include('/lxc/104/migrate --target pve1');
    expect(site.atHome()).to.deep.equal(ALL);
  });
});
