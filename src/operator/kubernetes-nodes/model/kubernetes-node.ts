import { GROUP } from '../../../api/resource.ts';
import type { KubernetesObject, NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import { fieldsOf, listOf, parseFields, textOf } from '../../../lib/fields.ts';
import { parseResources, type Resources } from './resource-quantities.ts';

/** A node of a Kubernetes cluster, which may be a guest of a Proxmox cluster. */
export interface KubernetesNode {
  readonly name: string;
  /** The name of its Kubernetes cluster; '' for the cluster in which the operator runs. */
  readonly cluster: string;
  readonly resourceVersion: string;
  /** The node's SMBIOS system UUID, in lower case. */
  readonly systemUuid: string | undefined;
  readonly providerId: string | undefined;
  readonly kernelVersion: string | undefined;
  readonly runsApiServer: boolean;
  /** Whether the node has the etcd role label, which k3s, RKE and RKE2 set. See `etcdMembers`. */
  readonly hasEtcdRole: boolean;
  /**
   * The node's worker pool, which is the name of its MachineDeployment. Nodes without one share the pool ''.
   */
  readonly pool: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly allocatable: Partial<Resources>;
  readonly isReady: boolean;
  readonly isCordoned: boolean;
  readonly isDeleted: boolean;
  /** The node's Cluster API Machine, which may be in another cluster. */
  readonly machine: NamespacedName | undefined;
  /** The parsed drain annotation. It is present from the start of a drain until the drain is undone. */
  readonly drainMark: DrainMark | undefined;
  /** The value of a Machine's `skip-remediation` annotation. A Node has none. */
  readonly skipRemediation: string | undefined;
}

export interface Taint {
  readonly key: string;
  readonly value: string;
  readonly effect: string;
}

/** The annotation on a drained Node. It lets the operator undo the cordon even after an operator restart. */
export const DRAIN_MARK = `${GROUP}/drained`;

export interface DrainMark {
  /** The NodeMaintenance, as `namespace/name`. */
  readonly by: string;
  /** When the drain started, by the operator's clock. RFC 3339. */
  readonly since: string;
  /** Whether to uncordon the node afterwards. False if a user had cordoned it before the drain. */
  readonly uncordon: boolean;
  /** The latest `creationTimestamp` among the pods that were on the node when the drain started. */
  readonly newestPod: string;
  /**
   * The PveCluster's UID. If several operators manage the same Nodes, it shows which one drained this Node.
   */
  readonly owner: string | undefined;
  /**
   * Whether the operator annotates a Machine in the same cluster as the Node. If so, undoing the drain also
   * removes the Machine's `skip-remediation` annotation in that cluster.
   */
  readonly localMachine: boolean;
}

/** An object whose content is not validated yet. A user-supplied API server may send anything. */
export type RawObject = KubernetesObject & { readonly spec?: unknown; readonly status?: unknown };

const ROLE = 'node-role.kubernetes.io/';
/** The labels of a Node that runs an API server. MicroK8s sets no role. */
const CONTROL_PLANE_LABELS = [
  `${ROLE}control-plane`,
  `${ROLE}controlplane`,
  `${ROLE}master`,
  // Every Node with this label counts, although MicroK8s has only three voters.
  'node.kubernetes.io/microk8s-controlplane',
];

export function parseNode({ metadata, spec, status }: RawObject, cluster: string): KubernetesNode {
  const labels = stringsOf(metadata.labels);
  const annotations = stringsOf(metadata.annotations);
  const { providerID, unschedulable, taints } = fieldsOf(spec);
  const { nodeInfo, allocatable } = fieldsOf(status);
  const { systemUUID, kernelVersion } = fieldsOf(nodeInfo);
  const namespace = annotations['cluster.x-k8s.io/cluster-namespace'];
  const name = annotations['cluster.x-k8s.io/machine'];
  return {
    name: metadata.name,
    cluster,
    resourceVersion: metadata.resourceVersion,
    systemUuid: textOf(systemUUID)?.toLowerCase(),
    providerId: textOf(providerID),
    kernelVersion: textOf(kernelVersion),
    runsApiServer: CONTROL_PLANE_LABELS.some((label) => label in labels),
    hasEtcdRole: `${ROLE}etcd` in labels,
    // Cluster API names a MachineSet after its MachineDeployment, with a random suffix.
    pool: annotations['cluster.x-k8s.io/owner-name']?.replace(/-[^-]*$/, '') ?? '',
    labels,
    taints: listOf(taints).map((taint) => {
      const { key = '', value = '', effect = '' } = stringsOf(taint);
      return { key, value, effect };
    }),
    allocatable: parseResources(allocatable),
    isReady: hasCondition(status, 'Ready'),
    isCordoned: unschedulable === true,
    isDeleted: metadata.deletionTimestamp !== undefined,
    machine: isObjectName(namespace) && isObjectName(name) ? { namespace, name } : undefined,
    drainMark: parseDrainMark(annotations[DRAIN_MARK]),
    skipRemediation: undefined,
  };
}

/** Parses the annotation. Returns undefined if it is missing or malformed. */
function parseDrainMark(text: string | undefined): DrainMark | undefined {
  const { by, since, uncordon, newestPod, owner, localMachine } = parseFields(text ?? '');
  if (typeof by !== 'string' || !by.includes('/') || !isTime(since)) return undefined;
  return {
    by,
    since,
    uncordon: uncordon === true,
    newestPod: isTime(newestPod) ? newestPod : since,
    owner: textOf(owner),
    localMachine: localMachine !== false,
  };
}

/** Whether the operator may remove the cordon after a drain. A cordon that a user has set stays. */
export function ownsCordon({ isCordoned, drainMark }: KubernetesNode): boolean {
  return !isCordoned || drainMark?.uncordon === true;
}

function isTime(value: unknown): value is string {
  return typeof value === 'string' && !Number.isNaN(Date.parse(value));
}

/**
 * Whether the value is a valid Kubernetes object name. Names are validated because they are used in request
 * paths and in shell commands that users copy.
 */
export function isObjectName(value: unknown): value is string {
  return typeof value === 'string' && /^[a-z0-9][a-z0-9.-]{0,252}$/.test(value);
}

/** Returns an object's string-valued fields. */
export function stringsOf(value: unknown): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(fieldsOf(value)).flatMap(([key, text]) => (typeof text === 'string' ? [[key, text]] : [])),
  );
}

