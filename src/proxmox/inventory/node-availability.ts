import type { ClusterNode, NodeStats, UnavailableNode } from '../../balancing/model/cluster.ts';
import { IN_MAINTENANCE_MODE } from '../../balancing/model/maintenance-mode.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { isOperatorError, type OperatorError } from '../../lib/errors.ts';
import { fieldsOf, isRecord } from '../../lib/fields.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { isGuest, type NodeResource, nodeIdentity, nodeResource } from '../responses/cluster-resources.ts';
import { isSet, ownValue } from '../responses/lenient.ts';
import { type NodeStatus, readNodeStatus } from '../responses/node-status.ts';
import { type BoundReader, ifReadable, orError, type ProxmoxResponse } from '../responses/reader.ts';
import { describeMismatch, matches, validateResponse } from '../responses/schema.ts';
import type { ClusterReads } from './cluster-reads.ts';
import type { HaManagerStatus, NodeVersion } from './ha-state.ts';

/**
 * Reads the cluster's nodes, sorted by name, with one call for each available node. If that call fails, the
 * node is `Unknown`. A node that has guests is also read in an admin's maintenance mode, and `withModeFacts` then makes
 * it unavailable.
 */
export async function readNodes(reads: ClusterReads, reader: BoundReader): Promise<readonly ClusterNode[]> {
  const found = await Promise.all(
    listedNodes(reads).map(async (node) =>
      'resource' in node
        ? { ...node, status: await orError(readNodeStatus(reader, node.name), reader.signal) }
        : node,
    ),
  );
  const version8Nodes = found.flatMap((node) =>
    'status' in node && !isOperatorError(node.status) && isVersion8(node.status.data) ? [node.name] : [],
  );
  return found.map((node) =>
    'status' in node
      ? {
          ...onlineNode(node, reads.resourcesTime, version8Nodes),
          ...(node.byRequest && { byRequest: true }),
        }
      : node,
  );
}

/** Returns a node's version. A node in maintenance mode takes one call, unless `readNodes` has read it. */
export async function readVersion(node: ClusterNode, reader: BoundReader): Promise<NodeVersion> {
  const { name } = node;
  if (node.availability === 'Online') return { name, pveVersion: node.stats.pveVersion };
  if (node.availability !== 'Maintenance') return { name, pveVersion: '' };
  const status = await ifReadable(readNodeStatus(reader, name), reader.signal);
  return { name, pveVersion: versionOf(status?.data.pveversion) };
}

/** A node for which the cluster-wide responses show no problem. */
interface AvailableNode {
  readonly name: string;
  /** Its entry in /cluster/resources. */
  readonly resource: NodeResource;
  readonly byRequest?: true;
}

/** Lists all cluster members. */
function listedNodes({ resources, status, haStatus }: ClusterReads) {
  const entriesByNode = Map.groupBy(
    resources.filter((entry) => entry.type === 'node'),
    (entry) => validateResponse(nodeIdentity, entry, '/cluster/resources').node,
  );
  const members = indexBy(status.corosync.nodes, ({ name }) => name);
  const names = unique([...members.keys(), ...entriesByNode.keys()]).sort();
  return names.map((name): UnavailableNode | AvailableNode => {
    const entries = entriesByNode.get(name) ?? [];
    const [entry] = entries;
    const resource = entries.length === 1 && matches(nodeResource, entry) ? entry : undefined;
    // Treat a node as offline if /cluster/status does not list it. Such a node is being removed from the
    // cluster.
    const unavailability = unavailabilityOf(name, members.get(name)?.isOnline ?? false, resource, haStatus);
    const hasGuests = () => resources.some((each) => isGuest(each) && each.node === name && !each.template);
    if (unavailability?.byRequest && resource && hasGuests()) return { name, resource, byRequest: true };
    if (unavailability) return { name, uptimeSeconds: resource?.uptime ?? 0, ...unavailability };
    return resource ? { name, resource } : unreadNode(name, 0, whyUnreadable(entries));
  });
}

/** Describes a node that is left out of planning, because something about it could not be read. */
export function unreadNode(name: string, uptimeSeconds: number, detail: string): UnavailableNode {
  return { name, uptimeSeconds, availability: 'Unknown', statsProblem: 'Unread', detail };
}

