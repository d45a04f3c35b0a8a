import { usesHa } from '../../ha/service.ts';
import type { StorageSpecification } from '../../scenario/document.ts';
import type { Cluster } from '../../world/cluster.ts';
import { lacksStorage, type Node } from '../../world/node.ts';
import { usedBytesOn } from '../../world/storage-use.ts';
import { guestEntry, lockAndTags, visibleGuests } from '../common/guest-entry.ts';
import { EXPIRY_MS, hasStatistics, knownNodes, nodeEntry } from '../common/node-entry.ts';
import { type Call, get, type Route } from '../common/route.ts';
import { zoneStatuses } from '../nodes/sdn-status.ts';

function resources(call: Call) {
  const type = call.parameters.text('type');
  const entries = [];
  if (type === undefined) entries.push(...pools(call));
  if (type === undefined || type === 'vm') entries.push(...guests(call));
  if (type === undefined || type === 'node') entries.push(...nodes(call));
  if (type === undefined || type === 'storage') entries.push(...storages(call));
  if (type === undefined) entries.push(...networks(call));
  if (type === 'sdn') entries.push(...networks(call).filter((entry) => entry.type === 'sdn'));
  return call.shuffle(entries);
}

function guests(call: Call) {
  return visibleGuests(call).map((guest) => {
    const poolVisible = guest.pool !== undefined && call.hasPrivilege(`/pool/${guest.pool}`, 'Pool.Audit');
    return {
      ...guestEntry(call, guest),
      pool: poolVisible ? guest.pool : undefined,
      ...lockAndTags(guest),
      ...(call.profile.features.has('guestIdentity') && guest.identity),
      hastate: guest.service?.state,
    };
  });
}

/** Returns each pool with the totals of its guests' statistics. */
function pools(call: Call) {
  const byPool = Map.groupBy(call.cluster.guests.values(), (guest) => guest.pool);
  return [...call.cluster.pools.values()]
    .filter((pool) => call.hasPrivilege(`/pool/${pool.name}`, 'Pool.Audit'))
    .map((pool) => {
      const members = byPool.get(pool.name) ?? [];
      const cpus = members.reduce((sum, guest) => sum + guest.cpus, 0);
      const busy = members.reduce((sum, guest) => sum + (guest.statistics?.cpu ?? 0) * guest.cpus, 0);
      return {
        id: `/pool/${pool.name}`,
        pool: pool.name,
        type: 'pool',
        uptime: Math.max(0, ...members.map((guest) => guest.statistics?.uptimeSeconds ?? 0)),
        mem: members.reduce((sum, guest) => sum + (guest.statistics?.memoryBytes ?? 0), 0),
        maxmem: members.reduce((sum, guest) => sum + guest.memoryBytes, 0),
        cpu: cpus > 0 ? busy / cpus : 0,
        maxcpu: cpus,
      };
    });
}

function nodes(call: Call) {
  const { cluster } = call;
  const showsHa = usesHa(cluster);
  return knownNodes(call).map((node) => ({
    ...nodeEntry(call, node),
    'cgroup-mode': hasStatistics(cluster, node) ? 2 : undefined,
    hastate: showsHa ? node.haState : undefined,
  }));
}

function storages(call: Call) {
  const { cluster } = call;
  return knownNodes(call).flatMap((node) =>
    cluster
      .storagesOn(node.name)
      .filter(
        (storage) => !storage.disabled && call.hasPrivilege(`/storage/${storage.name}`, 'Datastore.Audit'),
      )
      .map((storage) => storageEntry(cluster, node, storage)),
  );
}

export function storageEntry(cluster: Cluster, node: Node, storage: StorageSpecification) {
  // The cluster keeps a storage's last report, even across its node's reboot (docs/development/proxmox-api.md §4.3).
  const isReported = node.online && !lacksStorage(node, storage.name);
  const isAvailable = !storage.unreachable && (isReported || cluster.now() - node.offlineSince <= EXPIRY_MS);
  return {
    id: `storage/${node.name}/${storage.name}`,
    storage: storage.name,
    node: node.name,
    type: 'storage',
    plugintype: storage.type,
    status: isAvailable ? 'available' : 'unknown',
    shared: storage.shared ? 1 : 0,
    content: storage.content,
    ...(isAvailable
      ? {
          disk: Math.min(storage.sizeBytes, usedBytesOn(cluster, storage, node.name)),
          maxdisk: storage.sizeBytes,
        }
      : {}),
  };
}

/** Returns each node's SDN zones. Before PVE 9.1 they are `sdn` entries. */
function networks(call: Call) {
  return [...call.cluster.nodes.values()]
    .filter((node) => node.online)
    .flatMap(({ name, profile }) =>
      zoneStatuses(call, name).map(({ zone, status }) =>
        call.profile.features.has('networkResources') && profile.features.has('networkResources')
          ? {
              id: `network/${name}/zone/${zone}`,
              type: 'network',
              'network-type': 'zone',
              network: zone,
              node: name,
              status,
            }
          : { id: `sdn/${name}/${zone}`, type: 'sdn', sdn: zone, node: name, status },
      ),
    );
}

export const resourceRoutes: readonly Route[] = [
  get('/cluster/resources', resources, {
    parameters: { type: { type: 'string', values: ['vm', 'storage', 'node', 'sdn'], optional: true } },
  }),
];
