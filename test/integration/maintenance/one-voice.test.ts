// @extended: It runs the whole operator.
import { expect } from 'chai';
import { STOPPED } from '../../../src/api/resource.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { tellGuestStory } from '../../../src/presentation/guest-story.ts';
import { guestsOfNode } from '../../../src/presentation/node-guests.ts';
import { askPlugin } from '../../support/maintenance/ask-plugin.ts';
import { playgroundSites } from '../../support/maintenance/playground-site.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';

const DRAIN = { action: 'Drain', nodes: ['pve1'] };
const DRAIN_PVE2 = {
  action: 'Drain',
  nodes: ['pve2'],
  migration: { localDisks: true, containers: 'Restart' },
};
const RETURN = { action: 'Return' };
/** These exclusions bind a maintenance too, so guests 100 and 103 block a drain of pve1. */
const { exclusions: BINDING } = policySpec({ exclusions: { vmids: [100], names: ['db-*'] } });

describe("the views of a policy's report beside later facts", function () {
  this.timeout(180_000);
  const openSite = playgroundSites();
  type Site = Awaited<ReturnType<typeof openSite>>;

  function story(site: Site, vmid: number) {
    const sources = site.guestSources();
    const guest = sources.guests.find((each) => each.vmid === vmid) ?? expect.fail(`${vmid} has no report.`);
    return tellGuestStory(guest, sources, site.clock.now());
  }
  const told = (site: Site, vmid: number) =>
    story(site, vmid)
      .facts.map(({ message }) => message)
      .join(' ');

  async function boot(site: Site, node: string): Promise<void> {
    site.proxmox.control.setNodeOffline(node);
    await site.pass(3);
    site.proxmox.control.setNodeOnline(node);
    await site.pass(1);
  }

  async function drainedSite(): Promise<Site> {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.finish();
    return site;
  }

  describe('a drain that excluded guests block', () => {
    it("has its preview refer to the advice at the top only once the top has the guests' advice", async () => {
      const site = await openSite({ exclusions: BINDING });
      await boot(site, 'pve2');
      site.addMaintenance(DRAIN);
      await site.pass(0.5);
      const top = () => site.view().problems[0]?.message;
      const remedy = () => site.view().maintenances[0]?.preview?.remedies.find((each) => each.needsPerson);
      expect(top()).to.include('Up for less than 5 minutes: pve2');
      expect(remedy()).to.include({ needsPerson: true }).and.not.have.property('isAdviceQuoted');
      await site.pass(6);
      expect(top()).to.include(remedy()?.advice);
      expect(remedy()).to.include({ isAdviceQuoted: true });
    });

    it('tells such a guest its whole advice', async () => {
      const site = await openSite({ exclusions: BINDING });
      site.addMaintenance(DRAIN);
      await site.pass(1);
      expect(told(site, 100)).to.match(/^Guest 100 has to leave pve1 .*pve-cslb-stay[^…]*\.$/);
      expect(await askPlugin(site, 'why', '100')).to.include(told(site, 100));
    });

    it("names balancing as the subject of the policy's cooldown", async () => {
      const site = await openSite({ mode: 'Automatic', exclusions: BINDING });
      for (const vmid of [101, 102]) site.proxmox.control.moveGuest(vmid, 'pve1');
      await site.until(() => site.status().activity === 'CoolingDown');
      expect(site.view().why).to.include('The first cooldown ends at').and.not.include('Balancing:');
      await boot(site, 'pve2');
      site.addMaintenance(DRAIN);
      await site.pass(1);
      expect(site.view().why).to.match(
        /^The drain of pve1 in soak is waiting\. Balancing: .*The first cooldown ends at/,
      );
      expect(await askPlugin(site, 'status')).to.include('is waiting. Balancing: ');
    });
  });

  describe('a return', () => {
    it('keeps its start time while its guests arrive', async () => {
      const site = await drainedSite();
      site.change(RETURN);
      const isReturning = () => site.maintenance().nodes?.[0]?.state === 'Returning';
      await site.until(isReturning);
      const start = site.view().maintenances[0]?.nodes[0]?.since;
      await site.until(() => {
        if (isReturning()) expect(site.view().maintenances[0]?.nodes[0]?.since).to.equal(start);
        return !isReturning();
      });
      expect([100, 101, 102, 103].map(site.nodeOf)).to.deep.equal(['pve1', 'pve1', 'pve1', 'pve1']);
    });

    it('tells a guest whose migration has failed the time of the next attempt', async () => {
      const site = await drainedSite();
      site.fail(100);
      site.change(RETURN);
      await site.until(() => site.condition('Ready')?.reason === 'GuestsLeft');
      const { until } = site.maintenance().cooldowns?.[0] ?? expect.fail('No migration has failed.');
      expect(site.condition('Ready')?.message).to.include(`The next attempt is at ${until}.`);
      expect(told(site, 100)).to.equal(
        `Guest 100 has failed to migrate for the maintenance soak. It is not tried again before ${until}.`,
      );
      site.proxmox.control.moveGuest(100, 'pve1');
      await site.finish();
      await site.pass(1);
      expect(told(site, 100)).to.not.include('not tried again');
    });

    it('does not tell a locked guest that it is about to return', async () => {
      const site = await drainedSite();
      site.proxmox.control.lockGuest(100, 'backup');
      site.change(RETURN);
      await site.until(
        () => site.migrations.length === 7 && site.condition('Ready')?.reason !== 'Maintaining',
      );
      expect(told(site, 100)).to.equal('Guest 100 is waiting to return to pve1 for the maintenance soak.');
    });

    it("does not tell a waiting guest of the policy's cooldown", async () => {
      const site = await openSite();
      await site.approve(10);
      const home = site.nodeOf(101) ?? '';
      site.addMaintenance({ ...DRAIN_PVE2, nodes: [home] });
      await site.finish();
      expect(story(site, 101).facts.map(({ kind }) => kind)).to.deep.equal(['Resting']);
      await boot(site, home);
      site.change(RETURN);
      await site.pass(1);
      expect(told(site, 101)).to.equal(`Guest 101 is waiting to return to ${home} for the maintenance soak.`);
      expect(story(site, 101).lastSeen).to.equal(undefined);
    });
  });

  it('says that the policy decides about a guest until a reboot begins', async () => {
    const site = await openSite();
    const windows = [{ schedule: '0 1 1 6 *', duration: '5h', timeZone: 'UTC' }];
    site.addMaintenance({ ...DRAIN, action: 'Reboot', onlyIf: 'Always', windows });
    await site.pass(2);
    expect(told(site, 101)).to.match(
      /has to leave pve1 .* Until then, the policy decides about it\. The plan migrates/,
    );
    expect(site.view().approvable?.id).to.equal(site.plan().id);
  });

  it('neither cites nor offers a waiting plan from the start of a drain until the policy has read the cluster again', async () => {
    const site = await openSite();
    expect(told(site, 101)).to.include('The plan migrates guest 101');
    site.addMaintenance(DRAIN_PVE2);
    await site.untilStarted(1);
    expect(site.plan().migrations.map(({ vmid }) => vmid)).to.include(101);
    expect(told(site, 101)).to.equal('The policy decides about cloud (101) again at its next evaluation.');
    const { evaluated } = site.view();
    await site.until(() => site.maintenance().node === undefined);
    const view = site.view();
    expect(view).to.include({ evaluated, approvable: undefined, plan: undefined });
    expect(view.planHeading).to.equal(undefined);
    expect(view.headline).to.include('soak has not been evaluated since its maintenance.');
    expect(view.nodes.flatMap(({ loads }) => loads.memory?.after ?? [])).to.deep.equal([]);
    for (const command of ['plan', 'status'])
      expect(await askPlugin(site, command))
        .to.include('not been evaluated since')
        .and.not.match(/Approve it|cloud|migrates nothing|NodeUnavailable/);
    await site.until(() => site.view().evaluated !== evaluated);
    expect(site.view().approvable?.id).to.equal(site.plan().id);
    expect(told(site, 101)).to.include('The plan migrates guest 101');
  });

  it('still cites an approved plan during a drain', async () => {
    const site = await openSite({ windows: [{ schedule: '0 5 * * *', duration: '1h', timeZone: 'UTC' }] });
    await site.approve(1);
    site.addMaintenance(DRAIN_PVE2);
    await site.untilStarted(1);
    expect(told(site, 102)).to.include('The plan migrates guest 102');
  });

  describe('a guest that is moved by hand', () => {
    it('is said to have been on its old node at the time of the report', async () => {
      const site = await openSite({ mode: 'DryRun' });
      await site.pass(1);
      site.proxmox.control.moveGuest(100, 'pve3');
      const { lastEvaluationTime } = site.status();
      expect(story(site, 100).lastSeen).to.equal(`The policy last saw it on pve1 at ${lastEvaluationTime}.`);
      expect(await askPlugin(site, 'why', '100')).to.match(/The policy last saw it on pve1 at .* ago\)\./);
    });

    it('loses its cooldown when that ends, and not only at the next evaluation', async () => {
      const { stabilization } = policySpec({ stabilization: { guestCooldown: '7m' } });
      const site = await openSite({ mode: 'DryRun', stabilization });
      site.proxmox.control.bulkMigrate('pve1', [101], 'pve3');
      const report = () => site.guestSources().guests.find(({ vmid }) => vmid === 101);
      const tile = () =>
        guestsOfNode('pve3', site.guestSources(), site.clock.now()).find(({ vmid }) => vmid === 101);
      await site.until(() => report()?.reason === 'CoolingDown');
      expect(told(site, 101)).to.include('until');
      expect(tile()?.mobility).to.equal('Held');
      await site.pass(2.5);
      expect(report()?.reason).to.equal('CoolingDown');
      expect(told(site, 101)).to.equal('The policy decides about cloud (101) again at its next evaluation.');
      expect(tile()).to.include({ mobility: 'Movable' }).and.not.have.property('detail');
    });
  });

  it('offers a guest no node that has gone off since its report', async () => {
    const site = await openSite({ mode: 'Automatic' });
    expect(story(site, 100).explanation?.possible).to.deep.equal(['pve2', 'pve3']);
    for (const node of ['pve2', 'pve3']) site.proxmox.control.setNodeOffline(node);
    await site.pass(5);
    const { possible, obstacles = [] } = story(site, 100).explanation ?? {};
    expect(possible).to.deep.equal([]);
    expect(obstacles.map(({ why }) => why)).to.deep.equal(['pve2 is offline. The same goes for pve3.']);
    expect(await askPlugin(site, 'why', '100')).to.include('pve2 is offline');
    expect(story(site, 104).explanation?.uncertainty).to.equal(
      'It cannot migrate until pve2 is back online.',
    );
  });

  it('says that a planned migration does not happen while its target is off', async () => {
    const site = await openSite();
    for (const node of ['pve2', 'pve3']) site.proxmox.control.setNodeOffline(node);
    await site.pass(5);
    expect(told(site, 102)).to.equal(
      'The plan migrates guest 102 from pve1 to pve3, but not while pve3 is offline.',
    );
  });

  describe('an emergency stop on a balanced cluster', () => {
    it('is the headline, and is not called a suspension', async () => {
      const site = await openSite({ mode: 'Automatic' });
      site.annotate({ [STOPPED]: formatTime(site.clock.now()) });
      expect(site.view().headline).to.equal('soak is balanced, and its policy is stopped.');
      await site.pass(1);
      expect(site.view()).to.include({ indicator: 'Paused', headline: 'All work in soak is stopped.' });
      expect(await askPlugin(site, 'status'))
        .to.include('All work in soak is stopped.')
        .and.not.include('suspended');
    });

    it('calls a maintenance stopped too', async () => {
      const site = await openSite({ mode: 'Automatic' });
      const stop = { [STOPPED]: formatTime(site.clock.now()) };
      site.addMaintenance(DRAIN);
      site.change({}, stop);
      site.annotate(stop);
      await site.pass(1);
      expect(site.view().headline).to.equal(
        'All work in soak is stopped. The drain of pve1 in soak is stopped.',
      );
      expect(site.view().maintenances[0]).to.include({ pause: 'stopped' });
      expect(told(site, 100)).to.include('the maintenance soak, which is stopped');
    });
  });
});
