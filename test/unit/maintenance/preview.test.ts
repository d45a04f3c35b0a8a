// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { DRAFT } from '../../../src/api/resource.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { summarizeCluster } from '../../../src/presentation/cluster-headline.ts';
import { viewMaintenance } from '../../../src/presentation/view-maintenance.ts';
import { examined, volume } from '../../support/balancing/cluster-model.ts';
import { addBoundGuest } from '../../support/policies/kubernetes-nodes.ts';
import {
  expectNoHarm,
  isComplete,
  rebooted,
  stateOf,
} from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';
import { showCluster } from '../../support/proxmox-cluster/other-responses.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** Returns three nodes with two VMs each, and the container 900 on pve3, which therefore comes last. */
function withContainer(): PolicyWorld {
  const world = createPolicyWorld(3, 2);
  world.proxmox.addGuest(900, 'pve3', { type: 'lxc', name: 'pihole', memoryBytes: 8 * 2 ** 30 });
  return world;
}

const previewOf = (world: PolicyWorld) => world.maintenance().status?.preview;
const remediesOf = (world: PolicyWorld) => previewOf(world)?.blockers.map(({ remedy }) => remedy);

describe('a maintenance that waits for its window', () => {
  const windows = [{ schedule: '0 1 1 6 *', duration: '5h', timeZone: 'UTC' }];
  const NO_WINDOW = /^No window is open\. The next one opens at \S+\.$/;

  async function readyOf(world: PolicyWorld) {
    world.maintain({ onlyIf: 'Always', windows });
    await world.run(10 * MINUTE);
    const ready = findCondition(world.maintenance().status?.conditions, 'Ready');
    expect(ready).to.include({ status: 'True', reason: 'OutsideWindow' });
    return ready?.message;
  }

  const warningsOf = (world: PolicyWorld) =>
    summarizeCluster({ name: 'lab', maintenances: [world.maintenance()] }, world.clock.now()).warnings;

  it('names the guests that will block it in Ready, and as a warning of its cluster', async () => {
    const world = withContainer();
    expect(await readyOf(world)).to.match(
      /As of \S+, the maintenance cannot finish without help\. It will be blocked by 900 pihole on pve3\. The maintenance's preview says why, in the web UI and in the object's status\.$/,
    );
    expect(warningsOf(world).join()).to.match(
      /^Maintenance \S+ needs you before its next window\..*900 pihole on pve3/,
    );
  });

  it('names a privilege that it will lack', async () => {
    const world = createPolicyWorld(3, 2);
    world.proxmox.power.missingPrivileges = ['Sys.PowerMgmt on /nodes'];
    expect(await readyOf(world))
      .to.include('The credentials lack')
      .and.not.include('blocked by');
  });

  it('says only when the window opens if nothing blocks it', async () => {
    const world = createPolicyWorld(3, 2);
    expect(await readyOf(world)).to.match(NO_WINDOW);
    expect(warningsOf(world)).to.deep.equal([]);
  });

  it('no longer names a guest once the spec lets it move', async () => {
    const world = withContainer();
    await readyOf(world);
    world.maintain({ onlyIf: 'Always', windows, migration: { containers: 'Restart' } });
    await world.run(MINUTE);
    expect(findCondition(world.maintenance().status?.conditions, 'Ready')?.message).to.match(NO_WINDOW);
  });
});

