import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ObjectCache } from '../../../src/operator/controllers/shared/object-cache.ts';
import type { FakeApiClient } from './fake-api-client.ts';

/** Returns a cache that is always up to date. It reports no changes, so the test enqueues what it changes. */
export function cacheOf<T extends KubernetesObject>(api: FakeApiClient, kind: string): ObjectCache<T> {
  return {
    start: () => undefined,
    waitForSync: async () => undefined,
    problem: () => undefined,
    get: (key) => api.read<T>(kind, key),
    list: () => api.all<T>(kind),
    onChange: () => undefined,
  };
}
