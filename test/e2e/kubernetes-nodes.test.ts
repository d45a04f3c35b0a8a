// @extended: It is slow.

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { systemUuid } from '../../simulator/endpoints/guests/guest-config.ts';
import type { KubernetesObject } from '../../src/kubernetes/client/kubernetes-object.ts';
import { orFailure } from '../../src/operator/kubernetes-nodes/access/api-server.ts';
import { drainAuthority, listNodes } from '../../src/operator/kubernetes-nodes/access/node-api.ts';
import { KUBERNETES_SECRET_TYPE as SECRET_TYPE } from '../../src/operator/kubernetes-nodes/access/other-clusters.ts';
import { parsePod } from '../../src/operator/kubernetes-nodes/model/pod.ts';
import { NODE_MAINTENANCES, SECRETS } from '../../src/resources/kinds.ts';
import { connectWith } from '../support/crds/widget-crd.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { nodeMaintenance } from '../support/lab/lab-objects.ts';
import { ordinaryCluster } from '../support/maintenance/ordinary-clusters.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { createVirtualClock } from '../support/virtual-time/virtual-clock.ts';

const NODES = { apiVersion: 'v1', plural: 'nodes', kind: 'Node' };
/** Kubernetes deletes an object whose owner is gone. */
const OWNED = {
  metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Namespace', name: 'gone', uid: 'gone' }] },
};
const HOST = 'topology.pve-cslb.io/host';

describe('the operator whose Kubernetes nodes are guests', () => {
  let lab: Lab;
  let pve: LabCluster;
  const names: string[] = [];

  async function addNode(vmid: number): Promise<string> {
    const name = `${lab.namespace}-${vmid}`;
    names.push(name);
    const systemUUID = systemUuid(vmid).toUpperCase();
    const status = { nodeInfo: { systemUUID }, conditions: [{ type: 'Ready', status: 'True' }] };
    const labels = { 'kubernetes.io/hostname': name };
    await lab.kubectl(
      ['create', '--filename', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status }),
    );
    return name;
  }

  async function labelsOf(name: string): Promise<Readonly<Record<string, string>>> {
    const node: KubernetesObject = JSON.parse(await lab.kubectl(['get', 'node', name, '--output', 'json']));
    return node.metadata.labels ?? {};
  }

  before(async () => {
    lab = await openLab('nodes', { rbac: { labelNodes: true } });
    pve = await lab.addCluster('lab', skewedCluster('lab'));
    lab.startOperator([`--label-nodes=${lab.namespace}`]);
  });

  after(async () => {
    if (names.length > 0) await lab.kubectl(['delete', 'node', ...names]);
    await lab.close();
  });

  it('labels them with their place, and follows its own migrations and those of others', async () => {
    const name = await addNode(101);
    const follows = (what: string, isThere: (host: string) => boolean) =>
      waitFor(
        what,
        () => labelsOf(name),
        ({ [HOST]: host }) => host !== undefined && isThere(host),
      );
    await follows('it is labelled', (host) => host === 'pve1');
    await lab.addPolicy('lab');
    const labels = await follows('its label has followed the migration', (host) => host !== 'pve1');
    const guest = pve.simulator.cluster.guests().find(({ vmid }) => vmid === 101);
    expect(labels).to.deep.equal({ 'kubernetes.io/hostname': name, [HOST]: guest?.node });
    // Move the guest as HA or a user would.
    pve.simulator.control.moveGuest(101, 'pve4');
    await follows('its label has followed that, too', (host) => host === 'pve4');
  });

  it('may change nothing else of a node', async () => {
    const name = await addNode(102);
    const account = { serviceAccount: { namespace: lab.namespace, name: 'operator' } };
    const { client, kubeConfig } = connectWith(await lab.controlPlane.kubeconfigFor(account));
    const patch = (body: object) =>
      client
        .patch(NODES, { namespace: '', name }, body, new AbortController().signal)
        .then(() => 'done', String);
    for (const body of [
      { metadata: { labels: { 'node-role.kubernetes.io/control-plane': '' } } },
      { metadata: { labels: { 'kubernetes.io/hostname': null } } },
      { metadata: { annotations: { a: 'b' } } },
      { spec: { unschedulable: true } },
      OWNED,
    ])
      expect(await patch(body), JSON.stringify(body)).to.include('may change only these labels of nodes');
    expect(await patch({ metadata: { labels: { [HOST]: 'pve9' } } })).to.equal('done');
    await kubeConfig.close();
  });
});

