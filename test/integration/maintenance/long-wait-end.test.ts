// @extended: It lets hours pass.
import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { MAX_REQUESTS_PER_HOUR, thirtyVms } from '../../support/waiting/waiting-site.ts';

const REBOOT = { action: 'Reboot', nodes: ['*'], onlyIf: 'Always' };
const DRAIN = { action: 'Drain', nodes: ['pve3'] };
const DEVICE = { hostpci0: '0000:41:00' };

const openSite = maintainedSites();
type Site = Awaited<ReturnType<typeof openSite>>;

/** Lets time pass until just after a maintenance has surveyed a node, so that its next check is far away. */
async function passCheck(site: Site): Promise<void> {
  const before = site.requests.length;
  await site.until(() => site.requests.slice(before).includes('/cluster/config/qdevice'));
  await site.pass(0.1);
}

async function minutesUntil(site: Site, isReached: () => boolean): Promise<number> {
  const start = site.clock.now();
  await site.until(isReached);
  return (site.clock.now() - start) / 60_000;
}

describe('a reboot of three nodes that has been blocked for two hours', function () {
  this.timeout(120_000);

  async function blockedBy(guests: Parameters<typeof openSite>[0]) {
    const site = await openSite(guests);
    site.maintain(REBOOT);
    await site.pass(120);
    await passCheck(site);
    return site;
  }

  it('starts within ten minutes once stopped guests have made room @search', async () => {
    const site = await blockedBy(thirtyVms(1));
    for (const vmid of [305, 306, 307, 308, 309]) site.proxmox.control.actAsUser(vmid, 'stop');
    expect(await minutesUntil(site, () => site.migrations.length > 0)).to.be.below(10.1);
  });

  it('starts within ten minutes once all ten guests of a node have lost their devices', async () => {
    const site = await blockedBy(thirtyVms(0.5, { config: DEVICE }));
    for (let vmid = 300; vmid < 310; vmid += 1)
      site.proxmox.control.configureGuest(vmid, { hostpci0: undefined });
    expect(await minutesUntil(site, () => site.migrations.length > 0)).to.be.below(10.1);
  });

  it('stays cheap with twenty containers on each node', async () => {
    const site = await blockedBy(
      [1, 2, 3].flatMap((node) =>
        Array.from({ length: 20 }, (_, at) => container(100 * node + at, `pve${node}`, 0.5)),
      ),
    );
    const before = site.requests.length;
    await site.pass(60);
    expect(site.requests.length - before).to.be.at.most(MAX_REQUESTS_PER_HOUR);
  });
});

describe('a long wait whose cause ends 90 seconds before a deadline', function () {
  this.timeout(120_000);

  for (const minutes of [115, 118]) {
    it(`lets a reboot use its window of ${minutes + 58} minutes${searchUnless(minutes === 118)}`, async () => {
      const site = await openSite(thirtyVms(0.5), { ceph: {} });
      site.proxmox.control.setCephWarning('OSD_NEARFULL');
      // It is 00:20, and the last 37 minutes of a window are too short for this turn.
      const windows = [{ schedule: '0 0 * * *', duration: `${minutes + 58}m` }];
      site.maintain({ ...REBOOT, windows, timeouts: { drain: '2h' } });
      await site.pass(minutes - 1.5);
      site.proxmox.control.setCephWarning(undefined);
      await site.pass(2);
      expect(site.migrations, site.condition('Ready')?.message).to.not.deep.equal([]);
    });

    it(`lets a locked guest return before a timeout of ${minutes} minutes${searchUnless(minutes === 118)}`, async () => {
      const site = await openSite([vm(100, 'pve1', 2), vm(300, 'pve3', 2)]);
      site.maintain({ ...DRAIN, timeouts: { drain: `${minutes}m` } });
      await site.complete();
      await site.pass(15);
      site.proxmox.control.lockGuest(300, 'snapshot');
      await site.pass(1);
      // On a real cluster, a check that is due at the deadline reads the guest just after it.
      site.proxmox.control.setSlow('pve1', 100);
      site.change({ action: 'Return' });
      await site.pass(minutes - 1.5);
      site.proxmox.control.unlockGuest(300);
      await site.pass(5);
      expect(site.nodeOf(300)).to.equal('pve3');
    });
  }
});

describe('a drain whose migrations keep failing', function () {
  this.timeout(120_000);

  it('stays cheap between its attempts, although it times out and starts again', async () => {
    const site = await openSite(thirtyVms(0.5));
    for (const node of ['pve1', 'pve2']) site.proxmox.control.failStarts(node);
    site.maintain(DRAIN);
    await site.pass(120);
    const [requests, migrations] = [site.requests.length, site.migrations.length];
    await site.pass(60);
    expect(site.migrations).to.have.length(migrations);
    expect(site.requests.length - requests).to.be.at.most(MAX_REQUESTS_PER_HOUR);
  });
});

describe('a drain that was deleted while the operator was down', function () {
  this.timeout(120_000);

  it('is searched for cheaply while the source of its migration is off', async () => {
    const site = await openSite([vm(100, 'pve1', 2), vm(300, 'pve3', 8), vm(301, 'pve3', 8)]);
    site.maintain(DRAIN);
    await site.until(() => site.migrations.length > 0);
    site.operators.at(-1)?.kill();
    site.remove('NodeMaintenance');
    site.proxmox.control.setNodeOffline('pve3');
    await site.passWithoutOperator(3);
    await site.pass(60);
    const before = site.requests.length;
    await site.pass(60);
    expect(site.requests.length - before).to.be.at.most(MAX_REQUESTS_PER_HOUR);
  });
});

describe('a complete drain', function () {
  this.timeout(120_000);

  it('warns of Ceph within ten minutes, even while a guest is harmed', async () => {
    const site = await openSite([vm(100, 'pve1', 2), vm(300, 'pve3', 2)], { ceph: {} });
    site.maintain(DRAIN);
    await site.complete();
    site.proxmox.control.harmGuest(300, 'pause');
    await site.until(() => site.condition('Ready')?.reason === 'GuestHarmed');
    await site.pass(1);
    site.proxmox.control.setCephWarning('OSD_NEARFULL');
    const warns = () => site.maintenance().nodes?.[0]?.reason === 'CephUnhealthy';
    expect(await minutesUntil(site, warns)).to.be.below(10);
  });
});
