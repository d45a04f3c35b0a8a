// @extended: It runs the whole operator on the simulator.

import { expect } from 'chai';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { backupSites } from '../../support/closed-loop/backup-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

const DRAIN = { action: 'Drain', nodes: ['pve1'], migration: { ignoreTies: ['OtherTool'] } };

describe("a half-done drain that has moved one of Karpenter's VMs under the tie OtherTool", function () {
  this.timeout(120_000);
  const sites = backupSites();

  /** A release without `NodeBoundTool` took these VMs for Terraform's, so they get their mark during the first migration. */
  async function open() {
    const guests = [100, 101].map((vmid) => vm(vmid, 'pve1', 4, { tags: ['terraform'] }));
    const site = await sites(guests, { minutesBefore: 600, migrationBandwidth: '100Mi' });
    await site.pass(10);
    site.maintain(DRAIN);
    while (site.migrations.length === 0) await site.pass(0.05);
    const moved = site.migrations[0]?.vmid;
    for (const { vmid } of guests)
      site.proxmox.control.configureGuest(vmid, { description: 'Karpenter managed instance' });
    site.restart();
    await site.pass(10);
    function edit(fields: object): void {
      const [stored = expect.fail('No maintenance is stored')] =
        site.api.all<StoredMaintenance>('NodeMaintenance');
      const metadata = { ...stored.metadata, generation: (stored.metadata.generation ?? 0) + 1 };
      site.api.put({ ...stored, metadata, ...{ spec: { ...stored.spec, ...fields } } });
    }
    return { ...site, moved, edit };
  }

  it('stalls at the next VM, and goes on with the list that it names', async () => {
    const site = await open();
    expect(site.migrations).to.have.length(1);
    expect(site.maintenance().displaced).to.deep.include({
      vmid: site.moved,
      home: 'pve1',
      ties: ['OtherTool'],
    });
    expect(site.condition('Stalled')?.message).to.include(
      '`migration.ignoreTies: [OtherTool, NodeBoundTool]`',
    );
    site.edit({ migration: { ignoreTies: ['OtherTool', 'NodeBoundTool'] } });
    await site.pass(10);
    expect(site.condition('Complete')?.status).to.equal('True');
  });

  it('brings that VM home without a new consent', async () => {
    const site = await open();
    site.edit({ action: 'Return' });
    await site.pass(15);
    expect([100, 101].map(site.nodeOf)).to.deep.equal(['pve1', 'pve1']);
    expect(site.migrations).to.have.length(2);
  });
});