describe('the operator that may evict pods', () => {
  let lab: Lab;

  before(async () => {
    lab = await openLab('evicts', { rbac: { evictPods: true } });
  });

  after(() => lab.close());

  it('may cordon a Node and annotate a Machine, and change nothing else of them', async () => {
    const create = (object: object) => lab.kubectl(['create', '--filename', '-'], JSON.stringify(object));
    const names = { plural: 'machines', kind: 'Machine' };
    const machines = { apiVersion: 'cluster.x-k8s.io/v1beta2', ...names };
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const versions = [{ name: 'v1beta2', served: true, storage: true, schema }];
    await create({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'machines.cluster.x-k8s.io' },
      spec: { group: 'cluster.x-k8s.io', scope: 'Namespaced', names, versions },
    });
    await lab.kubectl(['wait', '--for=condition=Established', 'crd/machines.cluster.x-k8s.io']);
    const name = `${lab.namespace}-guarded`;
    await create({
      apiVersion: machines.apiVersion,
      kind: 'Machine',
      metadata: { name },
      spec: { clusterName: 'blue' },
    });
    await create({ apiVersion: 'v1', kind: 'Node', metadata: { name } });
    const account = { serviceAccount: { namespace: lab.namespace, name: 'operator' } };
    const { client, kubeConfig } = connectWith(await lab.controlPlane.kubeconfigFor(account));
    const skip = { metadata: { annotations: { 'cluster.x-k8s.io/skip-remediation': '' } } };
    const cordon = { spec: { unschedulable: true } };
    for (const [kind, namespace, allowed, denied] of [
      [NODES, '', cordon, skip],
      [machines, lab.namespace, skip, cordon],
    ] as const) {
      const patch = (body: object) =>
        client
          .patch(kind, { namespace, name }, body, new AbortController().signal)
          .then(() => 'done', String);
      let attempt = 0;
      const label = () => patch({ metadata: { labels: { attempt: String(attempt++) } } });
      await waitFor('the policy is enforced', label, (result) => result.includes('The operator may'));
      const cidr = { spec: { podCIDR: '192.0.2.0/24' } };
      for (const body of [OWNED, denied, cidr, { metadata: { finalizers: ['pve-cslb.io/test'] } }])
        expect(await patch(body), JSON.stringify(body)).to.include('The operator may');
      expect(await patch(allowed)).to.equal('done');
    }
    await lab.kubectl(['delete', `node/${name}`, 'crd/machines.cluster.x-k8s.io']);
    await kubeConfig.close();
  });

  it('drains a Kubernetes node as its permissions allow, and makes it usable again', async () => {
    const name = `${lab.namespace}-worker`;
    const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true };
    const containers = [{ name: 'web', image: 'web' }];
    const create = (object: object) => lab.kubectl(['create', '--filename', '-'], JSON.stringify(object));
    await create({ apiVersion: 'v1', kind: 'Node', metadata: { name }, status: {} });
    await create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web', namespace: lab.namespace, ownerReferences: [owner] },
      spec: { nodeName: name, containers, terminationGracePeriodSeconds: 0 },
    });
    const account = { serviceAccount: { namespace: lab.namespace, name: 'operator' } };
    const { client, kubeConfig } = connectWith(await lab.controlPlane.kubeconfigFor(account));
    const { signal } = new AbortController();
    const server = { cluster: '', client, clock: createVirtualClock() };
    const authority = drainAuthority(server);
    const stored = async () =>
      (await listNodes(server, signal)).find((node) => node.name === name) ?? expect.fail('no node');
    const since = '2026-01-01T00:00:00Z';
    const mark = {
      by: 'lab/kernel',
      since,
      newestPod: since,
      uncordon: true,
      owner: 'a',
      localMachine: false,
    };
    await authority.cordon(await stored(), mark, signal);
    expect(await stored()).to.deep.include({ isCordoned: true, drainMark: mark });

    // For a Pending pod, the API server retries a failed precondition for ten seconds.
    const running = JSON.stringify({ status: { phase: 'Running' } });
    await lab.kubectl(['patch', 'pod', 'web', '--subresource', 'status', '--patch', running]);
    const [pod = expect.fail('no pod')] = await authority.listPods(name, signal);
    expect(pod.isPinned).to.equal(true);
    await authority.evict(pod, { dryRun: true }, signal);
    const namesake = await authority
      .evict({ ...pod, uid: 'earlier' }, { dryRun: false }, signal)
      .catch(String);
    expect(namesake, String(namesake)).to.include('HTTP 409');
    expect(await authority.listPods(name, signal)).to.deep.equal([pod]);
    await authority.evict(pod, { dryRun: false }, signal);
    expect(await authority.listPods(name, signal)).to.deep.equal([]);
    expect(await authority.getClaimedVolume(lab.named('data'), signal)).to.equal(undefined);

    await authority.uncordon(await stored(), signal);
    expect(await stored()).to.include({ isCordoned: false, drainMark: undefined });
    await lab.kubectl(['delete', 'node', name]);
    await kubeConfig.close();
  });

  it('distinguishes a missing permission to evict from a namespace that is being deleted', async () => {
    const namespace = `${lab.namespace}-deleted`;
    await lab.kubectl(['create', 'namespace', namespace]);
    await lab.kubectl(['delete', 'namespace', namespace, '--wait=false']);
    await lab.kubectl(['create', 'serviceaccount', 'stranger']);
    const metadata = { namespace, name: 'web', uid: 'web', resourceVersion: '1' };
    const pod = parsePod({ apiVersion: 'v1', kind: 'Pod', metadata });
    for (const [name, isDenied, message] of [
      ['operator', false, 'HTTP 403: its namespace is being deleted'],
      ['stranger', true, 'the operator may not create pods/eviction in its Kubernetes cluster'],
    ] as const) {
      const account = { serviceAccount: { namespace: lab.namespace, name } };
      const { client, kubeConfig } = connectWith(await lab.controlPlane.kubeconfigFor(account));
      const authority = drainAuthority({ cluster: '', client, clock: createVirtualClock() });
      const failure = await orFailure(authority.evict(pod, { dryRun: true }, new AbortController().signal));
      await kubeConfig.close();
      expect(failure).to.include({ status: 403, isDenied, message });
    }
  });
});

