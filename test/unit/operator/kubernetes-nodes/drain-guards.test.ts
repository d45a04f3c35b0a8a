// @extended: It is slow.
import { expect } from 'chai';
import {
  addKubernetesNode,
  addPod,
  cordonedNodes,
  podNames,
} from '../../../support/policies/kubernetes-nodes.ts';
import { rebooted, stateOf } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  expectUntouched,
  finish,
  MINUTE,
  messageOf,
  runUntil,
  worldWithWorker,
} from '../../../support/policies/worker-reboot.ts';

function changePod({ api }: PolicyWorld, name: string, metadata: object): void {
  const pod = api.read('Pod', `shop/${name}`) ?? expect.fail(`no pod ${name}`);
  api.put({ ...pod, metadata: { ...pod.metadata, ...metadata } });
}

describe('a maintenance that drains a Kubernetes Node', () => {
  it('waits for an evicted pod that is still terminating', async () => {
    const world = worldWithWorker();
    world.api.evict = async ({ name }, _signal, { dryRun = false } = {}) => {
      if (!dryRun) changePod(world, name, { deletionTimestamp: new Date(world.clock.now()).toISOString() });
    };
    await world.run(10 * MINUTE);
    expect(messageOf(world)).to.equal('Pods are leaving worker-1: shop/web. The reboot waits for that.');
    expect(rebooted(world)).to.deep.equal([]);
    world.api.remove('Pod', 'shop/web');
    await finish(world);
  });

  it('does not evict a pod without a controller that appears after the cordon', async () => {
    const world = worldWithWorker();
    world.api.protectedPods.add('shop/web');
    await runUntil(world, () => cordonedNodes(world.api).length > 0);
    addPod(world.api, 'by-hand', 'worker-1', { owner: null });
    world.api.protectedPods.clear();
    await world.run(5 * MINUTE);
    expect(podNames(world.api)).to.include('by-hand');
    expect(messageOf(world, 'Stalled')).to.include('or delete them for good: shop/by-hand');
    expect(rebooted(world)).to.deep.equal([]);
  });

  it('leaves a static pod on its Node', async () => {
    const world = worldWithWorker();
    addPod(world.api, 'proxy', 'worker-1', { owner: 'Node' });
    changePod(world, 'proxy', { annotations: { 'kubernetes.io/config.mirror': '5ac2fb4e' } });
    await finish(world);
    expect(podNames(world.api)).to.deep.equal(['logs', 'proxy']);
  });

  it("evicts a pod that arrives after the reboot's intent was stored, before it requests the reboot", async () => {
    const world = worldWithWorker();
    let hasArrived = false;
    let podsAtReboot: readonly string[] = [];
    world.proxmox.onCall = (call) => {
      if (call === 'rebootNode') podsAtReboot = podNames(world.api);
      if (hasArrived || stateOf(world, 'pve3') !== 'Rebooting') return;
      hasArrived = true;
      addPod(world.api, 'newcomer', 'worker-1', { createdAt: world.clock.now() });
    };
    await finish(world);
    expect(hasArrived).to.equal(true);
    expect(podsAtReboot).to.deep.equal(['logs']);
  });

  it("does not shut down a guest if two Nodes have the guest's system UUID", async () => {
    const world = worldWithWorker();
    addKubernetesNode(world.api, 'clone', 900);
    await expectUntouched(world, 'it may be the Kubernetes node worker-1');
    expect(messageOf(world, 'Stalled')).to.include('The node clone has the same system UUID');
  });

  it('does not migrate the guest of a drained Node while a restarted operator is still matching Nodes to guests', async () => {
    const world = worldWithWorker();
    const { proxmox } = world;
    await runUntil(world, () => !podNames(world.api).includes('web'));
    // The local volume has left with its pod, so nothing in Proxmox keeps the guest on its host.
    proxmox.withLocalDisks.delete(900);
    // The search reads these VMs first, and takes several polls to reach the guest.
    const others = Array.from({ length: 500 }, (_, at) => ({
      vmid: 1_000 + at,
      name: `other-${at}`,
      node: 'pve1',
      isRunning: true,
    }));
    const { readVirtualMachines } = proxmox;
    proxmox.readVirtualMachines = async (signal) => [...others, ...(await readVirtualMachines(signal))];
    world.restart();
    // A new connection has no cached UUIDs.
    world.setCluster('Ready');
    await finish(world);
    expect(proxmox.guests.get(900)?.node).to.equal('pve3');
  });
});
