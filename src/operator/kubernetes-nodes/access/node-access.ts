import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { type NamespacedName, parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { type Logger, silentLogger } from '../../../lib/logger.ts';
import type { ClusterSource } from '../../coordination/find-cluster.ts';
import type { NodeLabels } from '../model/node-labels.ts';
import type { ApiServer } from './api-server.ts';
import { createListPermission } from './list-permission.ts';
import {
  type DrainAuthority,
  drainAuthority,
  type LabelAuthority,
  listMachines,
  type MachineAuthority,
  machineAuthority,
  machineLabelAuthority,
  nodeLabelAuthority,
} from './node-api.ts';
import { createNodeStore, MAX_EMPTY_AGE_MS, type NodeStore } from './node-store.ts';
import { connectOtherCluster, type OtherClusterOptions } from './other-clusters.ts';

/**
 * Decides what each PveCluster may do to Kubernetes nodes:
 * - Access never depends on a response from a server in the PveCluster's spec, because the PveCluster's
 *   author may control that server.
 * - Only PveClusters in trusted namespaces may use the operator's own RBAC permissions.
 * - A cluster in `spec.kubernetesClusters` is accessible only to the PveCluster that lists it.
 */

/**
 * A list of Nodes or Cluster API Machines, together with one PveCluster's write access to them. Each kind of
 * write access, such as labelling or draining, is provided by an object called an authority. An authority is
 * undefined if the PveCluster lacks that access.
 */
export type NodeSource = OwnNodes | Machines | OtherNodes;

interface Source {
  readonly store: NodeStore;
  /** Whether the PveCluster may see nodes that are not among its guests. */
  readonly isTrusted: boolean;
  readonly label: LabelAuthority | undefined;
}

interface OwnNodes extends Source {
  readonly kind: 'Own';
  readonly drain: DrainAuthority | undefined;
}

/** The Cluster API Machines that are stored in the operator's own cluster. */
interface Machines extends Source {
  readonly kind: 'Machines';
  readonly machines: MachineAuthority | undefined;
}

export interface OtherNodes extends Source {
  readonly kind: 'Other';
  readonly cluster: string;
  readonly drain: DrainAuthority;
  /** The `namespace/name` of the PveCluster that lists this cluster in `spec.kubernetesClusters`. */
  readonly clusterKey: string;
  /** The PveCluster's UID. */
  readonly owner: string;
  /** Whether the PveCluster is deleted or no longer lists this Kubernetes cluster. */
  isRetired(): boolean;
  close(): Promise<void>;
}

export interface NodeAccessOptions extends OtherClusterOptions {
  readonly client: ApiClient;
  readonly logger?: Logger;
  readonly clusters: Pick<ClusterSource, 'cluster'>;
  /** The label settings. Absent if the operator does not label its own cluster's Nodes. */
  readonly nodeLabels?: NodeLabels | undefined;
  /** The namespaces whose maintenances may drain the operator's own Nodes. */
  readonly evictsPodsFor?: readonly string[] | undefined;
  /** The operator's own pod. Absent if the operator runs outside of Kubernetes. */
  readonly ownPod?: NamespacedName | undefined;
  /** The watched namespaces; all if empty. */
  readonly namespaces: readonly string[];
}

export type NodeAccess = ReturnType<typeof createNodeAccess>;

export function createNodeAccess(options: NodeAccessOptions) {
  const { client, clock, clusters, nodeLabels, evictsPodsFor = [], ownPod, namespaces } = options;
  const server: ApiServer = { cluster: '', client, clock };
  const permission = createListPermission(server, options.logger ?? silentLogger);
  const nodes = createNodeStore(permission.list, clock);
  const machines = createNodeStore((signal) => listMachines(server, signal), clock, MAX_EMPTY_AGE_MS);
  const changesNodes = nodeLabels !== undefined || evictsPodsFor.length > 0;
  const others = new Map<string, OtherNodes>();

  function ownSources(mayLabel: boolean, mayDrain: boolean, maySee: boolean): readonly NodeSource[] {
    const isTrusted = mayLabel || mayDrain || maySee;
    const own: OwnNodes = {
      kind: 'Own',
      store: nodes,
      isTrusted,
      label: mayLabel ? nodeLabelAuthority(server) : undefined,
      drain: mayDrain ? drainAuthority(server) : undefined,
    };
    const managed: Machines = {
      kind: 'Machines',
      store: machines,
      isTrusted,
      label: mayLabel ? machineLabelAuthority(server) : undefined,
      machines: mayLabel || mayDrain ? machineAuthority(server) : undefined,
    };
    // Skip Machines unless the operator may change Nodes. The Helm chart grants both permissions together.
    return changesNodes ? [own, managed] : [own];
  }

  function otherSource(clusterKey: string, owner: string, cluster: string): OtherNodes {
    const key = `${clusterKey}/${owner}/${cluster}`;
    const existing = others.get(key);
    if (existing) return existing;
    const secret = () => {
      const object = clusters.cluster(clusterKey);
      if (object?.metadata.uid !== owner) return undefined;
      const entry = object.spec.kubernetesClusters?.find(({ name }) => name === cluster);
      return entry && { namespace: object.metadata.namespace, name: entry.secretRef.name };
    };
    const connection = connectOtherCluster(
      { cluster, tenant: parseKey(clusterKey).namespace, secret },
      options,
    );
    const source: OtherNodes = {
      kind: 'Other',
      cluster,
      clusterKey,
      owner,
      store: connection.store,
      isTrusted: true,
      label: nodeLabelAuthority(connection.server),
      drain: drainAuthority(connection.server),
      isRetired: () => secret() === undefined,
      async close() {
        others.delete(key);
        await connection.close();
      },
    };
    others.set(key, source);
    return source;
  }

  return {
    ownPod,
    labels: nodeLabels,
    /** Whether to poll the operator's own Nodes. A namespace-scoped operator often may not list them, so it asks first. */
    pollsOwnNodes: async (signal: AbortSignal) =>
      namespaces.length === 0 || changesNodes || (await permission.isWorthListing(signal)),

    /** Returns the sources whose nodes may be guests of a PveCluster. The operator's own cluster is first. */
    sourcesOf(clusterKey: string): readonly NodeSource[] {
      const { namespace } = parseKey(clusterKey);
      const mayLabel = nodeLabels?.namespaces.includes(namespace) ?? false;
      const own = ownSources(mayLabel, evictsPodsFor.includes(namespace), namespace === ownPod?.namespace);
      const object = clusters.cluster(clusterKey);
      if (!object) return own;
      const named = object.spec.kubernetesClusters ?? [];
      return [...own, ...named.map(({ name }) => otherSource(clusterKey, object.metadata.uid, name))];
    },

    /**
     * Returns the open connections to other Kubernetes clusters, even if no PveCluster uses them any more.
     */
    connections: (): readonly OtherNodes[] => [...others.values()],

    /**
     * Returns the node sources of the operator's own cluster, independent of any PveCluster. They are used to
     * undo the drains of deleted NodeMaintenances.
     */
    cleanupSources: (): readonly NodeSource[] =>
      changesNodes ? ownSources(true, evictsPodsFor.length > 0, true) : [],

    /** Whether this operator serves the namespace. Any other namespace may belong to another operator. */
    serves: (namespace: string) => namespaces.length === 0 || namespaces.includes(namespace),
  };
}
