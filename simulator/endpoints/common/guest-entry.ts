import type { Guest } from '../../world/guest.ts';
import { hasStatistics } from './node-entry.ts';
import type { Call } from './route.ts';

export function visibleGuests(call: Call): Guest[] {
  return [...call.cluster.guests.values()].filter((guest) =>
    call.hasPrivilege(`/vms/${guest.vmid}`, 'VM.Audit'),
  );
}

/**
 * Returns a guest's entry for resource lists. The `node` field is always current. The statistics may be
 * stale, because they come from the last report of pvestatd, PVE's statistics daemon
 * (docs/development/proxmox-api.md §4.3).
 */
export function guestEntry(call: Call, guest: Guest) {
  const { cluster } = call;
  const identity = {
    id: `${guest.type}/${guest.vmid}`,
    vmid: guest.vmid,
    type: guest.type,
    node: guest.node,
  };
  const statistics = guest.statistics;
  if (!statistics || call.localNode.isDetached || !hasStatistics(cluster, cluster.node(statistics.node)))
    return { ...identity, status: 'unknown' };
  return {
    ...identity,
    name: guest.name,
    status: statistics.status,
    template: guest.template ? 1 : 0,
    uptime: statistics.uptimeSeconds,
    cpu: statistics.cpu,
    maxcpu: guest.cpus,
    mem: statistics.memoryBytes,
    maxmem: guest.memoryBytes,
    memhost: reportsHostMemory(call, statistics.node) ? statistics.hostMemoryBytes : undefined,
    disk: usedDiskBytes(guest),
    maxdisk: diskBytes(guest),
    ...statistics.counters,
  };
}

// Both the guest's node and the responding node need a release that supports `memhost`.
function reportsHostMemory(call: Call, node: string): boolean {
  return call.profile.features.has('pressure') && call.cluster.node(node).profile.features.has('pressure');
}

/** The size of the first disk, as in PVE. */
export function diskBytes(guest: Guest): number {
  return guest.disks.find((disk) => disk.kind === 'disk')?.sizeBytes ?? 0;
}

/** Returns the used disk space. It is 0 for VMs, because PVE cannot see inside their disks. */
export function usedDiskBytes(guest: Guest): number {
  return guest.type === 'lxc' && guest.status === 'running' ? Math.round(diskBytes(guest) / 5) : 0;
}

/** Lock and tags, which PVE leaves out when the guest has none. */
export function lockAndTags({ lock, tags }: Guest) {
  return {
    ...(lock === undefined ? {} : { lock }),
    ...(tags.length === 0 ? {} : { tags: tags.join(';') }),
  };
}
