// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../../src/api/condition-updates.ts';
import { MAINTENANCE_LIMITS } from '../../../../src/api/generated/status-limits.ts';
import { assessDisplacedGuests } from '../../../../src/maintenance/homes/displaced-guests.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { showGuest } from '../../../support/guards/small-cluster.ts';
import { isComplete } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DRAIN = { nodes: ['pve1'], action: 'Drain' };

const policyCondition = (world: PolicyWorld) =>
  findCondition(world.policy().status?.conditions, 'GuestsDisplaced');

/** Drains pve1, the only node on which guest 100 is backed up, with consent to that, and ends the drain. */
async function afterDeletedDrain(spec: object): Promise<PolicyWorld> {
  const world = createPolicyWorld(3, 1);
  world.proxmox.backedUpOn.set(100, 'pve1');
  world.apply('lab', { spec });
  world.maintain({ ...DRAIN, migration: { ignoreTies: ['BackupJob'] } });
  expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  await world.run(MINUTE);
  expect(policyCondition(world)).to.equal(undefined);
  world.removeMaintenance();
  await world.run(HOUR);
  return world;
}

describe('when a drain moves a guest off the node that it is tied to, the guest', () => {
  for (const spec of [{ mode: 'DryRun' }, { mode: 'Approve', strategy: 'Cslb' }]) {
    it(`stays in the condition GuestsDisplaced of a policy in mode ${spec.mode} until it is back, even after the drain is deleted`, async () => {
      const world = await afterDeletedDrain(spec);
      expect(policyCondition(world)?.message).to.include('(100) may get no backups while away from pve1');
      expect(JSON.stringify(world.events)).to.include('It may get no backups');
      Object.assign(world.proxmox.guests.get(100) ?? {}, { node: 'pve1' });
      expect(await world.run(HOUR, () => policyCondition(world) === undefined)).to.equal(true);
      expect(world.violations).to.deep.equal([]);
    });
  }

  for (const [situation, hidesGuests, isDisplaced] of [
    ['is still displaced after it was hidden from the token for a while', true, true],
    ['is forgotten after its deletion, so that a new guest with its VMID has no home', false, false],
  ] as const) {
    it(situation, async () => {
      const world = await afterDeletedDrain({ mode: 'DryRun' });
      const tiedGuest = world.proxmox.guests.get(100) ?? expect.fail('The guest is missing.');
      world.proxmox.hidesGuests = hidesGuests;
      world.proxmox.removeGuest(100);
      await world.run(HOUR);
      expect(policyCondition(world)).to.equal(undefined);
      world.proxmox.addGuest(100, tiedGuest.node, tiedGuest);
      await world.run(HOUR);
      expect(policyCondition(world) !== undefined).to.equal(isDisplaced);
    });
  }

  it("keeps its tie in the drain's record while it is hidden from the token", () => {
    const world = createPolicyWorld(3, 1);
    world.maintain(DRAIN);
    const displaced = [{ vmid: 100, home: 'a', ties: ['BackupJob'] as const }];
    const known = cluster({ nodes: [node('a'), node('b')], guests: [] });
    const { homes } = assessDisplacedGuests({ ...world.maintenance(), status: { displaced } }, known, []);
    expect(homes.get(100)?.ties).to.deep.equal(['BackupJob']);
  });

  it('is not displaced if the policy ignores the tie too', async () => {
    const world = await afterDeletedDrain({ mode: 'DryRun', migration: { ignoreTies: ['BackupJob'] } });
    expect(policyCondition(world)).to.equal(undefined);
    expect(JSON.stringify(world.events)).not.to.include('may get no backups');
  });

  it('is taken home by Optimize although it has the tag pve-cslb-stay', async () => {
    const world = await afterDeletedDrain({ mode: 'DryRun' });
    showGuest(world.proxmox, 100, { tags: ['pve-cslb-stay'] });
    world.apply('lab', { spec: { mode: 'Automatic', strategy: 'Optimize' } });
    expect(await world.run(2 * HOUR, () => world.proxmox.guests.get(100)?.node === 'pve1')).to.equal(true);
  });

  it('is moved back by a later drain, whose preview does not warn of a broken tie', async () => {
    const world = await afterDeletedDrain({ mode: 'DryRun' });
    const host = world.proxmox.guests.get(100)?.node ?? '';
    // Like a snippet or a private bridge, the tie now seems to be one to its present node.
    world.proxmox.backedUpOn.set(100, host);
    world.maintain({ ...DRAIN, nodes: [host], suspend: true }, 'later');
    await world.run(MINUTE);
    expect(world.maintenance('later').status?.preview?.notes).to.deep.equal([]);
    world.maintain({ ...DRAIN, nodes: [host] }, 'later');
    expect(await world.run(HOUR, () => world.proxmox.guests.get(100)?.node === 'pve1')).to.equal(true);
  });

  it('may be left out of status.displaced if that list is full, which the condition then says', () => {
    const world = createPolicyWorld(3, 1);
    world.maintain(DRAIN);
    const messageFor = (count: number) => {
      const guests = Array.from({ length: count }, (_, at) => guest(100 + at, 'b'));
      const displaced = guests.map(({ vmid }) => ({ vmid, home: 'a', ties: ['BackupJob'] as const }));
      const known = cluster({ nodes: [node('a'), node('b')], guests });
      return JSON.stringify(
        assessDisplacedGuests({ ...world.maintenance(), status: { displaced } }, known, []).condition,
      );
    };
    expect(messageFor(MAINTENANCE_LIMITS.displaced)).to.include('status.displaced is full');
    expect(messageFor(MAINTENANCE_LIMITS.displaced - 1)).to.not.include('is full');
  });
});
