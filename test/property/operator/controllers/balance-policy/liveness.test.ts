// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { inFlight, isBalanced } from '../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../support/policies/policy-world.ts';
import { sampledRuns } from '../../../../support/properties/searches.ts';
import type { HaScript } from '../../../../support/proxmox-cluster/fake-task.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const MIGRATION = { containers: 'Restart', concurrency: { total: 3, perNode: 2 } };

type Trouble = (world: PolicyWorld) => unknown;

const vmid = fc.constantFrom(100, 101, 102, 200, 201, 202);
const node = fc.constantFrom('pve1', 'pve2', 'pve3', 'pve4', 'pve5', 'pve6');
const haCourse = fc.constantFrom<HaScript>('Drops', 'Errs', 'MovesBack', 'IsKilled');

const anyTrouble: fc.Arbitrary<Trouble> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.integer({ min: 1, max: 3 * MINUTE_MS }).map(
      (ms): Trouble =>
        (world) =>
          world.run(ms),
    ),
  },
  node.map(
    (name): Trouble =>
      ({ proxmox }) =>
        proxmox.unreachable.add(name),
  ),
  node.map(
    (name): Trouble =>
      ({ proxmox }) => {
        proxmox.unreachable.add(name);
        proxmox.offline.add(name);
      },
  ),
  node.map(
    (name): Trouble =>
      ({ proxmox }) =>
        proxmox.badNodes.add(name),
  ),
  fc.constant<Trouble>((world) => world.restart()),
  fc.tuple(vmid, haCourse).map(
    ([id, course]): Trouble =>
      ({ proxmox }) =>
        proxmox.haCourse(id, course),
  ),
  // The clock only jumps forward, because the fake's tasks would otherwise wait for it to catch up.
  fc.integer({ min: 1, max: 5 }).map(
    (hours): Trouble =>
      ({ proxmox }) => {
        proxmox.aheadMs += hours * HOUR_MS;
      },
  ),
  fc.tuple(vmid, fc.constantFrom('stopped', 'paused')).map(
    ([id, status]): Trouble =>
      ({ proxmox }) =>
        Object.assign(proxmox.guests.get(id) ?? {}, { status }),
  ),
);

/** Restores all nodes and starts every guest. */
function mend({ proxmox }: PolicyWorld): void {
  for (const faults of [proxmox.unreachable, proxmox.offline, proxmox.badNodes]) faults.clear();
  for (const guest of proxmox.guests.values()) {
    proxmox.haCourse(guest.vmid, 'Moves');
    Object.assign(guest, { status: 'running', haState: 'started', startTime: proxmox.now() });
  }
}

describe('a cluster that has had any sequence of faults', () => {
  it('is balanced again once the faults are repaired @sampled', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(anyTrouble, { minLength: 1, maxLength: 25 }),
        fc.boolean(),
        async (troubles, haManaged) => {
          const world = createPolicyWorld();
          for (const { vmid: id, node: name } of [...world.proxmox.guests.values()])
            world.proxmox.addGuest(id, name, { type: id % 2 === 0 ? 'lxc' : 'qemu', haManaged });
          world.apply('lab', { spec: { interval: '1m', tolerance: '50%', migration: MIGRATION } });
          for (const trouble of troubles) await trouble(world);
          mend(world);
          await world.run(HOUR_MS, () => inFlight(world).length === 0);
          expect(inFlight(world), 'still under way').to.deep.equal([]);
          expect(await world.run(40 * HOUR_MS, () => isBalanced(world)), 'balanced').to.equal(true);
        },
      ),
      sampledRuns(40),
    );
  });
});
