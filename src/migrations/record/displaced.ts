import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import type { Displacement } from './migration-record.ts';

/**
 * Reads `status.displaced`: the guests that a maintenance has moved despite a tie. Their new node shows no
 * trace of that, or even ties them to itself, so only this record knows where they belong.
 */

/** Returns one entry for each guest that is still away from home, and has a tie that is not ignored. */
export function stillDisplaced<D extends Displacement>(
  entries: readonly D[],
  { guests, unreadable }: Cluster,
  ignoredTies: BalanceSettings['ignoredTies'] = [],
): readonly D[] {
  if (entries.length === 0) return entries;
  const nodeOf = new Map([...guests, ...unreadable].map(({ vmid, node }) => [vmid, node]));
  return entries.filter(
    ({ vmid, home, ties }, position) =>
      (nodeOf.get(vmid) ?? home) !== home &&
      ties.some((kind) => !ignoredTies.includes(kind)) &&
      entries.findIndex((each) => each.vmid === vmid) === position,
  );
}

/** Returns a policy's entries whose maintenance is deleted. A maintenance that exists knows better. */
export function outlivingEntries(
  { displaced = [] }: BalancePolicyStatus,
  maintenanceUids: readonly string[],
) {
  return displaced.filter(({ maintenanceUid }) => !maintenanceUids.includes(maintenanceUid));
}

/** Sets `homeNode` on each displaced guest whose home is still in the cluster. */
export function markDisplaced(
  cluster: Cluster,
  entries: readonly Displacement[],
  ignoredTies: BalanceSettings['ignoredTies'],
): Cluster {
  const homes = new Map(
    stillDisplaced(entries, cluster, ignoredTies)
      .filter(({ home }) => cluster.nodes.some(({ name }) => name === home))
      .map(({ vmid, home, ties }) => [vmid, { homeNode: home, homeTies: ties }]),
  );
  if (homes.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const home = homes.get(guest.vmid);
    return home ? { ...guest, ...home } : guest;
  });
  return { ...cluster, guests };
}