describe('the operator that reboots the host of a Kubernetes node', () => {
  const VMID = 900;
  let lab: Lab;

  before(async () => {
    lab = await openLab('worker', { rbac: { evictPods: true } });
  });

  after(() => lab.close());

  it('evicts its pods within their budget, shuts it down, starts it and uncordons it once, though it is killed @search', async () => {
    const name = `${lab.namespace}-worker`;
    const create = (object: object) => lab.kubectl(['create', '--filename', '-'], JSON.stringify(object));
    const conditions = [{ type: 'Ready', status: 'True' }];
    const status = { nodeInfo: { systemUUID: systemUuid(VMID) }, conditions };
    await create({ apiVersion: 'v1', kind: 'Node', metadata: { name }, status });
    const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true };
    await create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web', labels: { app: 'web' }, ownerReferences: [owner] },
      spec: {
        ...{ nodeName: name, terminationGracePeriodSeconds: 0 },
        containers: [{ name: 'web', image: 'web' }],
      },
    });
    // A budget counts only pods that run.
    const running = JSON.stringify({ status: { phase: 'Running' } });
    await lab.kubectl(['patch', 'pod', 'web', '--subresource', 'status', '--patch', running]);
    const selector = { matchLabels: { app: 'web' } };
    const budget = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: 'web' } };
    await create({ ...budget, spec: { minAvailable: 1, selector } });

    const config = { hostpci0: '0000:01:00.0', onboot: 1 };
    const bound = { vmid: VMID, type: 'qemu', node: 'pve2', cpus: 2, memory: '2Gi', config } as const;
    const demand = { cpu: 0.1, memory: '1Gi' } as const;
    const pve = await lab.addCluster('lab', ordinaryCluster([{ ...bound, demand }]));
    const nodeWrites = () => pve.otherWrites().filter((write) => !write.endsWith(' /pools'));
    const flags = [`--evict-pods=${lab.namespace}`];
    const first = lab.startOperator(flags);
    const spec = { nodes: ['pve2'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    await lab.create(NODE_MAINTENANCES, nodeMaintenance(lab.named('kernel'), spec));
    const read = (what: string, path: string) => lab.kubectl(['get', what, '--output', `jsonpath=${path}`]);
    const message = () => read('nmaint/kernel', '{.status.nodes[?(@.name=="pve2")].message}');
    await waitFor('it waits for the budget', message, (text) =>
      text.includes('a PodDisruptionBudget keeps it'),
    );
    expect(await read(`node/${name}`, '{.spec.unschedulable}')).to.equal('true');
    expect(nodeWrites()).to.deep.equal([]);

    await first.kill();
    lab.startOperator(flags);
    await lab.kubectl(['delete', 'pdb', 'web']);
    const isDown = () => pve.simulator.cluster.nodes().some(({ online }) => !online);
    await waitFor('the host is down', isDown, Boolean);
    pve.clock.leap(120_000);
    await waitFor('the host is up', isDown, (down) => !down);
    pve.clock.leap(360_000);
    await lab.kubectl(['wait', '--for=condition=Complete', 'nmaint/kernel', '--timeout=120s']);
    const cordoned = () => read(`node/${name}`, '{.spec.unschedulable}{.metadata.annotations}');
    await waitFor('the node is usable again', cordoned, (text) => text === '');
    expect(pve.simulator.cluster.guests().map((guest) => guest.status)).to.deep.equal(['running']);
    expect(pve.simulator.cluster.violations()).to.deep.equal([]);
    expect(nodeWrites()).to.deep.equal(['POST /nodes/pve2/status']);
    await lab.kubectl(['delete', 'node', name]);
  });
});

