import { expect } from 'chai';
import type { KubernetesObject } from '../../../../src/kubernetes/client/kubernetes-object.ts';
import { reconcileKubernetesNodes } from '../../../../src/operator/controllers/kubernetes-nodes/nodes-reconciler.ts';
import { createClusterDirectory } from '../../../../src/operator/coordination/cluster-directory.ts';
import { createNodeAccess } from '../../../../src/operator/kubernetes-nodes/access/node-access.ts';
import type { KnownNodes } from '../../../../src/operator/kubernetes-nodes/discovery/find-nodes.ts';
import type { NodeLabels } from '../../../../src/operator/kubernetes-nodes/model/node-labels.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { createRecordingLogger } from '../../../support/commands/recording-logger.ts';
import { apiError, createFakeApiClient } from '../../../support/kubernetes/fake-api-client.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { systemUuidOf } from '../../../support/proxmox-cluster/fake-power.ts';
import { createFakeProxmoxCluster } from '../../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const HOST = 'topology.pve-cslb.io/host';
const DOMAIN = 'topology.pve-cslb.io/domain';
const ZONE = 'topology.kubernetes.io/zone';
const KEY = 'lab/lab';
const TRUSTED: NodeLabels = { namespaces: ['lab'], zone: undefined };

/** Three nodes of a Kubernetes cluster on three nodes of a Proxmox cluster. */
function createWorld(labels: NodeLabels | undefined, placement: object = {}) {
  const clock = createVirtualClock();
  const api = createFakeApiClient();
  const proxmox = createFakeProxmoxCluster(clock, ['pve1', 'pve2', 'pve3']);
  const directory = createClusterDirectory();
  const known: KnownNodes = new Map();
  const policy = api.put({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab', namespace: 'lab' },
    spec: policySpec({ placement }),
  }) as StoredPolicy;
  const clusters = { cluster: () => undefined, policies: () => [policy], maintenances: () => [], directory };
  const nodeAccess = createNodeAccess({
    client: api,
    clock,
    clusters,
    nodeLabels: labels,
    namespaces: [],
    openKubernetes: () => expect.fail('opens no connection'),
  });
  const { identity, identityProven } = proxmox;
  directory.set(KEY, {
    kind: 'Ready',
    uid: 'one',
    generation: 1,
    identity,
    identityProven,
    proxmox,
    offlineNodes: [],
  });
  const logger = createRecordingLogger();
  const context = { signal: new AbortController().signal, logger };
  const world = {
    api,
    proxmox,
    known: () => known.get(KEY),
    addNode(name: string, vmid: number, fields: { spec?: object; uuid?: string } = {}) {
      const { spec, uuid = systemUuidOf(vmid).toUpperCase() } = fields;
      api.put({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name, namespace: '', labels: { 'kubernetes.io/hostname': name, [ZONE]: 'old' } },
        ...{ spec, status: { nodeInfo: { systemUUID: uuid } } },
      });
    },
    labelsOf: (name: string) => api.read<KubernetesObject>('Node', `/${name}`)?.metadata.labels,
    /** Lets the operator poll for this long. */
    async run(milliseconds: number) {
      const end = clock.now() + milliseconds;
      while (clock.now() < end) {
        const result = await reconcileKubernetesNodes(KEY, context, {
          clusters,
          clock,
          kubernetesNodes: known,
          nodeAccess,
        });
        if (result.kind !== 'RequeueAfter') return;
        await clock.advance(result.milliseconds);
      }
    },
  };
  for (const [index, vmid] of [101, 102, 103].entries()) {
    proxmox.addGuest(vmid, `pve${index + 1}`, { name: `talos-${vmid}` });
    world.addNode(`worker-${vmid}`, vmid);
  }
  return world;
}

