import { PODS } from '../../../kubernetes/client/api-client.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import type { NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { fieldsOf, textOf } from '../../../lib/fields.ts';
import type { MemoryAccount } from '../../../proxmox/responses/memory-budget.ts';
import {
  DRAIN_MARK,
  type DrainMark,
  type KubernetesNode,
  parseNode,
  type RawObject,
} from '../model/kubernetes-node.ts';
import { parseMachine, SKIP_REMEDIATION } from '../model/machine.ts';
import type { LabelChange } from '../model/node-labels.ts';
import { type Pod, parsePod, withPinning } from '../model/pod.ts';
import { type ApiServer, listBounded, orFailure, RequestFailure, request } from './api-server.ts';

/**
 * Sends all API requests for Nodes, Cluster API Machines and pods. The `ResourceKind` constants are private
 * to this file. Other code can therefore write only through an authority: a set of write functions that
 * `node-access.ts` hands out. A failed request throws `RequestFailure`.
 */

const NODES: ResourceKind = { apiVersion: 'v1', plural: 'nodes', kind: 'Node' };
const CLAIMS: ResourceKind = {
  apiVersion: 'v1',
  plural: 'persistentvolumeclaims',
  kind: 'PersistentVolumeClaim',
};
const ATTACHMENTS: ResourceKind = {
  apiVersion: 'storage.k8s.io/v1',
  plural: 'volumeattachments',
  kind: 'VolumeAttachment',
};
const CLUSTER_API = 'cluster.x-k8s.io';
/**
 * The Machine API versions, in order of preference. If both are served, v1beta1 needs a conversion webhook.
 */
const MACHINES: readonly ResourceKind[] = ['v1beta2', 'v1beta1'].map((version) => ({
  apiVersion: `${CLUSTER_API}/${version}`,
  plural: 'machines',
  kind: 'Machine',
}));

/** The authority to label the Nodes or the Machines of one API server. */
export type LabelAuthority = (
  node: KubernetesNode,
  change: LabelChange,
  signal: AbortSignal,
) => Promise<void>;
/** The authority to suspend the remediation of the Machines of one API server. */
export type MachineAuthority = ReturnType<typeof machineAuthority>;
/** The authority to cordon the Nodes of one API server and to evict their pods. */
export type DrainAuthority = ReturnType<typeof drainAuthority>;

export function listNodes(server: ApiServer, signal: AbortSignal, account?: MemoryAccount) {
  const parse = (node: RawObject) => parseNode(node, server.cluster);
  return listBounded(server, { kind: NODES, parse, account }, signal);
}

/** Asks for the permission to list Nodes. Unlike an attempt, this leaves no denial in the audit log. */
export function mayListNodes(server: ApiServer, signal: AbortSignal): Promise<boolean> {
  const review = server.client.may({ verb: 'list', kind: NODES, namespace: undefined }, signal);
  return request(server, 'create selfsubjectaccessreviews', review);
}

/** Lists the Machines. The list is empty if Cluster API is not installed. */
export async function listMachines(server: ApiServer, signal: AbortSignal) {
  const list = (kind: ResourceKind) => listBounded(server, { kind, parse: parseMachine }, signal);
  return (await inServedVersion(server, list, signal)) ?? [];
}

export function nodeLabelAuthority(server: ApiServer): LabelAuthority {
  return ({ name }, labels, signal) => patchNode(server, name, { metadata: { labels } }, signal);
}

export function machineLabelAuthority(server: ApiServer): LabelAuthority {
  return ({ machine }, labels, signal) => patchMachine(server, machine, { labels }, signal);
}

export function machineAuthority(server: ApiServer) {
  return {
    /** Reads a Machine. Returns undefined if this API server has no such Machine. */
    async get({ namespace, name }: NamespacedName, signal: AbortSignal) {
      const get = (kind: ResourceKind) =>
        request(server, 'get machines', server.client.get<RawObject>(kind, namespace, name, signal));
      const machine = await inServedVersion(server, get, signal);
      return machine && parseMachine({ ...machine, metadata: { ...machine.metadata, namespace, name } });
    },

    /** Sets or removes the `skip-remediation` annotation. Fails if the Machine changed since it was read. */
    setSkipRemediation(
      { machine, resourceVersion }: KubernetesNode,
      value: string | null,
      signal: AbortSignal,
    ) {
      const metadata = { resourceVersion, annotations: { [SKIP_REMEDIATION]: value } };
      return patchMachine(server, machine, metadata, signal);
    },
  };
}

