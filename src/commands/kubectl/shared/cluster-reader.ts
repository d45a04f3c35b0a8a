import { ApiError } from '../../../kubernetes/client/api-error.ts';
import type { KubernetesObject } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import {
  groupByCluster,
  type StoredClusterFacts,
  type VisibleObjects,
} from '../../../presentation/cluster-facts.ts';
import {
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
import type { CommandClient } from './kubernetes-options.ts';
import { createObjectClient, createPolicies, listGuestReports } from './objects.ts';
import { readOperatorLease } from './operator-lease.ts';

/**
 * Reads the selected BalancePolicies and their related objects. Related objects are omitted if the user lacks
 * permission to list them.
 */
export interface ClusterReader {
  /**
   * Returns each policy with the NodeMaintenances of its cluster. If the command line names no policy, the
   * result also includes clusters that have maintenances but no policy.
   * @throws OperatorError `InvalidInput` if there is neither a policy nor a maintenance
   */
  withMaintenances(): Promise<readonly StoredClusterFacts[]>;
  /**
   * Returns all objects that `kubectl cslb status` needs to detect problems.
   * @throws OperatorError `InvalidInput` if there is no policy. With `orMaintenances`, a NodeMaintenance is
   *   enough to avoid this error.
   */
  forStatus(now: number, options?: { readonly orMaintenances: boolean }): Promise<VisibleObjects>;
}

/** Creates a reader for one namespace, or for all if `namespace` is undefined. */
export function createClusterReader(
  client: CommandClient,
  namespace: string | undefined,
  policyName: string | undefined,
): ClusterReader {
  const { signal } = new AbortController();
  const selected = createPolicies(client, namespace, policyName);

  async function listOptional<T extends KubernetesObject>(kind: ResourceKind) {
    try {
      return { items: await createObjectClient<T>(client, kind, namespace).list(), unreadableKinds: [] };
    } catch (error) {
      if (isOperatorError(error, 'Forbidden')) return { items: [], unreadableKinds: [kind.kind] };
      // Treat a 404 as an empty list, because an older installation may lack the CRD.
      if (error instanceof ApiError && error.status === 404) return { items: [], unreadableKinds: [] };
      throw error;
    }
  }

  /**
   * Lists the GuestReports if a node is offline, so that the output can name that node's guests. Otherwise
   * the reports are skipped, because they are large.
   */
  async function neededReports({ metadata, status }: StoredPolicy) {
    return status?.nodes?.some(({ role }) => role === 'Offline')
      ? listGuestReports(client, metadata, signal)
      : [];
  }

  return {
    async withMaintenances() {
      const { items: maintenances, unreadableKinds } =
        await listOptional<StoredMaintenance>(NODE_MAINTENANCES);
      const needsPolicy = policyName !== undefined || maintenances.length === 0;
      const policies = await (needsPolicy ? selected.all() : selected.list());
      return groupByCluster({ policies, clusters: [], maintenances, unreadableKinds }).filter(
        ({ policy }) => policy || !needsPolicy,
      );
    },
    async forStatus(now, options) {
      const maintenances = await listOptional<StoredMaintenance>(NODE_MAINTENANCES);
      const isPolicyOptional =
        options?.orMaintenances && policyName === undefined && maintenances.items.length > 0;
      const policies = await (isPolicyOptional ? selected.list() : selected.all());
      const [clusters, lease, reports] = await Promise.all([
        listOptional<StoredCluster>(PVE_CLUSTERS),
        readOperatorLease(client, now, signal),
        Promise.all(policies.map(neededReports)),
      ]);
      return {
        policies,
        clusters: clusters.items,
        maintenances: maintenances.items,
        reports: reports.flat(),
        unreadableKinds: [...clusters.unreadableKinds, ...maintenances.unreadableKinds],
        lease,
      };
    },
  };
}

/** Returns a note for each resource kind that the user lacks permission to list. */
export function unreadableNotes(clusters: readonly StoredClusterFacts[]): readonly string[] {
  const kinds = new Set(clusters.flatMap(({ unreadableKinds = [] }) => unreadableKinds));
  return [...kinds].map((kind) => `You may not list ${kind}s, so their migrations are left out.`);
}
