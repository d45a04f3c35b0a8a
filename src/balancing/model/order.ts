import type { Cluster, Guest } from './cluster.ts';

/** Compares by code unit, so that the order does not depend on the locale. */
export function compareNames(left: string, right: string): number {
  if (left === right) return 0;
  return left < right ? -1 : 1;
}

export function byName(left: { readonly name: string }, right: { readonly name: string }): number {
  return compareNames(left.name, right.name);
}

export function byVmid(left: { readonly vmid: number }, right: { readonly vmid: number }): number {
  return left.vmid - right.vmid;
}

/** Compares guests by pve-cslb's tie-break order: VMs before containers, then by VMID. */
export function compareGuests(left: Guest, right: Guest): number {
  if (left.type !== right.type) return left.type === 'qemu' ? -1 : 1;
  return left.vmid - right.vmid;
}

/** Sorts the cluster's lists. Proxmox returns them in arbitrary order, which must not affect a plan. */
export function sortCluster(cluster: Cluster): Cluster {
  return {
    ...cluster,
    nodes: cluster.nodes.toSorted(byName),
    guests: cluster.guests.toSorted(compareGuests),
    unreadable: cluster.unreadable.toSorted(byVmid),
  };
}

/** Groups key-value pairs by key, preserving the order of the values. */
export function groupPairs<Key, Value>(
  pairs: Iterable<readonly [Key, Value]>,
): ReadonlyMap<Key, readonly Value[]> {
  const groups = new Map<Key, Value[]>();
  for (const [key, value] of pairs) {
    const group = groups.get(key);
    if (group) group.push(value);
    else groups.set(key, [value]);
  }
  return groups;
}