describe('the labels of Kubernetes nodes that are guests', () => {
  it('say where each is, and leave its other labels alone', async () => {
    const world = createWorld(TRUSTED);
    await world.run(1);
    expect(world.labelsOf('worker-102')).to.deep.equal({
      'kubernetes.io/hostname': 'worker-102',
      [ZONE]: 'old',
      [HOST]: 'pve2',
    });
  });

  it('follow a migration within seconds, whoever asked for it, and are written once', async () => {
    const world = createWorld(TRUSTED);
    await world.run(60_000);
    const before = world.api.calls.filter(({ call }) => call === 'patch').length;
    world.proxmox.addGuest(101, 'pve3');
    await world.run(5_000);
    expect(world.labelsOf('worker-101')?.[HOST]).to.equal('pve3');
    await world.run(300_000);
    expect(world.api.calls.filter(({ call }) => call === 'patch')).to.have.length(before + 1);
  });

  it('reach the nodes of clusters that Cluster API manages through their Machines', async () => {
    const world = createWorld(TRUSTED);
    world.proxmox.addGuest(104, 'pve2');
    const status = { nodeInfo: { systemUUID: systemUuidOf(104) }, nodeRef: { name: 'tenant-1' } };
    const metadata = { name: 'md-0-abc', namespace: 'tenants' };
    const object = { apiVersion: 'cluster.x-k8s.io/v1beta1', kind: 'Machine', metadata };
    world.api.put({ ...object, ...{ spec: { clusterName: 'blue' }, status } });
    await world.run(10_000);
    expect(world.api.read<KubernetesObject>('Machine', 'tenants/md-0-abc')?.metadata.labels).to.deep.equal({
      'node.cluster.x-k8s.io/pve-cslb-host': 'pve2',
    });
    expect(world.known()?.matches.at(-1)?.node).to.include({ name: 'tenant-1', cluster: 'tenants/blue' });
  });

  it('name the domain if a policy has any, and lose it with the domain', async () => {
    const domains = [{ name: 'room-a', nodes: ['pve1', 'pve2'] }];
    const world = createWorld(TRUSTED, { domains });
    await world.run(1);
    expect(world.labelsOf('worker-101')?.[DOMAIN]).to.equal('room-a');
    expect(world.labelsOf('worker-103')).to.not.have.property(DOMAIN);
    world.proxmox.addGuest(101, 'pve3');
    await world.run(5_001);
    expect(world.labelsOf('worker-101')).to.not.have.property(DOMAIN);
  });

  it('include the well-known zone on request', async () => {
    const byHost = createWorld({ ...TRUSTED, zone: 'Host' });
    await byHost.run(1);
    expect(byHost.labelsOf('worker-101')?.[ZONE]).to.equal('pve1');
    const byDomain = createWorld(
      { ...TRUSTED, zone: 'Domain' },
      { domains: [{ name: 'a', nodes: ['pve1'] }] },
    );
    await byDomain.run(1);
    expect(byDomain.labelsOf('worker-101')?.[ZONE]).to.equal('a');
    expect(byDomain.labelsOf('worker-102')?.[ZONE]).to.equal('old');
  });

  it('are not touched unless that is wanted, by a cluster of a trusted namespace', async () => {
    for (const labels of [undefined, { ...TRUSTED, namespaces: ['other'] }]) {
      const world = createWorld(labels);
      await world.run(60_000);
      expect(world.api.calls.filter(({ call }) => call === 'patch')).to.deep.equal([]);
      expect(world.known()?.matches.map(({ vmid }) => vmid)).to.deep.equal([101, 102, 103]);
      expect(world.known()?.problem === undefined).to.equal(labels === undefined);
    }
  });

  it('stay as they are without permission to write or list them, and the operator says so', async () => {
    for (const call of ['patch', 'list'] as const) {
      const world = createWorld(TRUSTED);
      world.api.failKind(call, 'Node', apiError(403));
      await world.run(60_000);
      expect(world.labelsOf('worker-101')).to.not.have.property(HOST);
      expect(world.known()?.problem).to.include(`may not ${call} nodes`);
      world.api.failKind(call, 'Node', undefined);
      await world.run(60_000);
      expect(world.labelsOf('worker-101')?.[HOST]).to.equal('pve1');
      expect(world.known()?.problem).to.equal(undefined);
    }
  });
});

describe('a Kubernetes node whose VM has another name', () => {
  const vmidsIn = (world: ReturnType<typeof createWorld>) => world.known()?.matches.map(({ vmid }) => vmid);

  it('is searched for unless its providerID names a known cloud', async () => {
    for (const [providerID, found] of [
      ['talos://nocloud/192.0.2.7', 101],
      ['aws:///eu-west-1a/i-1', undefined],
    ] as const) {
      const world = createWorld(TRUSTED);
      for (const vmid of [101, 102, 103]) world.addNode(`worker-${vmid}`, vmid, { spec: { providerID } });
      await world.run(1);
      expect(vmidsIn(world)?.[0]).to.equal(found);
    }
  });

  it('is found soon after its host is back, and stays known while the host is down', async () => {
    const world = createWorld(TRUSTED);
    world.proxmox.unreachable.add('pve2');
    await world.run(1);
    expect(vmidsIn(world)).to.deep.equal([101, undefined, 103]);
    world.proxmox.unreachable.clear();
    await world.run(60_000);
    expect(vmidsIn(world)).to.deep.equal([101, 102, 103]);
    world.proxmox.unreachable.add('pve2');
    await world.run(900_000);
    expect(vmidsIn(world)).to.deep.equal([101, 102, 103]);
  });
});

describe('a Kubernetes node whose guest is in doubt', () => {
  const doubtful = async (change: (world: ReturnType<typeof createWorld>) => void) => {
    const world = createWorld(TRUSTED);
    change(world);
    await world.run(60_000);
    const found = world.known()?.matches.find(({ node }) => node.name === 'worker-101');
    expect(found?.vmid).to.equal(undefined);
    expect(world.labelsOf('worker-101')).to.not.have.property(HOST);
    expect(world.labelsOf('worker-102')?.[HOST]).to.equal('pve2');
    return found?.doubt;
  };

  it('is left alone when another node has its system UUID', async () => {
    const doubt = await doubtful((world) => world.addNode('twin', 101));
    expect(doubt).to.include('twin has the same system UUID');
  });

  it('is left alone when two running guests have its system UUID', async () => {
    const doubt = await doubtful(({ proxmox }) => {
      proxmox.addGuest(901, 'pve2', { name: 'worker-101' });
      const read = proxmox.readSystemUuid;
      proxmox.readSystemUuid = (vm, signal) => read({ ...vm, vmid: vm.vmid === 901 ? 101 : vm.vmid }, signal);
    });
    expect(doubt).to.include('guests 101 and 901');
  });

  it('is left alone when its providerID names another guest', async () => {
    const spec = { providerID: 'proxmox://lab/777' };
    const doubt = await doubtful((world) => world.addNode('worker-101', 101, { spec }));
    expect(doubt)
      .to.include("'proxmox://lab/777' conflicts with its system UUID")
      .and.to.include('guest 101');
  });

  it('is left alone when no guest has its system UUID', async () => {
    const doubt = await doubtful((world) => world.addNode('worker-101', 101, { uuid: 'of-a-real-machine' }));
    expect(doubt).to.equal(undefined);
  });
});
