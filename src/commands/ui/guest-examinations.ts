import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { createExaminationCache } from '../../proxmox/guests/examination-cache.ts';
import type { LoadedCluster } from '../plan/cluster-source.ts';

type Examinations = ReadonlyMap<number, GuestExamination>;

/**
 * Examines every guest that a snapshot has data for. Examining a guest means reading its configuration and
 * migration preconditions.
 */
export async function examineRecorded({
  inventory,
  hasExamination,
  examine,
}: LoadedCluster): Promise<Examinations> {
  const guests = inventory.cluster.guests.filter(hasExamination);
  return new Map(await Promise.all(guests.map(async (guest) => [guest.vmid, await examine(guest)] as const)));
}

/**
 * Examines a live cluster's guests in the background. Call the returned function each time the cluster is
 * reloaded. That function returns the examinations that have completed so far.
 */
export function examineInBackground(first: LoadedCluster): (cluster: LoadedCluster) => Examinations {
  let latest = first;
  const cache = createExaminationCache((guest) => latest.examine(guest));
  return (cluster) => {
    latest = cluster;
    cache.update(cluster.inventory.cluster, cluster.inventory.proxmoxTime);
    void cache.refresh();
    return new Map([...cache.examinations()].map(([vmid, { examination }]) => [vmid, examination]));
  };
}