function whyUnreadable(entries: readonly unknown[]): string {
  if (entries.length === 0) return '/cluster/resources does not list it';
  if (entries.length > 1) return '/cluster/resources lists it more than once';
  return `its entry in /cluster/resources is malformed: ${describeMismatch(nodeResource, entries[0])}`;
}

/**
 * pvestatd writes statistics every 10 s. Statistics older than this are stale
 * (docs/development/proxmox-api.md §4.3).
 */
const STALE_AFTER_SECONDS = 30;

/**
 * Returns why a node is unavailable, or undefined if the cluster-wide responses show no reason.
 *
 * @param resource The node's entry in /cluster/resources. Undefined if it is missing or malformed.
 */
function unavailabilityOf(
  name: string,
  online: boolean,
  resource: NodeResource | undefined,
  ha: HaManagerStatus,
): Omit<UnavailableNode, 'name' | 'uptimeSeconds'> | undefined {
  if (!online || resource?.status === 'offline') {
    return { availability: 'Offline', detail: 'the node is offline' };
  }
  if (isInMaintenance(name, resource, ha)) {
    const byRequest = isMaintenanceRequested(name, ha);
    return { availability: 'Maintenance', detail: IN_MAINTENANCE_MODE, ...(byRequest && { byRequest }) };
  }
  // HA may at any moment fence a node whose HA state is not `online` (docs/development/proxmox-api.md §4.12).
  for (const state of [resource?.hastate, ownValue(ha.manager_status?.node_status, name)]) {
    if (state === undefined || state === null || state === '' || state === 'online') continue;
    const stateText =
      typeof state === 'string' ? `as '${state.slice(0, 40)}'` : 'in a way that cannot be read';
    return { availability: 'Unknown', detail: `HA reports the node ${stateText}` };
  }
  return undefined;
}

function isInMaintenance(name: string, resource: NodeResource | undefined, ha: HaManagerStatus): boolean {
  return (
    resource?.hastate === 'maintenance' ||
    ownValue(ha.manager_status?.node_status, name) === 'maintenance' ||
    isMaintenanceRequested(name, ha) ||
    fieldsOf(ownValue(ha.lrm_status, name)).mode === 'maintenance'
  );
}

function isMaintenanceRequested(name: string, ha: HaManagerStatus): boolean {
  const request = ownValue(ha.manager_status?.node_request, name);
  return isSet(isRecord(request) ? request.maintenance : request);
}

/**
 * Builds the `ClusterNode` for an online node. Its availability is `Unknown` if its statistics are missing or
 * stale.
 *
 * @param version8Nodes The nodes that run Proxmox VE 8. They may fail to parse the statistics of newer nodes.
 */
function onlineNode(
  {
    name,
    resource,
    status,
  }: AvailableNode & { readonly status: ProxmoxResponse<NodeStatus> | OperatorError },
  resourcesTime: number,
  version8Nodes: readonly string[],
): ClusterNode {
  const uptimeSeconds = resource.uptime ?? 0;
  const unreadable = (detail: string) => unreadNode(name, uptimeSeconds, detail);
  const stale = (detail: string): ClusterNode => ({ ...unreadable(detail), statsProblem: 'Stale' });
  if (resource.status !== 'online') {
    const isNewer = !isOperatorError(status) && !isVersion8(status.data);
    return stale(
      version8Nodes.length > 0 && isNewer
        ? `/cluster/resources has no statistics of it: if the endpoint is ${version8Nodes.join(' or ')}, which runs Proxmox VE 8, update pve-manager there or use another node`
        : 'Proxmox reports no statistics for it; check pvestatd there if this lasts',
    );
  }
  if (isOperatorError(status)) return unreadable(`its status could not be read: ${asPhrase(status.message)}`);
  if (resource.uptime === undefined || resource.cpu === undefined) {
    return unreadable('its statistics are missing in /cluster/resources: the user needs Sys.Audit on /nodes');
  }
  const secondsAfterResources = Math.max(0, status.proxmoxTime - resourcesTime) / 1_000;
  const lagSeconds = Math.round(status.data.uptime - resource.uptime - secondsAfterResources);
  // After a quick reboot, /cluster/resources has the old statistics until pvestatd writes new ones.
  if (lagSeconds < -STALE_AFTER_SECONDS) {
    return stale(
      'its statistics are stale: they are from before its last start; check pvestatd on it if this persists',
    );
  }
  if (lagSeconds > STALE_AFTER_SECONDS) {
    return stale(`its statistics are stale by ${lagSeconds} s; check pvestatd there`);
  }
  return { name, uptimeSeconds, availability: 'Online', stats: statsOf(status.data, resource.cpu) };
}

