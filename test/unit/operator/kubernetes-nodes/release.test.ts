// @extended: It is slow.
import { expect } from 'chai';
import { apiError, type FakeApiClient } from '../../../support/kubernetes/fake-api-client.ts';
import {
  addKubernetesNode,
  addMachine,
  addOtherCluster,
  addPod,
  cordonedNodes,
  type NodeTraits,
  runKubelets,
} from '../../../support/policies/kubernetes-nodes.ts';
import {
  isComplete,
  isLeaving,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  finish,
  MINUTE,
  messageOf,
  REBOOT_PVE3,
  runUntil,
  worldWithGuest,
  worldWithWorker,
} from '../../../support/policies/worker-reboot.ts';
import { sampledMoments } from '../../../support/properties/searches.ts';

const MARK = 'pve-cslb.io/drained';
const isFree = (api: FakeApiClient) => cordonedNodes(api).length === 0;

/** Runs until worker-1 is cordoned, and a budget keeps its pod there. */
async function cordoned(cluster: 'own' | 'other' = 'own') {
  const world = worldWithGuest();
  const other = addOtherCluster(world);
  const api = cluster === 'own' ? world.api : other.client;
  addKubernetesNode(api, 'worker-1', 900, { annotations: addMachine(world.api, 'worker-1', 900) });
  addPod(api, 'web', 'worker-1');
  api.protectedPods.add('shop/web');
  await runUntil(world, () => !isFree(api));
  return { world, api, other };
}

function markedBy(by: string, more: object = {}): NodeTraits {
  const mark = JSON.stringify({ by, since: '2020-01-01T00:00:00Z', uncordon: true, ...more });
  return { annotations: { [MARK]: mark }, spec: { unschedulable: true } };
}

