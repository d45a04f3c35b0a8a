import type { ApiClient, WatchEvent } from '../../../src/kubernetes/client/api-client.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import { apiError } from '../kubernetes/fake-api-client.ts';

/**
 * The API server failures to inject:
 * - `cut`: the connection is refused.
 * - `frozen`: requests time out.
 * - `lost`: writes take effect, but their responses are lost.
 * - `etcd`: a 500 as during an etcd restart, after which a write may have taken effect.
 * - 429 and 503: requests are rejected.
 */
export const API_FAILURE_MODES = ['cut', 'frozen', 'lost', 'etcd', 429, 503] as const;
export type ApiFailureMode = (typeof API_FAILURE_MODES)[number];

/** The connection of one operator to the API server. */
export interface ApiLink {
  trouble: ApiFailureMode | undefined;
  over(client: ApiClient): ApiClient;
}

/** The real client's request timeout. */
const TIMEOUT_MS = 10_000;

/** @param random From 0 to below 1. */
export function createApiLink(clock: Clock, random: () => number): ApiLink {
  const link: ApiLink = {
    trouble: undefined,
    over: (client) => ({
      get: (...call) => read(() => client.get(...call), call[3]),
      list: (...call) => read(() => client.list(...call), call[2]),
      watch: (...call) => watch(client, ...call),
      applyStatus: (...call) => write(() => client.applyStatus(...call), call[3]),
      create: (...call) => write(() => client.create(...call), call[2]),
      update: (...call) => write(() => client.update(...call), call[2]),
      patch: (...call) => write(() => client.patch(...call), call[3]),
      delete: (...call) => write(() => client.delete(...call), call[2]),
      evict: (...call) => write(() => client.evict(...call), call[1]),
      may: (...call) => read(() => client.may(...call), call[1]),
      getDocument: (...call) => read(() => client.getDocument(...call), call[1]),
    }),
  };

  async function read<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const { trouble } = link;
    if (trouble === undefined || trouble === 'lost') return await call();
    if (trouble === 'frozen') await clock.sleep(TIMEOUT_MS, signal);
    throw apiError(statusOf(trouble));
  }

  async function write<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const { trouble } = link;
    if (trouble === undefined) return await call();
    const isUnclear = trouble === 'lost' || trouble === 'frozen' || trouble === 'etcd';
    if (trouble === 'lost' || (isUnclear && random() < 0.5)) await call();
    if (trouble === 'frozen') await clock.sleep(TIMEOUT_MS, signal);
    throw apiError(statusOf(trouble));
  }

  async function* watch<T extends KubernetesObject>(
    client: ApiClient,
    ...call: Parameters<ApiClient['watch']>
  ): AsyncGenerator<WatchEvent<T>> {
    await read(async () => undefined, call[2]);
    yield* client.watch<T>(...call);
  }

  return link;
}

function statusOf(trouble: ApiFailureMode): number | undefined {
  if (typeof trouble === 'number') return trouble;
  return trouble === 'etcd' ? 500 : undefined;
}
