import type { ApiClient, WatchEvent, WatchOptions } from '../../../src/kubernetes/client/api-client.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import type { ProxmoxClient } from '../../../src/proxmox/client/client.ts';

/**
 * Tracks requests in flight on real sockets. The virtual clock only advances when there are none, so results
 * do not depend on the machine's speed.
 */
export interface Traffic {
  /**
   * Wraps a client. A call is in flight until its response arrives, and a write until every watch of its kind
   * has delivered it.
   */
  ofApi(client: ApiClient): ApiClient;
  ofProxmox(client: ProxmoxClient): ProxmoxClient;
  /** Wraps a Proxmox client's clock, so that a request waiting to retry does not count as in flight. */
  clientClock(clock: Clock): Clock;
  /** Wraps the simulator's clock, so that a delayed request does not count as in flight. */
  serverClock(clock: Clock): Clock;
  /** Resolves when no request is in flight and no work is pending. */
  quiet(): Promise<void>;
}

interface OpenWatch {
  readonly kind: string;
  seen: number;
}

/** The Proxmox client's limit of concurrent requests per endpoint. */
const REQUESTS_AT_ONCE = 3;
/** The event loop turns that a woken task needs to reach its next sleep or request. */
const SETTLING_ROUNDS = 6;

export function createTraffic(): Traffic {
  const watches = new Set<OpenWatch>();
  const written = new Map<string, number>();
  const counts = { api: 0, proxmox: 0, clientSleeps: 0, serverSleeps: 0 };
  let events = 0;
  let wake = () => {};

  function changed(): void {
    events += 1;
    wake();
  }

  async function counted<T>(what: keyof typeof counts, call: () => Promise<T>): Promise<T> {
    counts[what] += 1;
    changed();
    try {
      return await call();
    } finally {
      counts[what] -= 1;
      changed();
    }
  }

  function isUnderWay(): boolean {
    const active = Math.min(counts.proxmox - counts.clientSleeps, REQUESTS_AT_ONCE);
    return counts.api > 0 || active > counts.serverSleeps || [...watches].some(isBehind);
  }

  function isBehind({ kind, seen }: OpenWatch): boolean {
    return seen < (written.get(kind) ?? 0);
  }

  async function write<T extends KubernetesObject>(kind: ResourceKind, call: () => Promise<T>): Promise<T> {
    return await counted('api', async () => {
      const object = await call();
      written.set(kind.kind, Math.max(written.get(kind.kind) ?? 0, Number(object.metadata.resourceVersion)));
      return object;
    });
  }

  async function* watched<T extends KubernetesObject>(
    client: ApiClient,
    kind: ResourceKind,
    options: WatchOptions,
    signal: AbortSignal,
  ): AsyncGenerator<WatchEvent<T>> {
    const watch: OpenWatch = { kind: kind.kind, seen: Number(options.resourceVersion) };
    watches.add(watch);
    try {
      for await (const event of client.watch<T>(kind, options, signal)) {
        yield event;
        // The consumer has asked for the next event, so it has handled this one.
        const version =
          event.type === 'Bookmark' ? event.resourceVersion : event.object.metadata.resourceVersion;
        watch.seen = Math.max(watch.seen, Number(version));
        changed();
      }
    } finally {
      watches.delete(watch);
      changed();
    }
  }

  function sleeping(clock: Clock, what: 'clientSleeps' | 'serverSleeps'): Clock {
    return {
      now: clock.now,
      monotonic: clock.monotonic,
      deadline: clock.deadline,
      sleep: (milliseconds, signal) => counted(what, () => clock.sleep(milliseconds, signal)),
    };
  }

  return {
    ofApi: (client) => ({
      get: (...call) => counted('api', () => client.get(...call)),
      list: (...call) => counted('api', () => client.list(...call)),
      watch: (kind, options, signal) => watched(client, kind, options, signal),
      applyStatus: (kind, ...call) => write(kind, () => client.applyStatus(kind, ...call)),
      create: (kind, ...call) => write(kind, () => client.create(kind, ...call)),
      update: (kind, ...call) => write(kind, () => client.update(kind, ...call)),
      patch: (kind, ...call) => write(kind, () => client.patch(kind, ...call)),
      delete: (...call) => counted('api', () => client.delete(...call)),
      evict: (...call) => counted('api', () => client.evict(...call)),
      may: (...call) => counted('api', () => client.may(...call)),
      getDocument: (...call) => counted('api', () => client.getDocument(...call)),
    }),
    ofProxmox: (client) => ({
      get: (...call) => counted('proxmox', () => client.get(...call)),
      post: (...call) => counted('proxmox', () => client.post(...call)),
      put: (...call) => counted('proxmox', () => client.put(...call)),
      delete: (...call) => counted('proxmox', () => client.delete(...call)),
      get user() {
        return client.user;
      },
      get activeEndpoint() {
        return client.activeEndpoint;
      },
      close: () => client.close(),
    }),
    clientClock: (clock) => sleeping(clock, 'clientSleeps'),
    serverClock: (clock) => sleeping(clock, 'serverSleeps'),
    async quiet() {
      for (;;) {
        const mark = events;
        for (let round = 0; round < SETTLING_ROUNDS; round += 1) await nextRound();
        if (events !== mark) continue;
        if (!isUnderWay()) return;
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    },
  };
}

function nextRound(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
