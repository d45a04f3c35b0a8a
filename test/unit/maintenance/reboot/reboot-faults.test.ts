import { expect } from 'chai';
import { RETRY_NODES } from '../../../../src/api/resource.ts';
import { viewMaintenance } from '../../../../src/presentation/view-maintenance.ts';
import {
  expectNoHarm,
  isComplete,
  maintainedNode,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import { worldWithWorker } from '../../../support/policies/worker-reboot.ts';

const HOUR = 3_600_000;
const MINUTE = 60_000;
const ONE = { nodes: ['pve3'], onlyIf: 'Always' };

describe('a request to reboot a node', () => {
  it('is sent again when it certainly did not arrive', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.faults.set('pve3', 'LostBefore');
    world.maintain(ONE);
    await world.run(4 * MINUTE);
    expect(world.proxmox.power.requests).to.deep.equal(['pve3']);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.requests).to.deep.equal(['pve3', 'pve3']);
    expect(rebooted(world)).to.deep.equal(['pve3']);
    expectNoHarm(world);
  });

  it('is not sent again when only its response was lost', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.faults.set('pve3', 'LostAfter');
    world.maintain(ONE);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.requests).to.deep.equal(['pve3']);
    expectNoHarm(world);
  });

  it('is given up after the third that did not arrive', async () => {
    const world = createPolicyWorld();
    world.proxmox.onCall = (call) => {
      if (call === 'rebootNode') world.proxmox.power.faults.set('pve3', 'LostBefore');
    };
    world.maintain(ONE);
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    await world.run(5 * HOUR);
    expect(world.proxmox.power.requests).to.have.lengthOf(3);
  });

  it('that Proxmox refuses shows no guest as down', async () => {
    const world = worldWithWorker();
    world.proxmox.power.faults.set('pve3', 'Refused');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(world.maintenance().status?.reboot?.guests).to.not.be.empty;
    expect(viewMaintenance(world.maintenance()).down).to.deep.equal([]);
  });

  it('that Proxmox refuses stops everything, until a user has fixed it', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.faults.set('pve3', 'Refused');
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.equal(
      'Proxmox rejected the request to reboot pve3: Permission check failed',
    );
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeFailed');
    await world.run(5 * HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    world.maintain({ onlyIf: 'Always' }, 'kernel', { [RETRY_NODES]: 'mended' });
    expect(await world.run(5 * HOUR, () => isComplete(world))).to.equal(true);
    expectNoHarm(world);
  });
});

describe('a node that does not return', () => {
  it('stops the maintenance with an Event, and it continues by itself once the node is back', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.broken.add('pve3');
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    const failed = world.events.find(({ reason }) => reason === 'NodeFailed');
    expect(failed).to.include({ type: 'Warning' });
    expect(failed?.message).to.equal(
      'pve3 did not return from its reboot in time: it does not respond. Check its console. If it stays off, name it in spec.nodesThatMayBeOff to continue with the other nodes.',
    );
    await world.run(5 * HOUR);
    expect(rebooted(world)).to.deep.equal(['pve3']);
    world.proxmox.power.broken.delete('pve3');
    expect(await world.run(5 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.have.lengthOf(6);
    expectNoHarm(world);
  });

  it('is followed further when it boots late, and its guests are started', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(900, 'pve3');
    world.proxmox.withLocalDisks.add(900);
    world.proxmox.power.mayStop.set(900, 'ByHand');
    world.proxmox.power.bootMs = 25 * MINUTE;
    world.maintain({ ...ONE, guestsThatCannotMove: 'Shutdown' });
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.guests.get(900)?.status).to.equal('running');
    expect(rebooted(world)).to.deep.equal(['pve3']);
    expectNoHarm(world);
  });

  it('and ignores the request is asked again in the next window', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.faults.set('pve3', 'Refused');
    const windows = [{ schedule: '0 1 * * *', duration: '4h' }];
    world.maintain({ ...ONE, windows });
    expect(await world.run(3 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    await world.run(20 * HOUR);
    expect(stateOf(world, 'pve3')).to.equal('Failed');
    expect(await world.run(5 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve3']);
    expectNoHarm(world);
  });

  it('has not returned while a storage that it had is missing', async () => {
    const world = createPolicyWorld();
    world.maintain(ONE);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.proxmox.inactiveStorages.add('pve3');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.include('Storages are not active on pve3: local-lvm.');
  });
});

describe('an error of Proxmox that is longer than a status may be', () => {
  const message = `command '/usr/bin/kvm ${'-device x '.repeat(100)}' failed`;

  it('is shortened when a node refuses to reboot', async () => {
    const world = createPolicyWorld();
    world.proxmox.rebootNode = async () => ({ kind: 'Refused', message });
    world.maintain(ONE);
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expectNoHarm(world);
  });

  it('is shortened when a guest does not start again, or may not', async () => {
    for (const isAllowed of [true, false]) {
      const world = createPolicyWorld();
      world.proxmox.addGuest(900, 'pve3');
      world.proxmox.withLocalDisks.add(900);
      world.proxmox.power.mayStop.set(900, 'ByHand');
      const { startGuests } = world.proxmox;
      world.proxmox.startGuests = async (...request) => {
        if (!isAllowed) return { kind: 'Refused', message };
        world.proxmox.readRestarts = async () => new Map([[900, { kind: 'Failed', message }]]);
        return await startGuests(...request);
      };
      world.proxmox.power.failingStarts.add(900);
      world.maintain({ ...ONE, guestsThatCannotMove: 'Shutdown' });
      expect(await world.run(2 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
      expectNoHarm(world);
    }
  });
});

describe('what a user does while a node reboots', () => {
  for (const [title, act] of [
    ['the maintenance is deleted', (world) => world.removeMaintenance()],
    ['its status is removed', (world) => world.wipeMaintenance()],
    [
      'somebody removes its finalizer, and creates it anew',
      (world) => {
        world.api.remove('NodeMaintenance', 'lab/kernel');
        world.maintain({ onlyIf: 'Always' });
      },
    ],
    ['another node is named', (world) => world.maintain({ onlyIf: 'Always', nodes: ['pve5'] })],
  ] as readonly (readonly [string, (world: PolicyWorld) => void])[]) {
    it(`brings no second node down: ${title}`, async () => {
      const world = createPolicyWorld();
      world.apply('lab', { spec: { interval: '1m' } });
      world.maintain({ onlyIf: 'Always' });
      await world.run(HOUR, () => rebooted(world).length === 1);
      const [first = ''] = rebooted(world);
      act(world);
      await world.run(6 * HOUR);
      expect(rebooted(world).filter((node) => node === first)).to.have.lengthOf(1);
      const arrivals = world.proxmox.requests.filter(({ target }) => target === first);
      expect(arrivals).to.not.be.empty;
      expectNoHarm(world);
    });
  }
});

describe('a maintenance whose list of migrations a user empties', () => {
  it('still follows them to their end', async () => {
    const world = createPolicyWorld();
    world.maintain(ONE);
    const isMigrating = () => (world.maintenance().status?.migrations ?? []).length > 0;
    expect(await world.run(HOUR, isMigrating)).to.equal(true);
    const { status, ...rest } = world.maintenance();
    world.api.put({ ...rest, status: { ...status, migrations: [] } });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    const recorded = world.maintenance().status?.history?.flatMap(({ upid }) => upid ?? []);
    expect(recorded).to.have.members(world.proxmox.tasks.map(({ upid }) => upid));
    expectNoHarm(world);
  });
});