export function hasCondition(status: unknown, type: string): boolean {
  return listOf(fieldsOf(status).conditions)
    .map(fieldsOf)
    .some((condition) => condition.type === type && condition.status === 'True');
}

/**
 * Returns why the node is unavailable, as a phrase such as "is not Ready". The VM of an unavailable node must
 * not migrate. A cordoned node counts as unavailable, because Talos, k3s and Cluster API cordon a node before
 * they upgrade it.
 */
export function unavailableReason({ isDeleted, isCordoned, isReady }: KubernetesNode): string | undefined {
  if (isDeleted) return 'is being deleted';
  if (isCordoned) return 'is cordoned, so it may be in the middle of a drain or an upgrade';
  return isReady ? undefined : 'is not Ready';
}

/**
 * Like `unavailableReason`, but adds the way out of a cordon that the operator will not lift. That names the Node, so it
 * is only for a reader who may know its name.
 */
export function unavailableReasonWithAdvice(node: KubernetesNode): string | undefined {
  const { name, cluster, isDeleted, drainMark } = node;
  const reason = unavailableReason(node);
  if (isDeleted || !node.isCordoned || drainMark !== undefined) return reason;
  return `${reason}: if not, run \`kubectl uncordon ${name}\`${cluster === '' ? '' : ` in the cluster '${cluster}'`}`;
}

/**
 * Returns one cluster's etcd members. If no node has the etcd role, each API server is assumed to run etcd.
 */
export function etcdMembers(nodes: readonly KubernetesNode[]): readonly KubernetesNode[] {
  const labelled = nodes.filter(({ hasEtcdRole }) => hasEtcdRole);
  return labelled.length > 0 ? labelled : nodes.filter(({ runsApiServer }) => runsApiServer);
}

/** The guest that a `providerID` names: a VMID (`proxmox://REGION/VMID`) or a UUID (`proxmox://UUID`). */
export function guestFromProviderId({ providerId = '' }: KubernetesNode): string | undefined {
  const id = providerId.toLowerCase();
  return (id.startsWith('proxmox://') && id.slice(id.lastIndexOf('/') + 1)) || undefined;
}

/** Names a node in messages: `worker-1`, or `worker-1 of 'shop'`. */
export function describeNode({ name, cluster }: Pick<KubernetesNode, 'name' | 'cluster'>): string {
  return cluster === '' ? name : `${name} of '${cluster}'`;
}