describe('the operator and the nodes of another Kubernetes cluster', () => {
  let lab: Lab;

  before(async () => {
    lab = await openLab('others');
  });

  after(() => lab.close());

  it('labels them with the credentials in a Secret, and says what is wrong with it', async () => {
    const name = `${lab.namespace}-tenant`;
    const status = {
      nodeInfo: { systemUUID: systemUuid(103) },
      conditions: [{ type: 'Ready', status: 'True' }],
    };
    const node = { apiVersion: 'v1', kind: 'Node', metadata: { name }, status };
    await lab.kubectl(['create', '--filename', '-'], JSON.stringify(node));
    const { clusters, users } = parse(readFileSync(lab.controlPlane.adminKubeconfig, 'utf8'));
    const { server, 'certificate-authority-data': authority } = clusters[0].cluster;
    const ca = Buffer.from(authority, 'base64').toString();
    const secretRef = { name: 'shop-nodes' };
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: lab.named('shop-nodes'), type: SECRET_TYPE };
    await lab.create(SECRETS, { ...secret, ...{ stringData: { server, 'ca.crt': ca } } });
    await lab.addCluster('lab', skewedCluster('lab'), {
      probeInterval: '10s',
      kubernetesClusters: [{ name: 'shop', secretRef }],
    });
    lab.startOperator();
    const problem = () =>
      lab.kubectl(['get', 'pve', 'lab', '--output', 'jsonpath={.status.kubernetes.problem}']);
    await waitFor('the status says so', problem, (text) => text.includes('needs `token`'));
    const { token } = users[0].user;
    await lab.patch(SECRETS, 'shop-nodes', { stringData: { token } });
    const host = () => lab.kubectl(['get', 'node', name, '--output', `jsonpath={.metadata.labels}`]);
    await waitFor('it is labelled', host, (labels) => labels.includes('"topology.pve-cslb.io/host":"pve1"'));
    await lab.kubectl(['delete', 'node', name]);
  });
});
