// @extended

import { expect } from 'chai';
import { DAY_MS } from '../../../src/lib/duration.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { backupSites, localDisk, NAMED, vmsOn } from '../../support/closed-loop/backup-site.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const HUNG = 'its backup has run for more than a day';
const REBOOT = {
  action: 'Reboot',
  onlyIf: 'Always',
  nodes: ['pve1'],
  afterwards: 'Return',
  migration: { localDisks: true },
  timeouts: { drain: '30m', reboot: '20m' },
};

describe('the return after a reboot', () => {
  const sites = backupSites();

  /** The copy counts as 55 minutes, so the VM may leave before the job, but not return. */
  async function awaitJob(spec: object = {}) {
    const site = await sites([vm(100, 'pve1', 8, localDisk(300))], { minutesBefore: 58, savingMinutes: 35 });
    site.maintain({ ...REBOOT, ...spec });
    await site.pass(50);
    expect(site.condition('Ready')?.message).to.include(NAMED).and.include('disable the job');
    return site;
  }

  it('waits for a backup job beyond timeouts.drain and a restart, and then brings the guest home', async () => {
    const site = await awaitJob();
    site.restart();
    await site.pass(55);
    expect([site.nodeOf(100), site.isSaved(100), site.warnings()]).to.deep.equal(['pve1', true, []]);
    expect(site.condition('Complete')?.status).to.equal('True');
  });

  it('brings a VM home after the job, although the window has closed meanwhile', async () => {
    const site = await awaitJob({ windows: [{ schedule: '0 0 * * *', duration: '55m' }] });
    await site.pass(55);
    expect([site.nodeOf(100), site.condition('Complete')?.status]).to.deep.equal(['pve1', 'True']);
  });

  for (const [situation, policy, state] of [
    ['has planned its relief', {}, 'Done'],
    ['is a dry run', { mode: 'DryRun' }, 'Returning'],
    ['is outside its window', { windows: [{ schedule: '0 8 * * *', duration: '1h' }] }, 'Returning'],
    ['may not move its guests', { exclusions: { vmids: [300, 301, 302, 303] } }, 'Returning'],
  ] as const) {
    it(`${state === 'Done' ? 'is interrupted' : 'waits on'} after timeouts.drain if a node fills, and the policy ${situation}`, async () => {
      const growing = [300, 301, 302, 303].map((vmid) => vm(vmid, 'pve3', 16, { demand: { memory: '1Gi' } }));
      const site = await sites([vm(100, 'pve1', 2), ...growing], { minutesBefore: 600 });
      const { control } = site.proxmox;
      site.maintain(REBOOT, policy);
      await site.pass(3);
      control.backupJob('pve2', { vmids: [100], durationMs: 6 * 3_600_000 });
      await site.pass(45);
      expect(site.maintenance().nodes?.[0]?.state).to.equal('Returning');
      for (const { vmid } of growing) control.setDemand(vmid, { memory: 15 * 2 ** 30 });
      await site.pass(10);

      expect(site.maintenance().nodes?.[0]?.state).to.equal(state);
      expect(Math.max(...site.memory()) < 90).to.equal(state === 'Done');
    });
  }

  /** The VM waits for a job that is only due, and the policy has planned the relief of pve3. */
  async function awaitJobBesideFullNode() {
    const growing = [300, 301, 302, 303].map((vmid) => vm(vmid, 'pve3', 16, { demand: { memory: '1Gi' } }));
    const site = await sites([vm(100, 'pve1', 8, localDisk(300)), ...growing], { minutesBefore: 58 });
    site.maintain(REBOOT, {});
    await site.pass(15);
    for (const { vmid } of growing) site.proxmox.control.setDemand(vmid, { memory: 15 * 2 ** 30 });
    await site.pass(15);
    expect(site.status().plan?.migrations?.[0]?.source).to.equal('pve3');
    return site;
  }

  it('gives way to a relief, and brings its guest home after the job @search', async () => {
    const site = await awaitJobBesideFullNode();
    await site.pass(16);
    expect(site.condition('Ready')?.message).to.include('so policies may first relieve a full node');
    await site.pass(120);
    expect(Math.max(...site.memory())).to.be.below(90);
    expect([site.nodeOf(100), site.condition('Complete')?.status]).to.deep.equal(['pve1', 'True']);
  });

  it('does not give way to the relief of a policy that is being deleted', async () => {
    const site = await awaitJobBesideFullNode();
    const deletion = { deletionTimestamp: formatTime(site.clock.now()), finalizers: ['example.com/keep'] };
    for (const policy of site.api.all('BalancePolicy'))
      site.api.put({ ...policy, metadata: { ...policy.metadata, ...deletion } });
    await site.pass(20);
    expect(site.maintenance().nodes?.[0]?.state).to.equal('Returning');
  });

  for (const task of ['backup of one guest', 'job of several guests']) {
    it(`gives up on a ${task} once it has run for a day, and releases the cluster${searchUnless(task === 'job of several guests')}`, async () => {
      const site = await sites([vm(100, 'pve1', 2), ...vmsOn([0, 1, 3])], {
        minutesBefore: 0,
        backupJobs: [],
      });
      const { control } = site.proxmox;
      site.maintain(REBOOT);
      await site.pass(3);
      if (task === 'backup of one guest') control.backup(100, 9 * DAY_MS);
      else control.backupJob('pve2', { durationMs: 9 * DAY_MS });
      await site.pass(15);
      site.operators[0]?.kill();
      await site.pass(23 * 60 + 30);
      site.restart();
      await site.pass(10);
      expect(site.maintenance().node).to.equal('pve1');
      expect(site.condition('Ready')?.message).to.include('after the backup job').and.not.include(HUNG);
      await site.pass(10);

      expect([site.maintenance().node, site.nodeOf(100)]).to.deep.equal([undefined, 'pve2']);
      expect(site.maintenance().nodes?.[0]?.message).to.include(`could not return in this turn: ${HUNG}`);
    });
  }

  it('gives up on a lock without a task, although a frequent job keeps stopping its timer', async () => {
    const site = await sites([vm(100, 'pve1', 2), ...vmsOn([0, 2, 3])], { minutesBefore: 600 });
    site.maintain(REBOOT);
    await site.pass(3);
    site.proxmox.control.lockGuest(100, 'snapshot');
    for (let run = 0; run < 4; run += 1) {
      site.proxmox.control.backupJob('pve2', { vmids: [200, 201], durationMs: 120_000 });
      await site.pass(15);
    }
    expect(site.maintenance().nodes?.[0]?.message).to.include(
      'could not return in this turn: the return took longer than timeouts.drain',
    );
    expect(site.condition('Ready')?.message).to.include('100 vm-100 is on pve2, and was on pve1');
  });
});

