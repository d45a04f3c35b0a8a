import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { type NamespacedName, parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ClusterSource } from '../../physical-cluster/find-cluster.ts';
import type { NodeLabels } from '../model/node-labels.ts';
import type { ApiServer } from './api-server.ts';
import {
  type DrainAuthority,
  drainAuthority,
  type LabelAuthority,
  listMachines,
  listNodes,
  type MachineAuthority,
  machineAuthority,
  machineLabelAuthority,
  nodeLabelAuthority,
} from './node-api.ts';
import { createNodeStore, MAX_EMPTY_AGE_MS, type NodeStore } from './node-store.ts';
import { type ConnectionOptions, connectOtherCluster } from './other-clusters.ts';

/**
 * Decides what each PveCluster may do to Kubernetes nodes. A PveCluster's author controls the servers that it
 * names, so their responses never grant access. Only trusted namespaces may use the operator's own
 * permissions. Only the PveCluster that references another cluster's Secret may use that cluster.
 */

/**
 * A list of Nodes or Machines, with one PveCluster's authorities for it. An authority provides one kind of
 * write access, and is undefined if the PveCluster lacks that access.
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

/** The Machines of the clusters that Cluster API manages from the operator's own cluster. */
interface Machines extends Source {
  readonly kind: 'Machines';
  readonly machines: MachineAuthority | undefined;
}

export interface OtherNodes extends Source {
  readonly kind: 'Other';
  readonly cluster: string;
  readonly drain: DrainAuthority;
  /** The PveCluster that names the cluster, as `namespace/name`. */
  readonly clusterKey: string;
  /** The PveCluster's UID. */
  readonly owner: string;
  /** Whether the PveCluster is deleted or no longer names the cluster. */
  isRetired(): boolean;
  close(): Promise<void>;
}

export interface NodeAccessOptions extends ConnectionOptions {
  readonly client: ApiClient;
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
  const nodes = createNodeStore((signal) => listNodes(server, signal), clock);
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
    // The chart allows reading Machines only if it also allows changing Nodes.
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
    /** Whether to poll the operator's own Nodes. A namespace-scoped operator usually may not list them. */
    pollsOwnNodes: namespaces.length === 0 || changesNodes,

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

    /** Returns the open connections to other clusters, including retired ones. */
    connections: (): readonly OtherNodes[] => [...others.values()],

    /** Returns the operator's own sources, independent of any PveCluster, for removing abandoned marks. */
    cleanupSources: (): readonly NodeSource[] =>
      changesNodes ? ownSources(true, evictsPodsFor.length > 0, true) : [],

    /** Whether this operator sees the namespace's maintenances. Another operator may watch the others. */
    watches: (namespace: string) => namespaces.length === 0 || namespaces.includes(namespace),
  };
}