describe('a Kubernetes Node that a maintenance has cordoned', () => {
  const endings: Readonly<Record<string, (world: PolicyWorld) => void>> = {
    'is suspended': (world) => world.maintain({ ...REBOOT_PVE3, suspend: true }),
    'is changed to another host': (world) => world.maintain({ ...REBOOT_PVE3, nodes: ['pve1'] }),
    'is deleted': (world) => world.removeMaintenance(),
    'loses its PveCluster': (world) => world.removeCluster(),
    "is deleted after its PveCluster and the kubeconfig's Secret": (world) => {
      world.api.remove('Secret', 'lab/blue');
      world.removeCluster();
      world.removeMaintenance();
    },
    'vanishes while no operator runs': (world) => {
      world.api.remove('NodeMaintenance', 'lab/kernel');
      world.restart();
    },
  };
  for (const [ending, end] of Object.entries(endings)) {
    it(`is released with its Machine if the maintenance ${ending}`, async () => {
      for (const cluster of ['own', 'other'] as const) {
        const { world, api } = await cordoned(cluster);
        end(world);
        await world.run(3 * MINUTE);
        expect(cordonedNodes(api), cluster).to.deep.equal([]);
        expect(api.read('Node', '/worker-1')?.metadata.annotations).to.not.have.property(MARK);
        expect(world.api.read('Machine', 'capi/worker-1')?.metadata.annotations).to.deep.equal({});
        expect(isLeaving(world)).to.equal(false);
        expect(rebooted(world)).to.not.include('pve3');
      }
    });
  }

  it('is uncordoned before the maintenance is Complete, whatever minute the maintenance started at @sampled', async () => {
    for (const minute of sampledMoments(0, 10, 1)) {
      const world = worldWithWorker();
      world.removeMaintenance();
      await world.run(minute * MINUTE);
      world.maintain(REBOOT_PVE3);
      await runUntil(world, () => {
        runKubelets(world);
        return isComplete(world);
      });
      expect(cordonedNodes(world.api), `minute ${minute}`).to.deep.equal([]);
    }
  });

  it('is uncordoned after timeouts.drain if an offline host or a failing pod list blocks the reboot', async () => {
    const obstacles = [
      (world: PolicyWorld) => world.proxmox.offline.add('pve1'),
      (world: PolicyWorld) => world.api.failKind('list', 'Pod', apiError(500)),
    ];
    for (const obstruct of obstacles) {
      const { world, api } = await cordoned();
      obstruct(world);
      await runUntil(world, () => stateOf(world, 'pve3') === 'Failed' && isFree(api), 18);
    }
  });

  it('stalls the maintenance with the uncordon command while the operator may not patch Nodes', async () => {
    const { world, api } = await cordoned();
    api.failKind('patch', 'Node', apiError(403));
    world.removeMaintenance();
    await world.run(MINUTE);
    expect(messageOf(world, 'Stalled')).to.include(
      `\`kubectl uncordon worker-1 && kubectl annotate node worker-1 ${MARK}-\``,
    );
    api.failKind('patch', 'Node', undefined);
    await runUntil(world, () => isFree(api) && !isLeaving(world), 10);
  });

  it('keeps skip-remediation on its Machine, and stalls the maintenance, until it is Ready again', async () => {
    const { world, api } = await cordoned();
    api.protectedPods.clear();
    await runUntil(world, () => world.proxmox.power.isDown('pve3'));
    runKubelets(world);
    await runUntil(world, () => messageOf(world, 'Stalled') !== undefined);
    expect(messageOf(world, 'Stalled')).to.include('worker-1 is not Ready yet');
    expect(isComplete(world)).to.equal(false);
    expect(api.read('Machine', 'capi/worker-1')?.metadata.annotations).to.not.deep.equal({});
    await finish(world);
  });

  it('keeps the connection of a deleted PveCluster open until the Node is uncordoned', async () => {
    const { world, api, other } = await cordoned('other');
    api.failKind('list', 'Node', apiError(503));
    world.removeCluster();
    await world.run(5 * MINUTE);
    api.failKind('list', 'Node', undefined);
    await runUntil(world, () => isFree(api) && other.openConnections === 0, 10);
  });

  it('is uncordoned if an earlier version of the operator left it cordoned', async () => {
    const world = worldWithGuest();
    world.removeMaintenance();
    const skip = { 'cluster.x-k8s.io/skip-remediation': 'pve-cslb-operator' };
    const marked = markedBy('lab/old');
    const annotations = { ...marked.annotations, ...addMachine(world.api, 'worker-1', 900, skip) };
    addKubernetesNode(world.api, 'worker-1', 900, { ...marked, annotations });
    await runUntil(world, () => isFree(world.api), 3);
    expect(world.api.read('Machine', 'capi/worker-1')?.metadata.annotations).to.deep.equal({});
  });

  it("stays cordoned while another operator's maintenance of the same name has the lock", async () => {
    const world = worldWithGuest();
    world.maintain({ ...REBOOT_PVE3, suspend: true });
    const { client } = addOtherCluster(world);
    addKubernetesNode(client, 'blue-1', 900, markedBy('lab/kernel', { owner: 'another' }));
    let lock: string | undefined = 'another operator';
    world.proxmox.readRebootLock = async () => lock;
    expect(await world.run(10 * MINUTE, () => isFree(client))).to.equal(false);
    lock = undefined;
    await runUntil(world, () => isFree(client), 3);
  });

  it('does not reopen a Complete maintenance if a restarted operator cannot list Nodes', async () => {
    const { world, api } = await cordoned('other');
    api.protectedPods.clear();
    await finish(world, api);
    api.failKind('list', 'Node', apiError(401));
    world.restart();
    await world.run(MINUTE);
    expect(isComplete(world)).to.equal(true);
  });

  for (const field of ['guestsThatCannotMove', 'haGuestsThatCannotMove']) {
    it(`stalls a suspended maintenance with ${field}: Shutdown if a restarted operator cannot list Nodes`, async () => {
      const world = worldWithGuest();
      const { client } = addOtherCluster(world);
      const spec = { ...REBOOT_PVE3, guestsThatCannotMove: 'Wait', [field]: 'Shutdown' };
      world.proxmox.addGuest(900, 'pve3', { haManaged: field.startsWith('ha'), haState: 'started' });
      world.maintain(spec);
      addKubernetesNode(client, 'worker-1', 900);
      addPod(client, 'web', 'worker-1');
      client.protectedPods.add('shop/web');
      await runUntil(world, () => !isFree(client));
      client.failKind('list', 'Node', apiError(401));
      world.maintain({ ...spec, suspend: true });
      world.restart();
      await world.run(2 * MINUTE);
      expect(messageOf(world, 'Stalled')).to.include('may still be cordoned');
    });
  }

  it("stalls the maintenance's deletion with the uncordon command if a restarted operator has lost access to the Node's cluster", async () => {
    const { world } = await cordoned('other');
    world.removeCluster();
    world.removeMaintenance();
    world.restart();
    await world.run(15 * MINUTE);
    expect(messageOf(world, 'Stalled')).to.include(
      "'blue', so release its nodes there: `kubectl uncordon worker-1 &&",
    );
  });

  it("stalls the maintenance until a user retries if the Node's cluster was removed from the PveCluster", async () => {
    const { world } = await cordoned('other');
    world.api.put({ ...(world.api.read('PveCluster', 'lab/lab') ?? expect.fail()), spec: {} });
    world.maintain({ ...REBOOT_PVE3, suspend: true });
    world.restart();
    await world.run(2 * MINUTE);
    expect(messageOf(world, 'Stalled')).to.match(/kubectl uncordon worker-1.*retry-nodes/);
    const stored = world.maintenance();
    world.api.put({
      ...stored,
      metadata: { ...stored.metadata, annotations: { 'pve-cslb.io/retry-nodes': 'now' } },
    });
    await runUntil(world, () => messageOf(world, 'Stalled') === undefined, 3);
  });
});
