// @extended: It runs whole returns.
import { expect } from 'chai';
import { tellGuestStory } from '../../../src/presentation/guest-story.ts';
import { guestsOfNode } from '../../../src/presentation/node-guests.ts';
import { openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import { DRAIN, sitesToDrain } from '../../support/maintenance/drain-of-three.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RETURN = { action: 'Return' };
const REBOOT = { ...DRAIN, action: 'Reboot', onlyIf: 'Always' };
const THREE_VMS = ordinaryCluster([100, 101, 102].map((vmid) => vm(vmid, 'pve1', 4)));
const FIRST_GUEST = /guest \d+ has run on pve\d for 90 s\. That should be at \S+/;

describe('a return that is under way', function () {
  this.timeout(180_000);
  const openSite = sitesToDrain();
  const openLab = patchNightLabs();
  const openSlowSite = maintainedSites();

  async function drainedSite() {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.finish();
    await site.pass(2);
    return site;
  }

  for (const work of ['a drain', 'a reboot']) {
    it(`says in Ready what it does or waits for at each stage after ${work}${searchUnless(work === 'a reboot')}`, async () => {
      const site = work === 'a drain' ? await drainedSite() : await openSite();
      if (work === 'a drain') site.change(RETURN);
      else site.addMaintenance(REBOOT);
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Returning');
      const stages = new Set<string>();
      await site.until(() => {
        const { message = '' } = site.condition('Ready') ?? {};
        const isComplete = site.condition('Complete')?.status === 'True';
        if (isComplete) return true;
        if (site.maintenance().migrations?.length) expect(message).to.match(/Migrating now: 20\d vm-20\d\.$/);
        else if ([200, 201, 202].every((vmid) => site.nodeOf(vmid) === 'pve2'))
          expect(message).to.match(
            /^All guests are home\. (The maintenance goes on|Waiting until)|^pve2 is done/,
          );
        else expect(message).to.match(FIRST_GUEST);
        stages.add(message.replaceAll(/\d/g, ''));
        return false;
      });
      expect(stages.size).to.be.at.least(3);
    });
  }

  it('stalls while a migration outlasts timeouts.drain, and completes once that has ended', async () => {
    const site = await openSlowSite([vm(100, 'pve1', 8)], { migrationBandwidth: '10Mi' });
    site.maintain({ action: 'Drain', nodes: ['pve1'] });
    await site.complete();
    site.change({ ...RETURN, timeouts: { drain: '3m' } });
    await site.pass(2);
    expect(site.condition('Stalled')?.status).not.to.equal('True');
    await site.pass(3);
    expect(site.condition('Stalled')?.message)
      .to.include('The return of guest 100 has taken longer')
      .and.include('a container down');
    await site.complete();
    expect(site.nodeOf(100)).to.equal('pve1');
  });

  it('is followed by `cslb drain --end --return` with a line for each migration and each wait', async () => {
    const { cslb } = await openLab(THREE_VMS);
    await cslb('drain pve1 --yes');
    const { code, text } = await cslb('drain --end --return');
    expect(code, text).to.equal(0);
    expect(text).to.match(FIRST_GUEST).and.include('All guests are home.');
    expect(text.match(/Migrating now: 10\d/g)).to.have.lengthOf(3);
  });

  it('is followed by `kubectl cslb drain --end --return` with its waits, and one closing sentence', async () => {
    const world = await openQuickCommandWorld(THREE_VMS);
    try {
      await world.run('drain pve1 --yes');
      const { code, text } = await world.run('drain --end --return');
      expect(code, text).to.equal(0);
      expect(text).to.match(FIRST_GUEST).and.include('All guests are home.');
      expect(text.match(/Every guest/g)).to.have.lengthOf(1);
      expect(text).not.to.include('Waiting for the operator');
    } finally {
      await world.close();
    }
  });

  it('is started by the command that `kubectl cslb drain` prints, although another cluster drains its pve1 too', async () => {
    const world = await openQuickCommandWorld(THREE_VMS);
    try {
      const { stdout } = await world.run('drain pve1 --yes');
      const [, words = ''] = /kubectl cslb (drain .*--return.*) -n /.exec(stdout) ?? [];
      await world.addMaintenance('other', {
        action: 'Drain',
        nodes: ['pve1'],
        clusterRef: { name: 'other' },
      });
      const { code, stderr } = await world.run(words);
      expect(code, stderr).to.equal(0);
      expect((await world.maintenances()).map(({ spec }) => spec.clusterRef.name)).to.deep.equal(['other']);
    } finally {
      await world.close();
    }
  });

  it('is awaited by `kubectl cslb drain --end --return` with a line if no operator runs', async () => {
    const world = await openQuickCommandWorld(THREE_VMS);
    try {
      await world.run('drain pve1 --yes');
      for (const operator of world.operators) operator.kill();
      const stop = new AbortController();
      let waits = 0;
      const onWait = () => {
        waits += 1;
        if (waits > 3) stop.abort(new Error('Interrupted'));
      };
      const { text } = await world.run('drain --end --return', { signal: stop.signal, onWait });
      expect(text).to.include('Waiting for the operator to begin the return.');
    } finally {
      await world.close();
    }
  });

  it('has a headline that does not call it waiting once all guests are home', async () => {
    const site = await openSite([vm(200, 'pve2', 4)]);
    site.addMaintenance(DRAIN);
    await site.finish();
    site.change(RETURN);
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Done' && !site.maintenance().node);
    expect(site.view().headline).to.include('The return to pve2 in soak is done, and its last guests');
  });

  it("tells one story of a waiting guest in the search and in its node's panel", async () => {
    const site = await drainedSite();
    site.proxmox.control.setNodeOffline('pve2');
    site.change(RETURN);
    await site.pass(15);
    const guests = guestsOfNode(site.nodeOf(202) ?? '', site.guestSources(), site.clock.now());
    const tile = guests.find(({ vmid }) => vmid === 202) ?? expect.fail('202 has no tile.');
    const story = tellGuestStory(tile, site.guestSources(), site.clock.now());
    expect(tile.mobility).to.equal('Planned');
    expect(story.facts.map(({ message }) => message)).to.deep.equal([
      'Guest 202 is waiting to return to pve2 for the maintenance soak.',
    ]);
    expect(story.explanation).to.equal(undefined);
  });

  it('stays finished, and so offers no action, if the quorum is lost afterwards', async () => {
    const site = await drainedSite();
    site.change(RETURN);
    await site.finish();
    site.proxmox.control.setQuorate(false);
    await site.until(() => site.condition('Complete')?.status === 'Unknown');
    expect(site.view().maintenances[0]).to.include({ isFinished: true });
  });
});
