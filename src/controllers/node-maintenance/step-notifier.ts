import { isDeepStrictEqual } from 'node:util';
import { maintenanceSteps } from '../../physical-cluster/situation.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { Services } from '../shared/services.ts';

/**
 * Returns a function to call after each reconcile of a maintenance, which runs the `stepHooks` if it has taken a
 * step. A watch event would not do: it can arrive before the response from which the operator remembers a status.
 */
export function createStepNotifier({
  caches,
  maintenanceMemories,
  stepHooks,
}: Services): (key: string) => void {
  const working = new Map<string, { readonly clusterKey: string; readonly steps: readonly string[] }>();
  return (key) => {
    const cached = caches.maintenances.get(key);
    const before = working.get(key);
    const steps = maintenanceSteps(maintenanceMemories.known(cached ? [cached] : []));
    const clusterKey = cached ? clusterKeyOf(cached) : before?.clusterKey;
    if (clusterKey === undefined || isDeepStrictEqual(steps, before?.steps ?? [])) return;
    if (steps.length === 0) working.delete(key);
    else working.set(key, { clusterKey, steps });
    for (const hook of stepHooks) hook(clusterKey);
  };
}
