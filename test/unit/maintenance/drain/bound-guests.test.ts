// @extended: It is slow.
import { expect } from 'chai';
import { RETRY_NODES } from '../../../../src/api/resource.ts';
import { examined, volume } from '../../../support/balancing/cluster-model.ts';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import {
  expectNoHarm,
  isComplete,
  isLeaving,
  maintainedNode,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import { systemUuidOf } from '../../../support/proxmox-cluster/fake-power.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

const HOUR = 3_600_000;

/** Two guests on pve3 that are bound to it: Proxmox starts 901 with its node, and 900 not. */
function begin(spec: object = { guestsThatCannotMove: 'Shutdown' }): PolicyWorld {
  const world = createPolicyWorld();
  for (const vmid of [900, 901]) {
    world.proxmox.addGuest(vmid, 'pve3');
    world.proxmox.withLocalDisks.add(vmid);
    world.proxmox.power.mayStop.set(vmid, vmid === 900 ? 'ByHand' : 'WithNode');
  }
  world.maintain({ nodes: ['pve3'], onlyIf: 'Always', ...spec });
  return world;
}

function addKubernetesNode(world: PolicyWorld, name: string, fields: object = {}): void {
  world.api.put({ apiVersion: 'v1', kind: 'Node', metadata: { name, namespace: '' }, ...fields });
}

const statusOf = ({ proxmox }: PolicyWorld, vmid: number) => proxmox.guests.get(vmid)?.status;

describe('when guests cannot leave the node to be rebooted, a maintenance', () => {
  it('waits by default, with the reason GuestsLeft', async () => {
    const world = begin({});
    await world.run(3 * HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False GuestsLeft');
  });

  it('shuts those guests down with guestsThatCannotMove: Shutdown, and then starts the guests that lack onboot', async () => {
    const world = begin();
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting')).to.equal(true);
    expect(world.maintenance().status?.reboot?.guests).to.have.members([900, 901]);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.starts).to.deep.equal([900]);
    expect(statusOf(world, 900)).to.equal('running');
    expect(world.events.map(({ message }) => message)).to.include(
      'pve3 reboots, and shuts down guests that cannot leave: 900, 901. Guests that go down with pve3: 900 vm-900, 901 vm-901 (it has disks on local storage (local-lvm), which are only copied with migration.localDisks: true).',
    );
    expectNoHarm(world);
  });

  for (const state of ['Rebooting', 'Settling'] as const) {
    it(`starts the stopped guests even if the maintenance is deleted and the operator restarts while the node is ${state}`, async () => {
      const world = begin();
      expect(await world.run(HOUR, () => stateOf(world, 'pve3') === state)).to.equal(true);
      world.removeMaintenance();
      world.restart();
      expect(await world.run(HOUR, () => !isLeaving(world))).to.equal(true);
      expect(statusOf(world, 900)).to.equal('running');
      expect(world.proxmox.power.starts).to.deep.equal([900]);
      expectNoHarm(world);
    });
  }

  it('does not delay the deletion of the maintenance while the node is Draining or Done, or if the PveCluster is deleted too', async () => {
    for (const state of ['Draining', 'Rebooting', 'Done']) {
      const world = begin();
      expect(await world.run(HOUR, () => stateOf(world, 'pve3') === state)).to.equal(true);
      if (state === 'Done') await world.run(HOUR, () => isComplete(world));
      if (state === 'Rebooting') world.removeCluster();
      world.removeMaintenance();
      await world.run(0);
      expect(isLeaving(world), state).to.equal(false);
    }
  });

  it('starts a guest once after the reboot, and not again if a user then stops that guest', async () => {
    const world = begin();
    expect(await world.run(HOUR, () => world.proxmox.power.starts.length > 0)).to.equal(true);
    const guest = world.proxmox.guests.get(900);
    if (guest) guest.status = 'stopped';
    world.proxmox.downCauses.set(900, { kind: 'Intended', user: 'root@pam' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.starts).to.deep.equal([900]);
  });

  it('repeats the request to start the guests if the first request is lost', async () => {
    const world = begin();
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling')).to.equal(true);
    world.proxmox.power.faults.set('pve3', 'LostBefore');
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.starts).to.deep.equal([900]);
    expectNoHarm(world);
  });

  it('marks the node Failed and names the guest if one does not start again, and no other node reboots until a retry', async () => {
    const world = begin({ guestsThatCannotMove: 'Shutdown', nodes: ['pve3', 'pve4'] });
    world.proxmox.power.failingStarts.add(900);
    expect(await world.run(3 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.contain('did not start again: 900 (start failed)');
    const reboots = rebooted(world).length;
    await world.run(3 * HOUR);
    expect(rebooted(world)).to.have.lengthOf(reboots);
    world.proxmox.power.failingStarts.clear();
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' }, 'kernel', { [RETRY_NODES]: 'mended' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(statusOf(world, 900)).to.equal('running');
  });

  it('names the stopped guests if the node does not come back, and starts them after a retry', async () => {
    const world = begin();
    world.proxmox.power.broken.add('pve3');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.contain('Guests that its reboot shuts down: 900, 901.');
    world.proxmox.power.broken.delete('pve3');
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Wait' }, 'kernel', {
      [RETRY_NODES]: 'mended',
    });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.starts).to.deep.equal([900]);
  });

  it('marks the node Failed if Proxmox refuses to start the guests again', async () => {
    const world = begin();
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling')).to.equal(true);
    world.proxmox.power.faults.set('pve3', 'Refused');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.equal(
      'Proxmox rejected the request to start guests on pve3 again (900): Permission check failed',
    );
  });

  const nodes: Readonly<Record<string, (world: PolicyWorld) => void>> = {
    'by its system UUID': (world) =>
      addKubernetesNode(world, 'worker', {
        status: { nodeInfo: { systemUUID: systemUuidOf(900).toUpperCase() } },
      }),
    'by the VMID in its providerID': (world) =>
      addKubernetesNode(world, 'worker', { spec: { providerID: 'proxmox://lab/900' } }),
    'by the UUID in its providerID': (world) =>
      addKubernetesNode(world, 'worker', { spec: { providerID: `proxmox://${systemUuidOf(900)}` } }),
    'by its name': (world) => addKubernetesNode(world, 'vm-900.example.org'),
  };
  for (const [how, add] of Object.entries(nodes)) {
    it(`never shuts down a guest that is a Kubernetes Node, recognized ${how}`, async () => {
      const world = begin();
      add(world);
      await world.run(HOUR);
      expect(rebooted(world)).to.deep.equal([]);
      expect(maintenanceCondition(world, 'Ready')).to.equal('False GuestsLeft');
      const left = maintainedNode(world, 'pve3')?.guests?.filter(({ reason }) => reason !== undefined);
      expect(left?.map(({ vmid }) => vmid)).to.deep.equal([900]);
      expect(left?.[0]?.reason).to.match(/^it is a node of this Kubernetes cluster/);
    });
  }

  it('does not shut down a container that may be a Kubernetes Node with another name', async () => {
    const world = begin();
    // Only trusted namespaces are told the names of nodes that are not their guests.
    world.evictsPodsFor = ['lab'];
    for (const vmid of [900, 901]) world.proxmox.addGuest(vmid, 'pve3', { type: 'lxc', name: `ct-${vmid}` });
    world.apply('lab', { spec: { mode: 'DryRun' } });
    const inContainer = { status: { nodeInfo: { kernelVersion: '6.17.2-1-pve' } } };
    // The first two Nodes are identifiable: a container, and a Proxmox node itself.
    addKubernetesNode(world, 'ct-901', inContainer);
    addKubernetesNode(world, 'pve1', inContainer);
    addKubernetesNode(world, 'worker', inContainer);
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    const reasons = maintainedNode(world, 'pve3')?.guests?.map(({ vmid, reason }) => `${vmid}: ${reason}`);
    expect(reasons?.find((reason) => reason.startsWith('900'))).to.contain('it may be the node worker');
    world.api.remove('Node', '/worker');
    world.api.remove('Node', '/ct-901');
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('does not shut down a VM without an SMBIOS UUID, because the VM may be a Kubernetes Node', async () => {
    const world = begin();
    world.proxmox.readSystemUuid = async () => undefined;
    addKubernetesNode(world, 'worker');
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    expect(maintainedNode(world, 'pve3')?.message).to.contain('because it has no SMBIOS UUID');
  });

  it('shuts no guest down while the operator may not list Kubernetes Nodes, and reports the missing permission', async () => {
    const world = begin();
    world.api.failKind('list', 'Node', apiError(403));
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    expect(maintainedNode(world, 'pve3')?.message).to.contain('the operator may not list nodes');
    world.api.failKind('list', 'Node', undefined);
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('does not shut down guests that HA manages or that the policy excludes', async () => {
    const managed = begin();
    const guest = managed.proxmox.guests.get(900);
    if (guest) guest.haManaged = true;
    const excluded = begin();
    excluded.apply('lab', { spec: { mode: 'DryRun', exclusions: { vmids: [900] } } });
    for (const world of [managed, excluded]) {
      await world.run(HOUR);
      expect(rebooted(world)).to.deep.equal([]);
      const left = maintainedNode(world, 'pve3')?.guests?.filter(({ reason }) => reason !== undefined);
      expect(left?.map(({ vmid }) => vmid)).to.deep.equal([900]);
    }
  });

  const passing: Readonly<Record<string, (world: PolicyWorld) => void>> = {
    'is down': ({ proxmox }) => proxmox.offline.add('pve2'),
    'has just booted': ({ proxmox }) => proxmox.power.rebootByHand('pve2'),
    'has no room': ({ proxmox }) => proxmox.addGuest(250, 'pve2', { memoryBytes: 88 * 2 ** 30 }),
  };
  for (const [title, happens] of Object.entries(passing)) {
    it(`does not shut down a guest whose only possible target ${title}`, async () => {
      const world = createPolicyWorld();
      showCluster(world.proxmox, (cluster) => ({
        ...cluster,
        storages: [...cluster.storages, { name: 'san', shared: true, nodes: ['pve2', 'pve3'] }],
      }));
      world.proxmox.examineGuest = async () => examined({ volumes: [volume({ storage: 'san' })] });
      happens(world);
      if (title === 'has just booted') await world.run(4 * 60_000);
      world.maintain({ nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
      await world.run(5 * 60_000);
      expect(statusOf(world, 300)).to.equal('running');
      expectNoHarm(world);
    });
  }

  it('shuts down a guest with a local disk even if the guest also has too many CPUs for the other nodes', async () => {
    const world = begin();
    showCluster(world.proxmox, (cluster) => ({
      ...cluster,
      guests: cluster.guests.map((guest) => (guest.vmid === 900 ? { ...guest, cpuCount: 1_000 } : guest)),
    }));
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting')).to.equal(true);
    expect(world.maintenance().status?.reboot?.guests).to.deep.equal([900, 901]);
  });

  it('completes even if Proxmox lists the guests in a different order each time', async () => {
    const world = begin();
    let isTurned = false;
    showCluster(world.proxmox, (cluster) => {
      isTurned = !isTurned;
      return isTurned ? { ...cluster, guests: cluster.guests.toReversed() } : cluster;
    });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('waits for a guest that is still starting, even after timeouts.reboot has passed', async () => {
    const world = begin({ guestsThatCannotMove: 'Shutdown', timeouts: { reboot: '5m' } });
    world.proxmox.power.bootMs = 4 * 60_000;
    expect(await world.run(HOUR, () => world.proxmox.power.starts.length > 0)).to.equal(true);
    const { readRestarts } = world.proxmox;
    const guest = world.proxmox.guests.get(900);
    if (guest) guest.status = 'stopped';
    world.proxmox.readRestarts = async () => new Map([[900, { kind: 'Starting' }]]);
    await world.run(3 * 60_000);
    world.proxmox.readRestarts = readRestarts;
    if (guest) guest.status = 'running';
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('examines the guests concurrently, so that a reconcile with 40 guests per node takes less than a minute', async () => {
    const world = createPolicyWorld(4, 40);
    showCluster(world.proxmox, (cluster) => ({
      ...cluster,
      guests: cluster.guests.map((guest) => ({ ...guest, cpuCount: 1_000 })),
    }));
    world.proxmox.takes.set('examineGuest', 2_000);
    world.maintain({ onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
    const start = world.clock.monotonic();
    await world.run(0);
    expect(world.clock.monotonic() - start).to.be.lessThan(60_000);
  });
});
