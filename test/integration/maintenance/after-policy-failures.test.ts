// @extended: It runs a policy and a drain.
import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

const GUESTS = [100, 101, 102, 103, 200].map((vmid) => vm(vmid, `pve${String(vmid)[0]}`, 10));
const DRAIN = { action: 'Drain', nodes: ['pve1'] };

describe("a drain after a policy's failed migrations", function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  async function afterOneFailure() {
    const site = await openSite(GUESTS);
    site.proxmox.control.failNextMigration('AnyGuest', 'migration problems');
    site.operate({ stabilization: { guestCooldown: '12h' } });
    await site.until(() => site.status().history?.[0]?.outcome === 'Failed');
    site.edit({ mode: 'DryRun' });
    return { ...site, failedVmid: site.migrations[0]?.vmid ?? 0 };
  }

  it("does not wait out the guest's cooldown, and neither does its return", async () => {
    const site = await afterOneFailure();
    const startTime = site.clock.now();
    site.addMaintenance(DRAIN);
    await site.complete();
    expect(site.clock.now() - startTime).to.be.below(600_000);
    site.change({ action: 'Return' });
    await site.pass(1);
    await site.complete();
    expect(site.nodeOf(site.failedVmid)).to.equal('pve1');
  });

  it('backs off for ten minutes after its own attempt, and tells that failure in the past tense', async () => {
    const site = await afterOneFailure();
    site.proxmox.control.failNextMigration(site.failedVmid, 'migration problems');
    const ready = site.addMaintenance(DRAIN);
    await site.until(() => ready()?.includes('The next attempt is at') === true);
    expect(ready()).to.include('The guest stayed on its source node').and.not.include('The guest is');
    await site.complete();
    const [, own, retry] = site.migrations.filter(({ vmid }) => vmid === site.failedVmid);
    expect((retry?.time ?? 0) - (own?.time ?? 0)).to.be.within(600_000, 720_000);
  });

  it('waits at most ten minutes for its only target, which the policy avoids for hours', async () => {
    const site = await openSite(GUESTS);
    site.operate({ interval: '5m', exclusions: { nodes: ['pve3'] }, stabilization: { guestCooldown: '1m' } });
    while ((site.status().failingTargets?.[0]?.failures ?? 0) < 5) {
      expect(site.clock.now()).to.be.below(Date.UTC(2026, 0, 5));
      site.proxmox.control.failNextMigration('AnyGuest', 'migration problems');
      await site.pass(1);
    }
    site.proxmox.control.clearFaults();
    const [startTime, count] = [site.clock.now(), site.migrations.length];
    site.addMaintenance(DRAIN);
    await site.until(() => site.migrations.length > count);
    expect(site.clock.now() - startTime).to.be.below(660_000);
  });
});
