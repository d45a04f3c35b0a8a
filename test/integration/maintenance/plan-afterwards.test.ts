// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { PlanStatus } from '../../../src/api/generated/balance-policy.ts';
import { APPROVE } from '../../../src/api/resource.ts';
import { playgroundSites } from '../../support/maintenance/playground-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const REBOOT = { action: 'Reboot', onlyIf: 'Always' };
const movesOf = ({ migrations }: PlanStatus) => migrations.map(({ vmid, target }) => `${vmid} to ${target}`);

describe('the plan on offer after a maintenance', () => {
  const open = playgroundSites();
  type Site = Awaited<ReturnType<typeof open>>;
  const MIGRATION = { localDisks: true, containers: 'Restart' };

  async function reboot(site: Site, nodes: readonly string[]): Promise<void> {
    site.addMaintenance({ ...REBOOT, nodes, migration: MIGRATION });
    await site.finish();
  }

  const MAINTENANCES: Readonly<Record<string, (site: Site) => Promise<void>>> = {
    'the reboot of pve2': (site) => reboot(site, ['pve2']),
    'the reboot of pve3': (site) => reboot(site, ['pve3']),
    'a reboot of all nodes': (site) => reboot(site, ['pve1', 'pve2', 'pve3']),
    async 'a reboot whose object is deleted at once'(site) {
      await reboot(site, ['pve2']);
      site.remove('NodeMaintenance');
    },
    async 'a reboot whose return was interrupted'(site) {
      site.addMaintenance({ ...REBOOT, nodes: ['pve2'], migration: MIGRATION });
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Returning');
      site.change({ suspend: true });
      await site.pass(20);
      site.change({ suspend: false });
      await site.finish();
    },
    async 'a drain and its return'(site) {
      site.addMaintenance({ action: 'Drain', nodes: ['pve2'], migration: MIGRATION });
      await site.finish();
      await site.pass(10);
      site.change({ action: 'Return' });
      await site.finish();
    },
  };

  for (const [title, maintain] of Object.entries(MAINTENANCES)) {
    it(`is that of the same cluster without ${title}, and balances it${searchUnless(title === 'the reboot of pve2' || title === 'a drain and its return')}`, async () => {
      const site = await open();
      const moves = movesOf(site.plan());
      await maintain(site);
      await site.pass(2);
      expect(movesOf(site.plan())).to.have.members(moves);
      await site.approve(5);
      expect(findCondition(site.status().conditions, 'Balanced')?.status).to.equal('True');
    });
  }

  it('is that of the same cluster in a dry run too @search', async () => {
    const site = await open({ mode: 'DryRun' });
    const moves = movesOf(site.plan());
    await reboot(site, ['pve2']);
    await site.pass(2);
    expect(movesOf(site.plan())).to.have.members(moves);
  });

  it('keeps its ID for hours once the maintenance is over @search', async () => {
    const site = await open();
    await reboot(site, ['pve2']);
    await site.pass(2);
    const { id } = site.plan();
    await site.pass(120);
    expect(site.plan().id).to.equal(id);
  });

  it('is still the one that was approved for a later window @search', async () => {
    const site = await open({ windows: [{ schedule: '0 22 * * *', duration: '2h', timeZone: 'UTC' }] });
    const { id } = site.plan();
    site.annotate({ [APPROVE]: id });
    await site.pass(1);
    site.addMaintenance({ action: 'Drain', nodes: ['pve3'], migration: MIGRATION });
    await site.finish();
    site.change({ action: 'Return' });
    await site.finish();
    await site.pass(10);
    expect(site.plan().id).to.equal(id);
  });
});
