// @extended: It is slow.
import { expect } from 'chai';
import { expectCleanEnd, MINUTE, outdatedWorld } from '../../../support/maintenance/recovery-world.ts';
import { scrapeWorld } from '../../../support/prometheus/world-scrape.ts';

const STALLED = 'pve_cslb_maintenance_condition{condition="Stalled",maintenance="kernel",namespace="lab"}';

describe("the metric of a maintenance's conditions", () => {
  it('has Stalled for as long as the maintenance needs a user', async () => {
    const world = outdatedWorld();
    world.proxmox.power.missingPrivileges = ['Sys.PowerMgmt on /nodes'];
    world.maintain({ nodes: ['pve1'] });
    await world.run(MINUTE);
    expect((await scrapeWorld(world)).get(STALLED)).to.equal(1);
    world.proxmox.power.missingPrivileges = [];
    await expectCleanEnd(world);
    expect((await scrapeWorld(world)).get(STALLED)).to.equal(undefined);
  });
});
