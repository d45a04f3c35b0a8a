// @extended: It runs the whole operator.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { askPlugin } from '../../support/maintenance/ask-plugin.ts';
import { openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { playgroundSites } from '../../support/maintenance/playground-site.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';

const DRAIN = { action: 'Drain', nodes: ['pve1'] };
const RETURN = { action: 'Return' };

describe('the views of work that does not go on', function () {
  this.timeout(180_000);
  const openSite = playgroundSites();
  type Site = Awaited<ReturnType<typeof openSite>>;
  const rowOf = (site: Site) => site.view().maintenances[0]?.nodes[0] ?? expect.fail('No node is shown.');

  function stopEverything(site: Site): void {
    const stop = { [STOPPED]: formatTime(site.clock.now()) };
    site.change({}, stop);
    site.annotate(stop);
  }

  async function drainedSite(): Promise<Site> {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.finish();
    return site;
  }

  it('shows a drain that is stopped halfway without a clock, and dates the nodes of its guests', async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
    expect(rowOf(site)).to.include({ isActive: true }).and.have.property('since');
    expect(site.view().headline).to.equal('pve1 of soak is in maintenance.');
    stopEverything(site);
    await site.pass(1 / 30);
    expect(site.view().headline).to.equal(
      'All work in soak is stopped, except for what is in flight. The drain of pve1 in soak is stopped.',
    );
    await site.pass(3);
    expect(rowOf(site)).to.include({ isActive: false, isMessageQuoted: true }).and.not.have.property('since');
    expect(JSON.stringify(site.view().maintenances)).not.to.include('suspended');
    expect(await askPlugin(site, 'status')).to.match(/pve1 ○ has stopped draining, guests left: \d [A-Z]/);
    const vmid = [100, 101, 102, 103].find((each) => site.nodeOf(each) === 'pve1') ?? 0;
    site.proxmox.control.moveGuest(vmid, 'pve3');
    expect(await askPlugin(site, 'why', String(vmid))).to.include('The policy last saw it on pve1 at');
  });

  it('dates the node of a guest that blocks a drain, and calls that drain stalled', async () => {
    const site = await openSite({ exclusions: policySpec({ exclusions: { vmids: [100] } }).exclusions });
    site.addMaintenance(DRAIN);
    await site.pass(1);
    expect(await askPlugin(site, 'why', '100')).to.match(/but cannot.*The policy last saw it on pve1 at/);
    expect(site.view().headline).to.equal('soak: Maintenance soak is stalled.');
  });

  for (const order of ['before', 'after']) {
    it(`keeps the outage of a drained node planned if a stop comes ${order} the request for its return`, async () => {
      const site = await drainedSite();
      site.proxmox.control.setNodeOffline('pve1');
      if (order === 'after') site.change(RETURN);
      await site.pass(3);
      stopEverything(site);
      site.change(RETURN, site.objects().maintenances[0]?.metadata.annotations);
      await site.pass(3);
      expect(site.view().problems).to.deep.equal([]);
      expect(rowOf(site).state).to.equal('is on hold');
      site.proxmox.control.setNodeOffline('pve2');
      await site.pass(3);
      expect(site.view().problems.map(({ title }) => title)).to.include('pve2 is offline');
    });
  }

  it('says until when a return waits after a failed migration', async () => {
    const site = await drainedSite();
    site.fail(100);
    site.change(RETURN);
    await site.until(() => site.condition('Ready')?.reason === 'GuestsLeft');
    const { until } = site.maintenance().cooldowns?.[0] ?? expect.fail('No migration has failed.');
    expect(rowOf(site)).to.include({ state: `waits until ${until} to get its guests back`, isActive: false });
    expect(await askPlugin(site, 'status'))
      .to.include('Maintenance soak is waiting.')
      .and.include('pve1 ○ waits until');
    await site.until(() => site.maintenance().migrations?.length === 1);
    expect(rowOf(site)).to.include({ state: 'is getting its guests back', isActive: true });
  });

  it('says until when a drain waits for a node that has just booted, and starts it by then', async () => {
    const site = await openSite();
    site.proxmox.control.setNodeOffline('pve2');
    site.addMaintenance(DRAIN);
    await site.pass(3);
    expect(site.view().problems.map(({ title }) => title)).to.include('Maintenance soak is blocked');
    site.proxmox.control.setNodeOnline('pve2');
    const readyTime = site.clock.now() + 300_000;
    await site.pass(2);
    const { title, message = '' } = site.view().problems[0] ?? {};
    const [, until = ''] = /waits until (\S+)\./.exec(message) ?? [];
    expect(title).to.equal('Maintenance soak is waiting');
    expect(Date.parse(until)).to.be.within(readyTime, readyTime + 75_000);
    expect(rowOf(site).state).to.equal(`waits until ${until}`);
    await site.until(() => site.migrations.length > 0);
    expect(site.clock.now()).to.be.below(Date.parse(until) + 75_000);
  });

  it('asks for no approval while the cluster has no quorum', async () => {
    const site = await openSite();
    const offers = async () => [
      site.view().approvable !== undefined,
      (await askPlugin(site, 'status')).includes('Approve it'),
      (await askPlugin(site, 'plan')).includes('Approve it'),
    ];
    expect(await offers()).to.deep.equal([true, true, true]);
    site.proxmox.control.setQuorate(false);
    await site.until(() => site.view().problems.length > 0);
    expect(await offers()).to.deep.equal([false, false, false]);
  });

  it('names the guests whose configurations are unreadable in DataComplete', async () => {
    const world = await openQuickCommandWorld(
      ordinaryCluster([100, 101, 102].map((vmid) => vm(vmid, 'pve1', 16))),
    );
    const condition = async (type: 'DataComplete' | 'Balanced') =>
      findCondition((await world.policy('lab')).status?.conditions, type);
    try {
      expect((await condition('DataComplete'))?.status).to.equal('True');
      const effect = { kind: 'answer', status: 500, reason: 'Broken', body: '' } as const;
      world.simulator().control.addFault({ matches: { path: /\/10\d\/config$/ }, times: Infinity, effect });
      await world.run('run');
      await world.pass(60_000);
      const { status, message } = (await condition('DataComplete')) ?? {};
      expect(status).to.equal('False');
      expect(message).to.match(/^Guest 100 is left out of the plan: .* Guest 102 is left out/);
      expect((await condition('Balanced'))?.status).to.equal('False');
    } finally {
      await world.close();
    }
  });
});
