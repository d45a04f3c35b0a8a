import { withExaminations } from '../../balancing/model/cluster.ts';
import { withoutMigrations } from '../../balancing/model/plan.ts';
import type { planWithCache } from './cached-plan.ts';
import { withoutUnexaminedTrials } from './examined-plan.ts';

/**
 * Makes a plan from the cached examinations alone, for a caller that needs only its findings. The plan has no
 * migrations, because their guests were not read again.
 */
export const planUnchecked: typeof planWithCache = async ({ proxmox }, { cluster, compute }) => {
  const entries = [...proxmox.cachedExaminations()];
  const examinations = new Map(entries.map(([vmid, { examination }]) => [vmid, examination]));
  // The background keeps the cache current for the next call.
  void proxmox.refreshExaminations();
  const input = withExaminations(cluster, examinations);
  return { plan: withoutMigrations(withoutUnexaminedTrials(await compute(input), input)), examinations };
};