describe("a maintenance's preview", () => {
  it("names the last node's blocker in the status and the web UI while the first node drains", async () => {
    const world = withContainer();
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(HOUR, () => world.proxmox.requests.length > 0)).to.equal(true);
    expect(stateOf(world, 'pve3')).to.equal('Waiting');
    expect(remediesOf(world)).to.deep.equal(['RestartContainers']);
    expect(previewOf(world)?.blockers[0]?.message).to.match(/^900 pihole on pve3: it is a container/);
    const { message, preview } = viewMaintenance(world.maintenance());
    expect(message).to.match(
      / As of \S+, the maintenance cannot finish without help\. It will be blocked by 900 pihole on pve3\./,
    );
    expect(preview?.turns.at(-1)?.outcomes.at(-1)).to.deep.include({
      label: 'cannot leave',
      guests: ['900 pihole'],
    });
    expect(preview?.remedies[0]?.advice).to.include('migration.containers: Restart');
  });

  it('lists a guest that leaves another node to make room with that node and that reason', async () => {
    const world = createPolicyWorld(3, 0);
    const gib = (count: number) => ({ memoryBytes: count * 2 ** 30 });
    world.proxmox.addGuest(100, 'pve1', gib(40));
    world.proxmox.addGuest(201, 'pve1', { ...gib(15), type: 'lxc', name: 'media' });
    world.proxmox.addGuest(200, 'pve2', gib(65));
    world.proxmox.addGuest(300, 'pve3', gib(44));
    world.maintain({
      nodes: ['pve3'],
      onlyIf: 'Always',
      suspend: true,
      migration: { containers: 'Restart' },
    });
    await world.run(MINUTE);

    const [turn] = viewMaintenance(world.maintenance()).preview?.turns ?? [];
    expect(turn?.outcomes.map(({ label, guests }) => `${label} ${guests}`)).to.deep.equal([
      'migrate live 300 vm-300',
      'restart 201 media',
    ]);
    expect(turn?.causes).to.deep.equal([
      '201 media: it is on pve1, and moves to make room there for another guest.',
    ]);
  });

  it('names all blockers at once, including missing privileges', async () => {
    const world = withContainer();
    world.proxmox.addGuest(901, 'pve1');
    world.proxmox.withLocalDisks.add(901);
    world.proxmox.power.missingPrivileges = ['Sys.PowerMgmt on /nodes'];
    world.apply('lab', { spec: { mode: 'DryRun', exclusions: { vmids: [101] } } });
    world.maintain({ onlyIf: 'Always', suspend: true });
    await world.run(MINUTE);
    expect(remediesOf(world)).to.deep.equal([
      'GrantPrivileges',
      'ActOnGuests',
      'RestartContainers',
      'ShutDownGuests',
    ]);
  });

  it("names an amount of memory for the first node's turn, but not for a turn that follows it", async () => {
    const world = createPolicyWorld(3, 0);
    for (const [at, node] of ['pve1', 'pve2', 'pve3'].entries())
      world.proxmox.addGuest(100 + at, node, { memoryBytes: 50 * 2 ** 30 });
    world.maintain({ onlyIf: 'Always', suspend: true, guestsThatMayShutDown: [100, 101, 102] });
    await world.run(MINUTE);
    const [first, ...later] = previewOf(world)?.guests.map(({ reason }) => reason) ?? [];
    expect(first).to.match(/lack memory \([\d.]+Gi on pve\d\)/);
    expect(later).to.deep.equal(
      Array(2).fill(
        'the other nodes lack memory to take all guests without getting too full (see relieveAbove)',
      ),
    );
  });

  it('is also made for a draft maintenance, which starts nothing even without spec.suspend', async () => {
    const world = createPolicyWorld(3, 2);
    world.maintain({ onlyIf: 'Always' }, 'kernel', { [DRAFT]: '' });
    await world.run(HOUR);
    expect(previewOf(world)?.nodes).to.have.length(3);
    expect([...world.proxmox.requests, ...rebooted(world)]).to.deep.equal([]);
  });

  it('still lists the guests that will have downtime if the status has no room for all guests', async () => {
    const world = createPolicyWorld(3, 2);
    for (let vmid = 1_000; vmid < 1_110; vmid += 1)
      world.proxmox.addGuest(vmid, 'pve3', { memoryBytes: 2 ** 27 });
    world.proxmox.addGuest(9_000, 'pve3', { type: 'lxc', memoryBytes: 2 ** 27 });
    world.maintain({
      nodes: ['pve3'],
      onlyIf: 'Always',
      suspend: true,
      migration: { containers: 'Restart' },
    });
    await world.run(MINUTE);
    expect(previewOf(world)?.nodes).to.deep.equal([{ name: 'pve3', omitted: 13 }]);
    expect(previewOf(world)?.guests.at(-1)).to.include({ vmid: 9_000, outcome: 'Restart' });
  });

  it('suggests reading again (the remedy ReadAgain) if a node cannot be read, and the maintenance continues', async () => {
    const world = createPolicyWorld(3, 2);
    const { readShutdownImpact } = world.proxmox;
    world.proxmox.readShutdownImpact = (node, ...rest) =>
      node === 'pve3'
        ? Promise.reject(new OperatorError('NodeUnreachable', 'It timed out.'))
        : readShutdownImpact(node, ...rest);
    world.maintain({ onlyIf: 'Always' });
    expect(await world.run(HOUR, () => rebooted(world).length > 0)).to.equal(true);
    expect(remediesOf(world)).to.deep.equal(['ReadAgain']);
  });

  it("gives up after a minute, and suggests reading again (the remedy ReadAgain), if reading a guest's UUID hangs", async () => {
    const world = createPolicyWorld(3, 1);
    addBoundGuest(world, 900, 'pve3');
    world.proxmox.readSystemUuid = async (_, signal) => {
      await world.clock.advance(2 * MINUTE);
      signal.throwIfAborted();
      return undefined;
    };
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown', suspend: true });
    await world.run(MINUTE, () => previewOf(world) !== undefined);
    expect(previewOf(world)?.blockers).to.deep.equal([
      {
        remedy: 'ReadAgain',
        message: 'The preview failed: It took longer than 60 s. Try again, or connect over a faster link.',
      },
    ]);
  });

  it("advises waiting rather than a shutdown if a guest's shared storage is inactive on the other nodes", async () => {
    const world = createPolicyWorld(3, 1);
    const san = { name: 'san', shared: true, nodes: ['pve3'], inactiveNodes: ['pve1', 'pve2'] };
    showCluster(world.proxmox, (cluster) => ({ ...cluster, storages: [...cluster.storages, san] }));
    world.proxmox.examineGuest = async () => examined({ volumes: [volume({ storage: 'san' })] });
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
    await world.run(10 * MINUTE);
    expect(remediesOf(world)).to.deep.equal(['Wait']);
    expect(rebooted(world)).to.deep.equal([]);
  });
});

