import { createExaminationCache } from '../../proxmox/guests/examination-cache.ts';
import { type Examinations, examineAll, type LoadedCluster } from '../plan/loaded-cluster.ts';

/** Examines every guest that a snapshot has data for. */
export function examineRecorded({
  inventory,
  hasExamination,
  examine,
}: LoadedCluster): Promise<Examinations> {
  return examineAll(inventory.cluster.guests.filter(hasExamination), examine);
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