export function drainAuthority(server: ApiServer) {
  return {
    /** Access to the Machines on the same API server. A self-managed Cluster API cluster keeps them there. */
    machines: machineAuthority(server),

    /** Cordons the Node and adds the drain annotation in one write. Fails if the Node has changed. */
    cordon({ name, resourceVersion }: KubernetesNode, mark: DrainMark, signal: AbortSignal) {
      const metadata = { resourceVersion, annotations: { [DRAIN_MARK]: JSON.stringify(mark) } };
      return patchNode(server, name, { metadata, spec: { unschedulable: true } }, signal);
    },

    /**
     * Removes the drain annotation. Also uncordons the Node if the operator cordoned it. Fails if the Node
     * has changed since it was read.
     */
    uncordon({ name, resourceVersion, drainMark }: KubernetesNode, signal: AbortSignal) {
      const metadata = { resourceVersion, annotations: { [DRAIN_MARK]: null } };
      const patch = { metadata, ...(drainMark?.uncordon && { spec: { unschedulable: null } }) };
      return patchNode(server, name, patch, signal);
    },

    listPods(node: string, signal: AbortSignal) {
      const kind = { ...PODS, read: withPinning };
      return listBounded(server, { kind, parse: parsePod, fieldSelector: `spec.nodeName=${node}` }, signal);
    },

    async evict(pod: Pod, options: { readonly dryRun: boolean }, signal: AbortSignal) {
      const sent = server.client.evict(pod, signal, options).catch(rethrowVeto);
      await request(server, 'create pods/eviction', sent);
    },

    /** The names of the PersistentVolumes that are attached to the node. */
    listAttachedVolumes(node: string, signal: AbortSignal) {
      const parse = ({ metadata, spec }: RawObject) => {
        const { nodeName, source } = fieldsOf(spec);
        return nodeName === node
          ? (textOf(fieldsOf(source).persistentVolumeName) ?? metadata.name)
          : undefined;
      };
      return listBounded(server, { kind: ATTACHMENTS, parse }, signal);
    },

    /** The name of the PersistentVolume to which a claim is bound. */
    async getClaimedVolume({ namespace, name }: NamespacedName, signal: AbortSignal) {
      const sent = server.client.get<RawObject>(CLAIMS, namespace, name, signal);
      const claim = await request(server, `get ${CLAIMS.plural}`, sent);
      return textOf(fieldsOf(claim?.spec).volumeName);
    },
  };
}

async function patchNode(server: ApiServer, name: string, patch: object, signal: AbortSignal): Promise<void> {
  await request(server, 'patch nodes', server.client.patch(NODES, { namespace: '', name }, patch, signal));
}

async function patchMachine(
  server: ApiServer,
  machine: NamespacedName | undefined,
  metadata: object,
  signal: AbortSignal,
): Promise<void> {
  if (!machine) return;
  const patch = (kind: ResourceKind) =>
    request(server, 'patch machines', server.client.patch(kind, machine, { metadata }, signal));
  // Skip the discovery check of `inServedVersion`. The Machine was just read, so Cluster API is installed.
  await firstServed(patch);
}

/** Tries each API version of Machines, and returns the first result. */
async function firstServed<T>(send: (kind: ResourceKind) => Promise<T>): Promise<T | undefined> {
  for (const kind of MACHINES) {
    const result = await orFailure(send(kind));
    if (result instanceof RequestFailure) {
      if (result.status !== 404) throw result;
    } else if (result !== undefined) return result;
  }
  return undefined;
}

/**
 * Like `firstServed`, but returns undefined after a 403 if API discovery shows that Cluster API is not
 * installed. The API server responds with 403 to an unauthorized request even if the kind does not exist.
 */
async function inServedVersion<T>(
  server: ApiServer,
  send: (kind: ResourceKind) => Promise<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const result = await orFailure(firstServed(send));
  if (!(result instanceof RequestFailure)) return result;
  if (result.status !== 403) throw result;
  const path = `/apis/${CLUSTER_API}`;
  const group = await request(server, `get ${path}`, server.client.getDocument(path, signal));
  if (group !== undefined) throw result;
  return undefined;
}

/** A 403 response to an eviction that the operator was authorized to request. */
class EvictionVeto extends RequestFailure {
  override get isDenied(): boolean {
    return false;
  }
}

/**
 * The messages with which the API server rejects an eviction after it has authorized the request. They come
 * from the NamespaceLifecycle admission plugin, the eviction handler and dynamic admission control.
 */
const VETOES = [
  ['because it is being terminated', 'its namespace is being deleted'],
  ['poddisruptionbudget.policy "', 'a PodDisruptionBudget keeps it'],
  ['admission webhook "', 'an admission webhook or policy keeps it'],
  ["ValidatingAdmissionPolicy '", 'an admission webhook or policy keeps it'],
] as const;

/**
 * Rethrows the error of an eviction. A 403 with a known cause becomes a `RequestFailure` that does not count
 * as denied. Any other 403 means a missing permission, whichever authorizer or proxy has sent it.
 */
function rethrowVeto(error: unknown): never {
  if (!(error instanceof ApiError) || error.status !== 403) throw error;
  const [, cause] = VETOES.find(([text]) => error.serverMessage.includes(text)) ?? [];
  throw cause === undefined ? error : new EvictionVeto(`HTTP 403: ${cause}`, error.status);
}
