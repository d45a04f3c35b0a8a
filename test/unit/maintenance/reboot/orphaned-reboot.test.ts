// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import {
  expectNoHarm,
  isLeaving,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const GUEST = 900;

/** pve3 reboots with a guest that cannot leave it and that Proxmox does not start with its node. */
async function reboot(isNamespaced: boolean): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  world.isNamespaced = isNamespaced;
  world.proxmox.addGuest(GUEST, 'pve3');
  world.proxmox.withLocalDisks.add(GUEST);
  world.proxmox.power.mayStop.set(GUEST, 'ByHand');
  world.maintain({ onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
  expect(await world.run(6 * HOUR, () => world.proxmox.guests.get(GUEST)?.status === 'stopped')).to.equal(
    true,
  );
  expect(stateOf(world, 'pve3')).to.equal('Rebooting');
  return world;
}

function deleteNamespace(world: PolicyWorld): void {
  world.api.remove('PveCluster', 'lab/lab');
  world.removeMaintenance();
}

const runs = ({ proxmox }: PolicyWorld) => proxmox.guests.get(GUEST)?.status === 'running';

async function expectEnd(world: PolicyWorld): Promise<void> {
  const before = rebooted(world);
  expect(await world.run(HOUR, () => runs(world))).to.equal(true);
  await world.run(HOUR);
  expect(world.proxmox.power.starts).to.deep.equal([GUEST]);
  expect(world.proxmox.power.lock).to.equal(undefined);
  expect(rebooted(world)).to.deep.equal(before);
  expectNoHarm(world);
}

describe("when a maintenance's namespace is deleted during a reboot,", () => {
  it('the maintenance is removed at once if the operator has only namespaced permissions, and the guests still start again', async () => {
    const world = await reboot(true);
    expect(world.maintenance().metadata.finalizers ?? []).to.deep.equal([]);
    deleteNamespace(world);
    await world.run(MINUTE);
    expect(world.api.read('NodeMaintenance', 'lab/kernel')).to.equal(undefined);
    expect(world.proxmox.power.lock).to.contain('pve3 reboots.');
    await expectEnd(world);
  });

  it('the stopped guests are started even if the operator loses its permissions first', async () => {
    const world = await reboot(true);
    world.api.failKind('get', 'NodeMaintenance', apiError(403));
    deleteNamespace(world);
    await expectEnd(world);
  });

  it('the maintenance is removed only after the guests run again if the operator has cluster-wide permissions', async () => {
    const world = await reboot(false);
    deleteNamespace(world);
    expect(isLeaving(world)).to.equal(true);
    expect(await world.run(HOUR, () => !isLeaving(world))).to.equal(true);
    expect(runs(world)).to.equal(true);
    await expectEnd(world);
  });

  it('the stopped guests are started even if the node boots two hours late', async () => {
    const world = await reboot(true);
    world.proxmox.power.bootMs = 2 * HOUR;
    deleteNamespace(world);
    await world.run(2 * HOUR);
    expect(runs(world)).to.equal(false);
    await expectEnd(world);
  });
});

describe('when it is deleted during a reboot, a maintenance without a finalizer', () => {
  for (const what of ['deleted', 'created anew'] as const) {
    it(`has its guests started after an operator restart, ${what === 'deleted' ? 'if it stays deleted' : 'even if it is recreated'}`, async () => {
      const world = await reboot(true);
      world.removeMaintenance();
      world.setCluster(undefined);
      world.restart();
      if (what === 'created anew') world.maintain({ nodes: ['pve3'] });
      await world.run(MINUTE);
      await world.adoptOrphan();
      world.setCluster('Ready');
      await expectEnd(world);
    });
  }

  it('is not cleaned up by the operator of another Kubernetes cluster', async () => {
    const world = await reboot(true);
    const other = createPolicyWorld(undefined, undefined, world);
    other.api.put({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'gives other UIDs', namespace: '' } });
    other.removeCluster();
    other.putCluster();
    other.setCluster('Ready');
    await other.adoptOrphan();
    await other.run(HOUR);
    expect(other.proxmox.power.starts).to.deep.equal([]);
    expect(other.proxmox.power.lock).to.contain('pve3 reboots.');
  });
});
