import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { NodeLabels } from '../../../src/operator/kubernetes-nodes/model/node-labels.ts';
import { countAccounts } from '../proxmox-api/counted-accounts.ts';

/** What a world's operator may do to Kubernetes nodes. A process reads these settings when it first runs. */
export interface KubernetesSettings {
  /** The namespaces whose maintenances may drain Kubernetes nodes. */
  evictsPodsFor: readonly string[];
  nodeLabels?: NodeLabels;
  /** The operator's pod. Defaults to `OWN_POD`. */
  ownPod?: typeof OWN_POD;
  /** The API servers of other Kubernetes clusters, by URL. */
  readonly otherClusters: Map<string, { readonly client: ApiClient; openConnections: number }>;
}

export const OWN_POD = { namespace: 'system', name: 'operator' };

/** Connects to one of a world's other Kubernetes clusters. */
export function openOtherCluster({ otherClusters }: KubernetesSettings, server: string) {
  const other = otherClusters.get(server);
  if (!other) throw new Error(`the world has no server ${server}`);
  other.openConnections += 1;
  const close = async () => {
    other.openConnections -= 1;
  };
  return { client: other.client, openAccount: countAccounts().openAccount, close };
}
