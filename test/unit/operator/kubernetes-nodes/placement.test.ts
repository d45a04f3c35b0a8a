// @extended: It is slow.
import { expect } from 'chai';
import { addKubernetesNode, type NodeTraits } from '../../../support/policies/kubernetes-nodes.ts';
import { isComplete } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const APART = { placement: { kubernetesNodes: 'Apart' } };
const CONTROL_PLANES = [901, 902, 903];

/** Evenly loaded nodes, where only the Kubernetes nodes, all on pve1, give a reason to migrate. */
function createWorld(vmids: readonly number[], traits: NodeTraits, nodes = 4): PolicyWorld {
  const world = createPolicyWorld(nodes, 3);
  for (const vmid of vmids) world.proxmox.addGuest(vmid, 'pve1');
  know(world, vmids, () => traits);
  return world;
}

function know(world: PolicyWorld, vmids: readonly number[], traitsOf: (vmid: number) => NodeTraits): void {
  for (const vmid of vmids) addKubernetesNode(world.api, `node-${vmid}`, vmid, traitsOf(vmid));
  world.lookForNodes();
}

const hostsOf = ({ proxmox }: PolicyWorld, vmids: readonly number[]) =>
  vmids.map((vmid) => proxmox.guests.get(vmid)?.node ?? '');
const areApart = (world: PolicyWorld, vmids: readonly number[]) =>
  new Set(hostsOf(world, vmids)).size === vmids.length;
const messageOf = (world: PolicyWorld, type: string) =>
  world.policy().status?.conditions?.find((condition) => condition.type === type)?.message;

describe('kubernetesNodes: Apart', () => {
  it('brings control-plane nodes to different hosts, one after the other', async () => {
    const world = createWorld(CONTROL_PLANES, { roles: ['control-plane'] });
    world.apply('lab', { spec: { strategy: 'Optimize', ...APART } });
    let atOnce = 0;
    const watch = () => {
      atOnce = Math.max(atOnce, world.policy().status?.migrations?.length ?? 0);
      return areApart(world, CONTROL_PLANES);
    };
    expect(await world.run(3 * HOUR, watch)).to.equal(true);
    expect(atOnce).to.equal(1);
    expect(world.violations).to.deep.equal([]);
  });

  it('keeps them apart while one of four nodes is drained and rebooted', async () => {
    const world = createWorld(CONTROL_PLANES, { roles: ['control-plane'] });
    for (const [index, vmid] of CONTROL_PLANES.entries()) world.proxmox.addGuest(vmid, `pve${index + 1}`);
    world.apply('lab', { spec: { strategy: 'Optimize', ...APART } });
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    let together = 0;
    await world.run(3 * HOUR, () => {
      if (!areApart(world, CONTROL_PLANES)) together += 1;
      return isComplete(world);
    });
    expect(isComplete(world)).to.equal(true);
    expect(together).to.equal(0);
  });

  it('spreads the workers of each pool evenly', async () => {
    const vmids = [901, 902, 903, 904, 905, 906];
    const world = createWorld(vmids, {}, 3);
    know(world, vmids, (vmid) => ({
      annotations: { 'cluster.x-k8s.io/owner-name': vmid % 2 === 0 ? 'large-x7k' : 'small-2fq' },
    }));
    world.apply('lab', { spec: { strategy: 'Optimize', ...APART } });
    const isEven = () =>
      [0, 1].every((rest) =>
        areApart(
          world,
          vmids.filter((vmid) => vmid % 2 === rest),
        ),
      );
    expect(await world.run(3 * HOUR, isEven)).to.equal(true);
  });

  it('spreads etcd members and API servers separately if they are different nodes', async () => {
    const servers = [904, 905, 906];
    const all = [...CONTROL_PLANES, ...servers];
    const world = createWorld(all, {}, 3);
    for (const [at, vmid] of all.entries()) world.proxmox.addGuest(vmid, `pve${1 + Math.floor(at / 2)}`);
    know(world, all, (vmid) => ({ roles: [servers.includes(vmid) ? 'control-plane' : 'etcd'] }));
    world.apply('lab', { spec: { strategy: 'Optimize', ...APART } });
    const isSpread = () => areApart(world, CONTROL_PLANES) && areApart(world, servers);
    expect(await world.run(3 * HOUR, isSpread)).to.equal(true);
  });

  it('leaves it to a rule of the user where they are', async () => {
    const world = createWorld(CONTROL_PLANES, { roles: ['control-plane'] });
    const guests = { vmids: CONTROL_PLANES };
    const rules = [{ name: 'mine', type: 'Affinity', guests, enforcement: 'Preferred' }];
    world.apply('lab', { spec: { strategy: 'Optimize', placement: { ...APART.placement, rules } } });
    await world.run(HOUR);
    expect(new Set(hostsOf(world, CONTROL_PLANES)).size).to.equal(1);
  });

  it('is advised if control-plane nodes share a host without it', async () => {
    const world = createWorld(CONTROL_PLANES, { roles: ['control-plane'] });
    world.apply('lab', { spec: { strategy: 'Optimize', tolerance: '100%' } });
    await world.run(0);
    expect(messageOf(world, 'Ready')).to.include('node-901, node-902, node-903 are all on pve1');
  });
});

describe('an unhealthy Kubernetes node', () => {
  it('stays where it is, with the reason, and so do the other control-plane nodes', async () => {
    const world = createWorld(CONTROL_PLANES, { roles: ['control-plane'] });
    know(world, CONTROL_PLANES, (vmid) => ({
      roles: ['control-plane'],
      isReady: vmid !== 902,
    }));
    world.apply('lab', { spec: { strategy: 'Optimize', ...APART } });
    await world.run(HOUR);
    expect(hostsOf(world, CONTROL_PLANES)).to.deep.equal(['pve1', 'pve1', 'pve1']);
    const reasons = world.policy().status?.plan?.blocked?.find(({ reason }) => reason === 'KubernetesNode');
    expect(reasons?.count).to.equal(3);
    know(world, CONTROL_PLANES, () => ({ roles: ['control-plane'] }));
    expect(await world.run(3 * HOUR, () => areApart(world, CONTROL_PLANES))).to.equal(true);
  });
});