function isVersion8({ pveversion }: NodeStatus): boolean {
  return versionOf(pveversion).startsWith('8.');
}

function statsOf(status: NodeStatus, cpuUsedShare: number): NodeStats {
  const { cpuinfo, memory } = status;
  // The schema guarantees exactly three numeric values.
  const [oneMinute = 0, fiveMinutes = 0, fifteenMinutes = 0] = status.loadavg.map(Number);
  const { total: swapTotal = 0, used: swapUsed = 0 } = status.swap ?? {};
  const cpuFlags = (cpuinfo.flags ?? '').split(/\s+/).filter((flag) => flag !== '');
  const cpuVendor = vendorOf(cpuinfo, cpuFlags);
  const stats: NodeStats = {
    cpuCores: cpuinfo.cores,
    cpuSockets: cpuinfo.sockets,
    cpuThreads: cpuinfo.cpus,
    cpuModel: cpuinfo.model ?? '',
    cpuFlags,
    ...(cpuVendor !== undefined && { cpuVendor }),
    architecture: status['current-kernel']?.machine ?? '',
    pveVersion: versionOf(status.pveversion),
    loadAverage: [oneMinute, fiveMinutes, fifteenMinutes],
    cpuUsedShare: Math.min(1, cpuUsedShare),
    memoryTotalBytes: memory.total,
    memoryUsedBytes: memory.used,
    ksmSharedBytes: status.ksm?.shared ?? 0,
    ...(swapUsed > 0 && { swapUsedBytes: swapUsed }),
    ...(swapTotal > 0 && swapUsed > FULL_SWAP_FRACTION * swapTotal && { fullSwapBytes: swapUsed }),
  };
  // Use `status.wait` as the I/O wait only until the node's history supplies a better value. `status.wait` is
  // not averaged over a fixed period, and is 0 when read through pvesh.
  return withIoWait(stats, Number(status.wait ?? 0));
}

/** Names a CPU's maker. Only newer nodes report it, so the model and the virtualisation flag stand in. */
function vendorOf({ vendor = 'unknown', model = '' }: NodeStatus['cpuinfo'], flags: readonly string[]) {
  const isReported = vendor !== 'unknown' && vendor !== '';
  const named = /Intel|AMD|Hygon/.exec(isReported ? vendor : model)?.[0];
  if (named !== undefined || isReported) return named ?? vendor;
  if (flags.includes('vmx')) return 'Intel';
  return flags.includes('svm') ? 'AMD' : undefined;
}

const FULL_SWAP_FRACTION = 0.8;
const SWAPPING_IO_WAIT_FRACTION = 0.1;

/**
 * Sets `swappedBytes` if swap is full and I/O wait is high. Full swap alone is normal, because Linux leaves
 * unused pages there.
 */
export function withIoWait({ swappedBytes: _, ...stats }: NodeStats, ioWaitFraction: number): NodeStats {
  const { fullSwapBytes } = stats;
  const isSwapping = fullSwapBytes !== undefined && ioWaitFraction > SWAPPING_IO_WAIT_FRACTION;
  return isSwapping ? { ...stats, swappedBytes: fullSwapBytes } : stats;
}

/**
 * Returns `9.1.2` for `pve-manager/9.1.2/c0ffee`, and `7.4.16` for `pve-manager/7.4-16/c0ffee`. Empty for any
 * other text.
 */
function versionOf(pveversion = ''): string {
  const match = /^pve-manager\/(\d+(?:[.-]\d+)*)/.exec(pveversion);
  return match?.[1]?.replaceAll('-', '.') ?? '';
}
