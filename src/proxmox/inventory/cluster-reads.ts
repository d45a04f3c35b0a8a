import type { ClusterStorage } from '../../balancing/model/cluster.ts';
import { compareNames } from '../../balancing/model/order.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { datacenterOptions, readClusterStatus, replicationJobs, taskList } from '../responses/cluster.ts';
import { clusterResources, type ResourceEntry, storageResource } from '../responses/cluster-resources.ts';
import { haEntries, haManagerStatus, haResource, haResources } from '../responses/ha.ts';
import { type BoundReader, type ProxmoxResponse, unlessError } from '../responses/reader.ts';
import { matches } from '../responses/schema.ts';
import { type HaPlacement, placementOfGroups, placementOfRules, vmidOfSid } from './ha-rules.ts';
import { readHa, withoutStaleStates } from './ha-state.ts';

/** The cluster-wide responses, which any node can serve (docs/development/proxmox-api.md §1.14). */
export type ClusterReads = Awaited<ReturnType<typeof readClusterWide>>;

/**
 * Reads the cluster-wide state in eight calls, or nine if HA has groups. Throws if a call fails or its
 * response is malformed.
 */
export async function readClusterWide(reader: BoundReader) {
  const managed = reader.read(haResources, '/cluster/ha/resources');
  const [resources, status, tasks, haState, services, placement, options, replication] = await Promise.all([
    reader.read(clusterResources, '/cluster/resources'),
    readClusterStatus(reader),
    reader.read(taskList, '/cluster/tasks'),
    reader.read(haManagerStatus, '/cluster/ha/status/manager_status'),
    managed,
    readPlacement(reader, managed),
    reader.read(datacenterOptions, '/cluster/options'),
    reader.read(replicationJobs, '/cluster/replication'),
  ]);
  const current = withoutStaleStates(
    { status: haState.data, resources: resources.data },
    haState.proxmoxTime,
  );
  return {
    resources: current.resources,
    /** Proxmox time of `resources`. */
    resourcesTime: resources.proxmoxTime,
    status: status.data,
    tasks: tasks.data,
    haStatus: current.status,
    ha: readHa(current, services.data, placement, options.data),
    replication: replication.data,
    caseSensitiveTags: hasCaseSensitiveTags(options.data),
  };
}

/**
 * Whether tags are case-sensitive. By default they are not, and PVE lowercases tags whenever a user changes
 * them (docs/development/proxmox-api.md §4.13).
 */
export function hasCaseSensitiveTags(options: unknown): boolean {
  const style = fieldsOf(fieldsOf(options)['tag-style']);
  return [1, '1', true].some((yes) => style['case-sensitive'] === yes);
}

/**
 * Reads the HA rules (PVE 9). Also reads the HA groups (PVE 8) if any guest belongs to a group. During an
 * upgrade, rules and groups can coexist. Proxmox then lists each group as a rule too, but without the group's
 * `nofailback` option (docs/development/proxmox-api.md §4.11, §9).
 */
async function readPlacement(
  reader: BoundReader,
  resources: Promise<ProxmoxResponse<readonly { readonly sid: string }[]>>,
): Promise<HaPlacement> {
  // `rules` is undefined if the endpoint does not support HA rules.
  const rules = await unlessError(reader.read(haEntries, '/cluster/ha/rules'), 'NotImplemented');
  const groups = new Map(
    (await resources).data.flatMap((entry) => {
      const vmid = vmidOfSid(entry.sid);
      const group = matches(haResource, entry) ? entry.group : undefined;
      return vmid === undefined || !group ? [] : [[vmid, group] as const];
    }),
  );
  const { data } = groups.size === 0 ? { data: [] } : await reader.read(haEntries, '/cluster/ha/groups');
  const groupPlacement = placementOfGroups(data, groups);
  return rules
    ? { ...placementOfRules(rules.data), withoutFailback: groupPlacement.withoutFailback }
    : groupPlacement;
}

/**
 * Collects storages from /cluster/resources, which has an entry for each node where a storage is enabled.
 * Skips malformed ones.
 */
export function storagesOf(resources: readonly ResourceEntry[]): readonly ClusterStorage[] {
  const entries = resources
    .flatMap((entry) => (entry.type === 'storage' && matches(storageResource, entry) ? [entry] : []))
    .sort((left, right) => compareNames(left.storage, right.storage) || compareNames(left.node, right.node));
  return Array.from(
    Map.groupBy(entries, ({ storage }) => storage),
    ([name, storageEntries]) => {
      const shared = storageEntries.every((entry) => Boolean(entry.shared));
      const nodes = storageEntries.flatMap(({ node, status }) => (status === 'available' ? [node] : []));
      const fills = storageEntries.flatMap(({ node, disk: usedBytes, maxdisk: totalBytes }) =>
        usedBytes !== undefined && totalBytes ? [{ node, totalBytes, usedBytes }] : [],
      );
      if (!shared) return { name, shared, nodes, fills };
      const inactiveNodes = storageEntries.flatMap(({ node }) => (nodes.includes(node) ? [] : [node]));
      return { name, shared, nodes, ...(inactiveNodes.length > 0 && { inactiveNodes }) };
    },
  );
}