describe("a maintenance's own spec.migration", () => {
  it('allows a container restart that the policy forbids, and the completed maintenance shows no preview', async () => {
    const world = withContainer();
    world.apply('lab', { spec: { mode: 'DryRun' } });
    world.maintain({ nodes: ['pve3'], action: 'Drain', migration: { containers: 'Restart' } });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.guests.get(900)?.node).to.not.equal('pve3');
    expect(viewMaintenance(world.maintenance()).preview).to.equal(undefined);
    expectNoHarm(world);
  });

  it('forbids a container restart that the policy allows, and the message names the maintenance as the cause', async () => {
    const world = withContainer();
    world.apply('lab', { spec: { mode: 'DryRun', migration: { containers: 'Restart' } } });
    world.maintain({ nodes: ['pve3'], action: 'Drain', migration: { containers: 'Never' } });
    await world.run(10 * MINUTE);
    expect(remediesOf(world)).to.deep.equal(['RestartContainers']);
    expect(previewOf(world)?.blockers[0]?.message).to.include('which the maintenance does not allow');
    expect(world.maintenance().status?.nodes?.[0]?.message).to.include(
      'which the maintenance does not allow',
    );
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it("inherits the policy's concurrency.total if it overrides only concurrency.perNode", async () => {
    const world = createPolicyWorld(5, 6);
    world.apply('lab', { spec: { mode: 'DryRun', migration: { concurrency: { total: 3 } } } });
    world.maintain({ nodes: ['pve3'], action: 'Drain', migration: { concurrency: { perNode: 5 } } });
    await world.run(HOUR, () => world.proxmox.requests.length > 0);
    expect(world.maintenance().status?.migrations).to.have.length(3);
  });
});

describe('a new maintenance', () => {
  it('says why it pauses for some seconds, and that it goes on by itself', async () => {
    const world = createPolicyWorld(3, 2);
    world.maintain({ onlyIf: 'Always' });
    await world.run(5_000);
    expect(viewMaintenance(world.maintenance()).message).to.equal(
      'The maintenance is new or has changed, so it pauses in case a policy with exclusions is applied with it. It goes on by itself in a few seconds.',
    );
    const repeats = viewMaintenance(world.maintenance()).nodes.filter(
      ({ message, isMessageQuoted }) => message?.includes('is new or has changed') && !isMessageQuoted,
    );
    expect(repeats).to.deep.equal([]);
  });
});
