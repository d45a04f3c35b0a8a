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
/** pve3 goes first. */
const TWO = { nodes: ['pve3', 'pve4'], onlyIf: 'Always' };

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

  it('is given up, and the node is marked Failed, after three requests are lost @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.onCall = (call) => {
      if (call === 'rebootNode') world.proxmox.power.faults.set('pve3', 'LostBefore');
    };
    world.maintain(ONE);
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    await world.run(5 * HOUR);
    expect(world.proxmox.power.requests).to.have.lengthOf(3);
  });

  it('leaves no guest shown as down if Proxmox refuses it', async () => {
    const world = worldWithWorker();
    world.proxmox.power.faults.set('pve3', 'Refused');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(world.maintenance().status?.reboot?.guests).to.not.be.empty;
    expect(viewMaintenance(world.maintenance()).down).to.deep.equal([]);
  });

  it('stalls the maintenance if Proxmox refuses it, until a user retries the node @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.faults.set('pve3', 'Refused');
    world.maintain(TWO);
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.equal(
      'Proxmox rejected the request to reboot pve3: Permission check failed',
    );
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeFailed');
    await world.run(5 * HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    world.maintain(TWO, 'kernel', { [RETRY_NODES]: 'mended' });
    expect(await world.run(5 * HOUR, () => isComplete(world))).to.equal(true);
    expectNoHarm(world);
  });
});

describe('a node whose reboot fails', () => {
  it('stalls the maintenance with a Warning Event while the node stays off, but no longer once the node is back @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.broken.add('pve3');
    world.maintain(TWO);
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
    expect(rebooted(world)).to.have.lengthOf(2);
    expectNoHarm(world);
  });

  it('still gets its guests started and completes if it boots after timeouts.reboot @extended', async () => {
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

  it('gets a new request in the next window if Proxmox refused the first request @extended', async () => {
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

  it('is reported with the storage that is inactive after the boot', async () => {
    const world = createPolicyWorld();
    world.maintain(ONE);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.proxmox.inactiveStorages.add('pve3');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.include('Storages are not active on pve3: local-lvm.');
  });
});

describe('a Proxmox error that is too long for the status', () => {
  const message = `command '/usr/bin/kvm ${'-device x '.repeat(100)}' failed`;

  it('is shortened to fit when Proxmox refuses a reboot', async () => {
    const world = createPolicyWorld();
    world.proxmox.rebootNode = async () => ({ kind: 'Refused', message });
    world.maintain(ONE);
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expectNoHarm(world);
  });

  it("is shortened to fit when a guest's start fails or is refused @extended", async () => {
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

describe('a reboot in progress', () => {
  for (const [title, act] of [
    ['the maintenance is deleted', (world) => world.removeMaintenance()],
    ["the maintenance's status is wiped", (world) => world.wipeMaintenance()],
    [
      'the maintenance is force-deleted and recreated',
      (world) => {
        world.api.remove('NodeMaintenance', 'lab/kernel');
        world.maintain({ onlyIf: 'Always' });
      },
    ],
    [
      'spec.nodes is changed to another node',
      (world) => world.maintain({ onlyIf: 'Always', nodes: ['pve3'] }),
    ],
  ] as readonly (readonly [string, (world: PolicyWorld) => void])[]) {
    it(`is not repeated, and no second node goes down, if ${title} @extended`, async () => {
      const world = createPolicyWorld(3, 2);
      world.apply('lab', { spec: { interval: '5m', tolerance: '5%' } });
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

describe('when a user empties status.migrations, a maintenance', () => {
  it('still follows the running migrations, and records them in its history @extended', async () => {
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
