import { expect } from 'chai';
import type { Services } from '../../../../src/operator/controllers/shared/services.ts';
import { nodesStatus } from '../../../../src/operator/kubernetes-nodes/discovery/nodes-status.ts';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import {
  addKubernetesNode,
  addMachine,
  addOtherCluster,
  addPod,
  cordonedNodes,
  podNames,
} from '../../../support/policies/kubernetes-nodes.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  expectUntouched,
  finish,
  MINUTE,
  messageOf,
  REBOOT_PVE3,
  runUntil,
  worldWithGuest,
  worldWithWorker,
} from '../../../support/policies/worker-reboot.ts';

describe('a PveCluster outside of the trusted namespaces', () => {
  it("cannot drain a Node of the operator's cluster by listing another cluster with the same guest", async () => {
    const world = worldWithWorker();
    world.evictsPodsFor = ['ops'];
    addKubernetesNode(addOtherCluster(world).client, 'blue-1', 900);
    await expectUntouched(world, 'only with `rbac.evictPods`, for `rbac.nodeNamespaces`');
    expect(world.api.calls.map(({ call }) => call)).to.not.include('evict');
  });

  it("cannot annotate a Machine in the operator's cluster", async () => {
    const world = worldWithGuest();
    world.evictsPodsFor = ['ops'];
    const { client } = addOtherCluster(world);
    addKubernetesNode(client, 'blue-1', 900, { annotations: addMachine(world.api, 'blue-1', 900) });
    await expectUntouched(world, 'it is a Machine of Cluster API', client);
    expect(world.api.read('Machine', 'capi/blue-1')?.metadata.annotations).to.deep.equal({});
  });

  it('cannot uncordon a Node that another namespace drains by presenting a copy of the guest', async () => {
    const world = worldWithWorker();
    world.api.protectedPods.add('shop/web');
    await runUntil(world, () => cordonedNodes(world.api).length > 0);
    const copy = createPolicyWorld(2, 1).proxmox;
    copy.addGuest(900, 'pve1');
    world.putCluster('team/lab');
    world.setCluster({ ...world.readyCluster('team/lab'), identity: 'copy', proxmox: copy }, 'team/lab');
    world.lookForNodes('team/lab');
    world.maintain({ ...REBOOT_PVE3, suspend: true }, 'team/kernel');
    expect(await world.run(5 * MINUTE, () => cordonedNodes(world.api).length === 0)).to.equal(false);
    expect(world.kubernetesNodes.get('team/lab')?.matches[0]?.host).to.equal('pve1');
  });

  it('sees only the Nodes and Machines that are its guests', async () => {
    async function namesFor(trusted: string) {
      const world = worldWithWorker();
      world.evictsPodsFor = [trusted];
      addKubernetesNode(world.api, 'elsewhere', 777);
      addMachine(world.api, 'payroll', 778);
      await world.run(0);
      return nodesStatus(world.kubernetesNodes, 'lab/lab')?.nodes?.map(({ name }) => name);
    }
    expect(await namesFor('ops')).to.deep.equal(['worker-1']);
    expect(await namesFor('lab')).to.deep.equal(['worker-1', 'elsewhere', 'payroll']);
  });

  it('may drain the Nodes of a cluster for which it has its own credentials @extended', async () => {
    const world = worldWithGuest();
    world.evictsPodsFor = [];
    const { client } = addOtherCluster(world);
    addKubernetesNode(client, 'blue-1', 900);
    addPod(client, 'web', 'blue-1');
    await finish(world, client);
    expect(podNames(client)).to.deep.equal([]);
  });
});

describe('a cluster in kubernetesClusters', () => {
  it('blocks the shutdown of every guest while its Nodes cannot be listed', async () => {
    const world = worldWithGuest();
    const { client } = addOtherCluster(world);
    client.failKind('list', 'Node', apiError(401));
    await expectUntouched(world, "could not list nodes in the Kubernetes cluster 'blue' (HTTP 401)", client);
    expect(messageOf(world, 'Stalled')).to.include('docs/guides/kubernetes-nodes.md');
  });

  it("blocks the migration of its known Nodes' guests while it cannot be read, even after a restart", async () => {
    const world = createPolicyWorld(4, 1);
    const { client } = addOtherCluster(world);
    world.proxmox.addGuest(300, 'pve3');
    addKubernetesNode(client, 'blue-1', 300);
    world.lookForNodes();
    await world.run(0);
    client.failKind('list', 'Node', apiError(503));
    await world.run(MINUTE);
    const kubernetes = nodesStatus(world.kubernetesNodes, 'lab/lab');
    expect(kubernetes?.nodes?.[0]?.problem).to.include('cannot be read');
    for (const cluster of world.api.all('PveCluster')) world.api.put({ ...cluster, status: { kubernetes } });
    world.restart();
    // A reboot would wait for the list of Nodes before it looks at the guests.
    world.maintain({ nodes: ['pve3'], action: 'Drain' });
    await expectUntouched(world, 'is in a cluster that cannot be read', client);
  });

  it('blocks the maintenance, which names the missing permission, if its pods may not be listed', async () => {
    const world = worldWithGuest();
    const { client } = addOtherCluster(world);
    addKubernetesNode(client, 'blue-1', 900);
    client.failKind('list', 'Pod', apiError(403));
    await expectUntouched(world, "may not list pods in the Kubernetes cluster 'blue'", client);
  });

  it('has the zone label updated only on Nodes where the operator had set it', async () => {
    const zone = 'topology.kubernetes.io/zone';
    const world = createPolicyWorld(4, 1);
    world.nodeLabels = { namespaces: ['ops'], zone: 'Host' };
    const { client } = addOtherCluster(world);
    for (const vmid of [100, 200, 300]) world.proxmox.addGuest(vmid, 'pve3');
    addKubernetesNode(client, 'chosen', 100, { labels: { [zone]: 'west' } });
    addKubernetesNode(client, 'without', 200);
    addKubernetesNode(client, 'moved', 300, {
      labels: { [zone]: 'pve1', 'topology.pve-cslb.io/host': 'pve1' },
    });
    world.lookForNodes();
    await world.run(MINUTE);
    expect(client.all('Node').map(({ metadata }) => metadata.labels?.[zone])).to.deep.equal([
      'west',
      undefined,
      'pve3',
    ]);
  });

  it('has its connection closed when the PveCluster is deleted', async () => {
    const world = createPolicyWorld(4, 1);
    const other = addOtherCluster(world);
    world.lookForNodes();
    await world.run(2 * MINUTE);
    expect(other.openConnections).to.equal(1);
    world.removeCluster();
    await world.run(MINUTE);
    expect(other.openConnections).to.equal(0);
  });
});

// The compiler checks that a controller's client can neither write a Node nor evict a pod.
type Client = Services['client'];
type WritableKind = Parameters<Client['applyStatus' | 'create' | 'update' | 'patch' | 'delete']>[0];
// @ts-expect-error
'v1' satisfies WritableKind['apiVersion'];
// @ts-expect-error
'evict' satisfies keyof Client;
