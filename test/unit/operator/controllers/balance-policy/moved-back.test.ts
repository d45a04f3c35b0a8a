import { expect } from 'chai';
import { messageOf } from '../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../support/policies/policy-world.ts';

const HOUR_MS = 3_600_000;

/** Lets Terraform take every guest back to pve1 twice an hour. */
async function runBesideTerraform(world: PolicyWorld, hours: number): Promise<void> {
  for (let round = 0; round < 2 * hours; round += 1) {
    await world.run(HOUR_MS / 2);
    for (const { vmid, node } of world.proxmox.guests.values())
      if (node !== 'pve1') world.proxmox.startForeign(vmid, 'pve1', { user: 'terraform@pve' });
  }
}

describe('a policy whose migrations Terraform keeps undoing', () => {
  for (const [strategy, tag] of [
    ['Cslb', ''],
    ['Optimize', ' @extended'],
  ] as const) {
    it(`stops moving those guests under ${strategy}, also after a restart, and names the user${tag}`, async () => {
      const world = createPolicyWorld(3, 0);
      for (const vmid of [100, 101, 102, 103])
        world.proxmox.addGuest(vmid, 'pve1', { memoryBytes: 12 * 2 ** 30 });
      world.apply('lab', { spec: { mode: 'Automatic', strategy, interval: '10m' } });
      await runBesideTerraform(world, 5);
      const requests = world.proxmox.requests.length;

      world.restart();
      await runBesideTerraform(world, 3);

      expect(requests).to.be.within(2, 8);
      expect(world.proxmox.requests).to.have.lengthOf(requests);
      expect(messageOf(world, 'Ready')).to.include('terraform@pve keeps moving guests back');
      const warnings = world.events.filter(({ reason }) => reason === 'GuestMovedBack');
      expect(warnings.length).to.be.within(1, 4);
      expect(warnings[0]?.message).to.include('terraform@pve');
      expect(world.violations).to.deep.equal([]);
    });
  }
});
