// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { expectNoHarm, isComplete, isLeaving } from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';
import { sampledRuns } from '../../support/properties/searches.ts';
import type { FakeReboot } from '../../support/proxmox-cluster/fake-power.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const KERNELS = ['6.14.8-1-pve', '6.14.11-2-pve'];
const NODES = ['pve1', 'pve2', 'pve3', 'pve4'];

const node = fc.constantFrom(...NODES);

type Act = (world: PolicyWorld) => void;

/** What people, the network and the hardware do meanwhile. */
const act: fc.Arbitrary<readonly [title: string, act: Act]> = fc.oneof(
  node.map((name) => [`${name} fails`, ({ proxmox }: PolicyWorld) => proxmox.offline.add(name)] as const),
  node.map(
    (name) => [`${name} is mended`, ({ proxmox }: PolicyWorld) => proxmox.offline.delete(name)] as const,
  ),
  node.map(
    (name) =>
      [
        `the next request to ${name} is lost`,
        ({ proxmox }: PolicyWorld) => proxmox.power.faults.set(name, 'LostBefore'),
      ] as const,
  ),
  node.map(
    (name) =>
      [
        `the next answer of ${name} is lost`,
        ({ proxmox }: PolicyWorld) => proxmox.power.faults.set(name, 'LostAfter'),
      ] as const,
  ),
  node.map(
    (name) =>
      [`somebody reboots ${name}`, ({ proxmox }: PolicyWorld) => proxmox.power.rebootByHand(name)] as const,
  ),
  node.map(
    (name) =>
      [
        `${name} gets another kernel`,
        ({ proxmox }: PolicyWorld) => proxmox.power.kernels.set(name, [...KERNELS, '6.17.2-1-pve']),
      ] as const,
  ),
  fc.constantFrom(
    ['the operator restarts', (world: PolicyWorld) => world.restart()] as const,
    ['the maintenance is suspended', (world: PolicyWorld) => world.maintain({ suspend: true })] as const,
    ['it is resumed', (world: PolicyWorld) => world.maintain()] as const,
    ['its status is removed', (world: PolicyWorld) => removeStatus(world)] as const,
    ['it is deleted', (world: PolicyWorld) => world.removeMaintenance()] as const,
    ['somebody says that all is mended', (world: PolicyWorld) => retry(world)] as const,
    ['another one is created', (world: PolicyWorld) => world.maintain({}, 'another')] as const,
  ),
);

function removeStatus(world: PolicyWorld): void {
  if (world.api.read('NodeMaintenance', 'lab/kernel')) world.wipeMaintenance();
}

function retry(world: PolicyWorld): void {
  world.maintain({}, 'kernel', { [RETRY_NODES]: String(world.clock.now()) });
}

describe('under any sequence of faults and user actions, a rolling reboot', () => {
  it('never takes two nodes down at once, shuts no guest down, and reboots only nodes with an outdated kernel @sampled', async () => {
    const course = fc.array(fc.tuple(fc.integer({ min: 0, max: 12 * MINUTE }), act), { maxLength: 12 });
    await fc.assert(
      fc.asyncProperty(course, async (acts) => {
        const world = createPolicyWorld(4, 2);
        for (const name of NODES) world.proxmox.power.kernels.set(name, KERNELS);
        world.apply('lab', { spec: { interval: '5m' } });
        world.maintain();
        for (const [milliseconds, [, happens]] of acts) {
          await world.run(milliseconds);
          happens(world);
        }
        world.proxmox.offline.clear();
        await world.run(HOUR, () => !isLeaving(world));
        retry(world);
        expect(await world.run(12 * HOUR, () => isComplete(world))).to.equal(true);
        const { reboots } = world.proxmox.power;
        expect(new Set(reboots.map(({ node }) => node))).to.have.keys(NODES);
        const needless = ({ by, kernelBefore, kernelAfter }: FakeReboot) =>
          by === 'Operator' && kernelBefore === kernelAfter;
        expect(reboots.filter(needless)).to.deep.equal([]);
        expectNoHarm(world);
      }),
      sampledRuns(20),
    );
  });
});