describe('cslb drain --end --return', function () {
  this.timeout(120_000);
  const openLab = patchNightLabs();

  it('brings a guest home after a backup that outlasts timeouts.drain', async () => {
    const { cslb, control, nodeOf, hurryWhile, clock } = await openLab(ordinaryCluster(vmsOn([1, 1, 1])));
    await cslb('drain pve1 --yes');
    const durationMs = 130 * 60_000;
    const endTime = clock.now() + durationMs;
    control.backupJob(nodeOf(100) ?? '', { vmids: [100], durationMs });
    hurryWhile(() => clock.now() < endTime, 300_000);
    const { code, text } = await cslb('drain --end --return');
    expect([code, nodeOf(100)], text).to.deep.equal([0, 'pve1']);
  });

  it('leaves a guest whose backup hangs, and brings the other guest home at once', async () => {
    const { cslb, control, nodeOf, hurryWhile, clock } = await openLab(ordinaryCluster(vmsOn([2, 1, 1])));
    await cslb('drain pve1 --yes');
    const refuge = nodeOf(100);
    control.backup(100, 9 * DAY_MS);
    await clock.advance(DAY_MS + 60_000);
    const deadline = clock.now() + 600_000;
    hurryWhile(() => clock.now() > deadline);
    const { text } = await cslb('drain --end --return');
    expect([nodeOf(100), nodeOf(101)], text).to.deep.equal([refuge, 'pve1']);
    expect(text).to.include(HUNG);
    expect(clock.now()).to.be.below(deadline);
  });
});
