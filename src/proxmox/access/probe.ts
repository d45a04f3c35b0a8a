import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import { withTimeout } from '../../lib/abort.ts';
import type { Clock } from '../../lib/clock.ts';
import { isOperatorError } from '../../lib/errors.ts';
import type { HostMemory } from '../inventory/host-memory.ts';
import { observeLoads } from '../loads/load-store.ts';
import { readClusterStatus } from '../responses/cluster.ts';
import { clusterResources, isGuest, type ResourceEntry } from '../responses/cluster-resources.ts';
import { listedBootTime } from '../responses/node-status.ts';
import { bind, type ProxmoxReader, type ProxmoxResponse } from '../responses/reader.ts';
import { object, text } from '../responses/schema.ts';
import { readIdentity } from './identity.ts';
import {
  LOCK_PRIVILEGES,
  MissingPrivilegesError,
  missingPowerPrivileges,
  missingPrivileges,
  permissions,
} from './missing-privileges.ts';

/** GET /version (docs/development/proxmox-api.md §4.1). */
const version = object({ version: text({ minLength: 1, maxLength: 64 }) });

/**
 * The timeout for reading how much host memory the VMs use. It keeps one hanging node from failing the probe
 * of the whole cluster.
 */
const HOST_MEMORY_TIMEOUT_MS = 3_000;

/** Where a probe stores how much host memory the VMs use, and the clock for the timeout of that read. */
interface HostMemorySampling {
  readonly hostMemory: HostMemory;
  readonly clock: Pick<Clock, 'deadline'>;
}

/** The identity and health of a cluster. */
export type ClusterProbe = Omit<Awaited<ReturnType<typeof probe>>, 'loads'>;

/** A node without statistics has no uptime. */
function isJustBooted(uptimeSeconds: number): boolean {
  return uptimeSeconds > 0 && uptimeSeconds < TARGET_UPTIME_SECONDS;
}

/**
 * Reads a cluster's identity and health in five requests. Throws `MissingPrivilegesError` if the
 * credentials cannot read the cluster status.
 */
export async function probe(reader: ProxmoxReader, signal: AbortSignal, sampling?: HostMemorySampling) {
  const bound = bind(reader, signal);
  const [versionResponse, permissionsResponse] = await Promise.all([
    bound.read(version, '/version'),
    bound.read(permissions, '/access/permissions'),
  ]);
  const missing = missingPrivileges(permissionsResponse.data);
  const rebootsWithoutLock =
    missingPowerPrivileges(permissionsResponse.data).length === 0 &&
    missingPrivileges(permissionsResponse.data, LOCK_PRIVILEGES).length > 0;
  const [status, resourcesResponse] = await Promise.all([
    readClusterStatus(bound).catch((error: unknown) => {
      // A `Forbidden` error names only one of the missing privileges.
      throw isOperatorError(error, 'Forbidden') && missing.length > 0
        ? new MissingPrivilegesError(missing)
        : error;
    }),
    bound.read(clusterResources, '/cluster/resources'),
  ]);
  const { data: resources } = resourcesResponse;
  const { nodes } = status.corosync;
  const online = nodes.filter((node) => node.isOnline).map((node) => node.name);
  const guests = resources.filter((entry) => isGuest(entry) && !entry.template);
  const nodeEntries = resources.filter((entry) => entry.type === 'node');
  const bootedNodes = nodeEntries
    .filter((entry) => isJustBooted(Number(entry.uptime)))
    .map(({ node }) => String(node))
    .toSorted();
  const responses = [versionResponse, permissionsResponse, status, resourcesResponse];
  const identity = await readIdentity(bound, status.corosync, responses);
  return {
    version: versionResponse.data.version,
    ...identity,
    quorate: status.quorate,
    nodes: { total: nodes.length, online: online.length },
    /** The names of the nodes that are not online, sorted. */
    offlineNodes: nodes.flatMap((node) => (node.isOnline ? [] : node.name)).toSorted(),
    ...(bootedNodes.length > 0 && { bootedNodes }),
    /** When each node has booted, on the Proxmox clock. */
    bootTimes: new Map(
      nodeEntries.map(({ node, uptime }) => [
        String(node),
        listedBootTime(Number(uptime), resourcesResponse.proxmoxTime),
      ]),
    ),
    loads: await sampleLoads(reader, resourcesResponse, signal, sampling),
    /** The guest counts, excluding templates. */
    guests: { total: guests.length, running: guests.filter((guest) => guest.status === 'running').length },
    missingPrivileges: missing,
    ...(rebootsWithoutLock && { rebootsWithoutLock }),
    proxmoxTime: Math.min(versionResponse.proxmoxTime, status.proxmoxTime, resourcesResponse.proxmoxTime),
  };
}

/** Reads only the loads of a probe, in one request. */
export async function probeLoads(reader: ProxmoxReader, signal: AbortSignal, sampling: HostMemorySampling) {
  const response = await bind(reader, signal).read(clusterResources, '/cluster/resources');
  return { loads: await sampleLoads(reader, response, signal, sampling), proxmoxTime: response.proxmoxTime };
}

async function sampleLoads(
  reader: ProxmoxReader,
  { data: resources, proxmoxTime }: ProxmoxResponse<readonly ResourceEntry[]>,
  signal: AbortSignal,
  sampling: HostMemorySampling | undefined,
) {
  if (sampling?.hostMemory.isNew()) {
    // Read the VMs' host memory use once, because the first load sample needs it. Later, `readInventory`
    // keeps these values up to date.
    const { hostMemory, clock } = sampling;
    const onlineNames = resources
      .filter(({ type, status }) => type === 'node' && status === 'online')
      .map(({ node }) => String(node));
    await withTimeout({ clock, milliseconds: HOST_MEMORY_TIMEOUT_MS }, signal, (limited) =>
      hostMemory.refresh(bind(reader, limited), resources, onlineNames, proxmoxTime),
    ).catch(() => signal.throwIfAborted());
  }
  return observeLoads(resources, sampling?.hostMemory.estimate(resources));
}
