// @extended: It is slow.
import { expect } from 'chai';
import { isComplete, maintainedNode, stateOf } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import { messageOf } from '../../../support/policies/worker-reboot.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

const HOUR = 3_600_000;

/** Reboots pve3. A network storage is active on all nodes before, and only on `storageOn` afterwards. */
async function rebootWith(storageOn: (nodes: readonly string[]) => readonly string[]): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  showCluster(world.proxmox, (cluster) => {
    const all = cluster.nodes.map(({ name }) => name);
    const nodes = world.proxmox.power.reboots.length > 0 ? storageOn(all) : all;
    return { ...cluster, storages: [...cluster.storages, { name: 'nas', shared: true, nodes }] };
  });
  world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
  await world.run(2 * HOUR, () => ['Done', 'Failed'].includes(stateOf(world, 'pve3') ?? ''));
  return world;
}

describe('a node that has booted after its reboot', () => {
  it('is marked Failed if a shared storage stays inactive there but is active on the other nodes', async () => {
    const world = await rebootWith((nodes) => nodes.filter((name) => name !== 'pve3'));
    expect(stateOf(world, 'pve3')).to.equal('Failed');
    expect(maintainedNode(world, 'pve3')?.message).to.contain('Storages are not active on pve3: nas.');
  });

  it('says in Ready until when it may take, while it is down and while it lacks a storage', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.proxmox.inactiveStorages.add('pve3');
    const said = () => messageOf(world) ?? '';
    const [, deadline = ''] = /^pve3 reboots\. It has until (\S+) to come back\.$/.exec(said()) ?? [];

    await world.run(HOUR, () => said().includes('stalls'));
    expect(said()).to.equal(
      `pve3 has booted. Storages are not active on pve3: local-lvm. The maintenance stalls if that lasts until ${deadline}.`,
    );
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Failed');
    expect(Date.parse(maintainedNode(world, 'pve3')?.since ?? '') - Date.parse(deadline)).to.be.within(
      0,
      120_000,
    );
  });

  it('has kernelBefore and kernelAfter in its status even if it is then marked Failed', async () => {
    const world = await rebootWith((nodes) => nodes.filter((name) => name !== 'pve3'));
    expect(maintainedNode(world, 'pve3')).to.include.keys('kernelBefore', 'kernelAfter');
    expect(stateOf(world, 'pve3')).to.equal('Failed');
  });

  it('is marked Failed, and no other node reboots, if the new kernel has renamed a network interface @extended', async () => {
    const world = createPolicyWorld();
    const { power } = world.proxmox;
    world.proxmox.addGuest(900, 'pve3');
    world.proxmox.withLocalDisks.add(900);
    power.mayStop.set(900, 'ByHand');
    power.renaming.add('pve3');
    world.maintain({ nodes: ['pve3', 'pve4'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
    expect(await world.run(12 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve3')?.message).to.contain(
      'pve3 has no network interface enp3s0 any more.',
    );
    expect(power.starts).to.deep.equal([900]);
    const { length } = power.reboots;
    await world.run(12 * HOUR);
    expect(power.reboots).to.have.lengthOf(length);
    power.renaming.delete('pve3');
    expect(await world.run(12 * HOUR, () => isComplete(world))).to.equal(true);
  });

  it('is marked Done despite an inactive storage, if that storage is inactive on all nodes', async () => {
    const world = await rebootWith(() => []);
    expect(stateOf(world, 'pve3')).to.equal('Done');
  });
});
