import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { KUBERNETES_SECRET_TYPE } from '../../../src/operator/kubernetes-nodes/access/other-clusters.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { createFakeApiClient, type FakeApiClient } from '../kubernetes/fake-api-client.ts';
import { systemUuidOf } from '../proxmox-cluster/fake-power.ts';
import { keyOf, namesOf } from './maintenance-objects.ts';
import type { PolicyWorld } from './policy-world.ts';

/** Builders for the Nodes, Machines and pods of a world whose guests are Kubernetes nodes. */

export interface NodeObject extends KubernetesObject {
  readonly spec: { readonly unschedulable?: boolean };
  readonly status: {
    readonly nodeInfo: { readonly systemUUID: string };
    readonly conditions: readonly { readonly type: string; readonly status: string }[];
  };
}

export interface NodeTraits {
  /** Such as `control-plane` and `etcd`. */
  readonly roles?: readonly string[];
  readonly isReady?: boolean;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly spec?: object;
  readonly allocatable?: object;
  readonly kernelVersion?: string;
  /** It defaults to the guest's UUID in the fake Proxmox cluster. */
  readonly systemUuid?: string;
}

/** Adds a guest with a local disk, which a reboot of its host may shut down. */
export function addBoundGuest({ proxmox }: PolicyWorld, vmid: number, host: string): void {
  proxmox.addGuest(vmid, host);
  proxmox.withLocalDisks.add(vmid);
  proxmox.power.mayStop.set(vmid, 'WithNode');
}

export function addKubernetesNode(
  api: FakeApiClient,
  name: string,
  vmid: number,
  traits: NodeTraits = {},
): void {
  const { roles = [], isReady = true, annotations = {}, spec = {}, allocatable } = traits;
  const roleLabels = Object.fromEntries(roles.map((role) => [`node-role.kubernetes.io/${role}`, '']));
  const metadata = { name, namespace: '', annotations, labels: { ...roleLabels, ...traits.labels } };
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }];
  const status = {
    nodeInfo: { systemUUID: traits.systemUuid ?? systemUuidOf(vmid), kernelVersion: traits.kernelVersion },
    conditions,
    allocatable,
  };
  api.put({ apiVersion: 'v1', kind: 'Node', metadata, spec, status });
}

/** Adds the Machine `capi/NAME` of the cluster `blue`. Returns the annotations of its Node. */
export function addMachine(api: FakeApiClient, name: string, vmid: number, annotations = {}) {
  const conditions = [{ type: 'NodeHealthy', status: 'True' }];
  api.put({
    apiVersion: 'cluster.x-k8s.io/v1beta2',
    kind: 'Machine',
    metadata: { name, namespace: 'capi', annotations },
    spec: { clusterName: 'blue' },
    status: { nodeInfo: { systemUUID: systemUuidOf(vmid) }, nodeRef: { name }, conditions },
  });
  return { 'cluster.x-k8s.io/cluster-namespace': 'capi', 'cluster.x-k8s.io/machine': name };
}

interface PodTraits {
  readonly namespace?: string;
  /** The kind of its controller; null for a pod without one. */
  readonly owner?: string | null;
  readonly createdAt?: number;
  readonly spec?: object;
}

export function addPod(api: FakeApiClient, name: string, nodeName: string, traits: PodTraits = {}): void {
  const { namespace = 'shop', owner: kind = 'ReplicaSet', createdAt = 0 } = traits;
  const ownerReferences = kind ? [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }] : [];
  const metadata = { name, namespace, ownerReferences, creationTimestamp: new Date(createdAt).toISOString() };
  api.put({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName, ...traits.spec } });
}

/** Names a new API server `blue` in a PveCluster's `kubernetesClusters`. Nothing connects to its URL. */
export function addOtherCluster(world: PolicyWorld, pveCluster = 'lab') {
  const other = { client: createFakeApiClient(), openConnections: 0 };
  const server = `https://127.0.0.1/${world.otherClusters.size}`;
  world.otherClusters.set(server, other);
  const data = { server: btoa(server), 'ca.crt': btoa('-----BEGIN CERTIFICATE-----'), token: btoa('token') };
  const metadata = { ...namesOf(pveCluster), name: 'blue' };
  world.api.put({ apiVersion: 'v1', kind: 'Secret', metadata, type: KUBERNETES_SECRET_TYPE, data });
  const cluster = world.api.read<StoredCluster>('PveCluster', keyOf(pveCluster));
  if (!cluster) throw new Error(`there is no cluster '${pveCluster}'`);
  world.api.put({
    ...cluster,
    spec: { kubernetesClusters: [{ name: 'blue', secretRef: { name: 'blue' } }] },
  });
  return other;
}

/** Makes each Node and Machine Ready if its guest runs, and not Ready otherwise. */
export function runKubelets({ proxmox, api: own }: PolicyWorld, api = own): void {
  for (const node of [...api.all<NodeObject>('Node'), ...api.all<NodeObject>('Machine')]) {
    const { nodeInfo, conditions } = node.status;
    const guest = [...proxmox.guests.values()].find(({ vmid }) => systemUuidOf(vmid) === nodeInfo.systemUUID);
    const status = guest?.status === 'running' && !proxmox.power.isDown(guest.node) ? 'True' : 'Unknown';
    if (guest && conditions[0]?.status !== status)
      api.put({ ...node, status: { ...node.status, conditions: [{ ...conditions[0], status }] } });
  }
}

export function cordonedNodes(api: FakeApiClient): readonly string[] {
  return api
    .all<NodeObject>('Node')
    .flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : []));
}

export function podNames(api: FakeApiClient): readonly string[] {
  return api.all('Pod').map(({ metadata }) => metadata.name);
}
