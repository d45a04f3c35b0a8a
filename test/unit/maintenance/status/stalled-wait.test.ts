// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import {
  addManualGuest,
  conditionMessage,
  expectCleanEnd,
  HOUR,
  MINUTE,
  outdatedWorld,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';
import { addPod, cordonedNodes } from '../../../support/policies/kubernetes-nodes.ts';
import { isComplete, maintenanceCondition } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';
import { REBOOT_PVE3, worldWithWorker } from '../../../support/policies/worker-reboot.ts';

const DAY = 24 * HOUR;
const nightly = (duration: string) => [{ schedule: '0 1 * * *', duration }];
const isStalled = (world: PolicyWorld) => maintenanceCondition(world, 'Stalled') !== undefined;
const cordonsOf = ({ events }: PolicyWorld) =>
  events.filter(({ reason }) => reason === 'NodeCordoned').length;

describe('when it is blocked for longer than one window, a maintenance', () => {
  it('stalls once the blocked time in all windows adds up to the timeout', async () => {
    const world = outdatedWorld();
    world.proxmox.power.stake = { tasks: ['vzdump 100'] };
    world.maintain({ nodes: ['pve1'], windows: nightly('10h') });
    expect(await world.run(2 * DAY, () => isStalled(world))).to.equal(false);
    await world.run(2 * DAY, () => isStalled(world));
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeBusy');
  });

  it('stalls after the second night in which a PodDisruptionBudget blocks the drain of a cordoned Node', async () => {
    const world = worldWithWorker();
    world.api.protectedPods.add('shop/web');
    world.maintain({ ...REBOOT_PVE3, windows: nightly('35m') });
    await world.run(3 * DAY, () => isStalled(world));
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True GuestsLeft');
    expect(cordonsOf(world)).to.equal(2);
  });

  it("does not count one node's blocked time against the next node", async () => {
    const world = outdatedWorld();
    const unreadable = { ceph: { kind: 'Unreadable', detail: 'got timeout' } } as const;
    world.proxmox.power.stake = unreadable;
    world.maintain({ windows: nightly('140m') });
    await world.run(DAY);
    world.proxmox.power.stake = {};
    await world.run(DAY, () => world.proxmox.power.reboots.length > 0);
    world.proxmox.power.stake = unreadable;
    expect(await world.run(HOUR, () => isStalled(world))).to.equal(false);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False CephUnhealthy');
  });
});

describe('when only a person can remove the blocker, a maintenance', () => {
  it('stalls at once for a task that has run for a day, and gives a quoted command that stops the task', async () => {
    const world = outdatedWorld();
    const upid = 'UPID:pve1:0000ABCD:00112233:67000000:vzdump:100:backup@pve!nightly:';
    world.proxmox.power.stake = { tasks: ['vzdump 100'], oldTasks: [{ name: 'vzdump 100', upid }] };
    world.maintain({ nodes: ['pve1'] });
    await world.run(MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.include(`\`pvesh delete '/nodes/pve1/tasks/${upid}'\``);
    expect(conditionMessage(world, 'Stalled')).to.include('can leave a container down');
  });

  it('stalls within minutes if a guest that cannot move arrives during the drain', async () => {
    const world = outdatedWorld(4);
    world.maintain({ nodes: ['pve1'] });
    await runUntil(world, 'Draining');
    addManualGuest(world, 950);
    await world.run(15 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.include('Guests that cannot leave pve1: 950 vm-950');
    world.proxmox.withLocalDisks.delete(950);
    await expectCleanEnd(world);
  });

  it('stalls, and stops cordoning a Kubernetes Node, if pod evictions succeed as dry runs but are always refused for real', async () => {
    const world = worldWithWorker();
    addPod(world.api, 'web2', 'worker-1');
    const { evict } = world.api;
    world.api.evict = async (pod, signal, options) => {
      if (!options?.dryRun) throw apiError(429);
      await evict(pod, signal, options);
    };
    await world.run(12 * HOUR);
    expect(cordonsOf(world)).to.equal(2);
    expect(cordonedNodes(world.api)).to.deep.equal([]);
    expect(conditionMessage(world, 'Stalled')).to.include('Pods may not leave worker-1');
    world.api.evict = evict;
    world.maintain(REBOOT_PVE3, 'kernel', { 'pve-cslb.io/retry-nodes': 'now' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });
});
