import { randomUUID } from 'node:crypto';
import { exponentialBackoff } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { KubernetesObject } from '../client/kubernetes-object.ts';
import { EVENT_KIND, eventObject, type ObjectEvent, type Series, toEventSeries } from './event-object.ts';

export type { ObjectEvent } from './event-object.ts';

export interface EventRecorderOptions {
  readonly client: ApiClient;
  /** The reporting controller, as a qualified name: `pve-cslb.io/operator`. */
  readonly component: string;
  /** The reporting instance: the name of the pod. */
  readonly instance: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

// Identical events are counted in the same Event series if they are at most this far apart.
const SERIES_WINDOW_MS = 600_000;
const BURST_PER_OBJECT = 25;
const REFILL_MS = 5_000;
// These two limits bound memory use while the API server is unavailable.
const MAX_QUEUE_LENGTH = 500;
const MAX_SERIES = 1_000;
const MAX_ATTEMPTS = 10;
const BACKOFF_MS = { base: 1_000, cap: 30_000 } as const;

/**
 * Records `events.k8s.io/v1` Events, sending them one by one in the background. Identical events become one
 * Event with a count. Each object has a rate limit, and events beyond it are dropped.
 */
export type EventRecorder = ReturnType<typeof createEventRecorder>;

export function createEventRecorder({ client, component, instance, clock, logger }: EventRecorderOptions) {
  const nextSuffix = createSuffixes(clock);
  const takeToken = createRateLimiter(clock);
  // The recent series, keyed by object UID and event content. The most recently seen series comes last.
  const known = new Map<string, Series>();
  const queue = new Set<Series>();
  const stopping = new AbortController();
  let stopped = false;
  // Set while the queue is being sent.
  let sending: Promise<void> | undefined;

  /** Counts an event and returns its series. Starts a new series if there was no recent identical event. */
  function seriesOf(object: KubernetesObject, event: ObjectEvent): Series {
    const key = JSON.stringify([object.metadata.uid, event.type, event.reason, event.action, event.message]);
    const now = clock.now();
    const last = known.get(key);
    const isSameSeries = last && Math.abs(now - last.lastSeen) <= SERIES_WINDOW_MS;
    const series = isSameSeries
      ? last
      : { object, event, suffix: nextSuffix(), firstSeen: now, lastSeen: now, count: 0, isStored: false };
    series.count += 1;
    series.lastSeen = now;
    known.delete(key);
    known.set(key, series);
    const [oldest = key] = known.keys();
    if (known.size > MAX_SERIES) known.delete(oldest);
    return series;
  }

  async function sendQueue(): Promise<void> {
    for (const series of queue) {
      queue.delete(series);
      try {
        await sendUntilStored(series);
      } catch (error) {
        if (stopping.signal.aborted) break;
        logger.warn({ ...logFields(series), error: messageOf(error) }, 'Event was not stored');
      }
    }
    // Mark the sender as finished, so that the next `record` call starts a new sender. No event can be
    // missed, because there is no `await` between the end of the loop and this line.
    sending = undefined;
  }

  async function sendUntilStored(series: Series): Promise<void> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
      try {
        await send(series);
        return;
      } catch (error) {
        stopping.signal.throwIfAborted();
        if (isOperatorError(error, 'Conflict') && !series.isStored) {
          // Treat the conflict as success. Event names are unique, so an earlier attempt must have created
          // this Event, and only the response was lost.
          series.isStored = true;
          return;
        }
        if (isOperatorError(error, 'ObjectGone') && series.isStored) {
          // The API server deletes Events after an hour: start a new one.
          const suffix = nextSuffix();
          Object.assign(series, { suffix, firstSeen: series.lastSeen, count: 1, isStored: false });
          continue;
        }
        if (!isOperatorError(error, 'ApiServerUnavailable')) throw error;
      }
      await clock.sleep(exponentialBackoff(attempt, BACKOFF_MS.base, BACKOFF_MS.cap), stopping.signal);
    }
    throw new Error(`still not stored after ${MAX_ATTEMPTS} attempts`);
  }

  /** Creates the Event, or updates the count of the stored one. */
  async function send(series: Series): Promise<void> {
    const body = eventObject(series, component, instance);
    if (series.isStored) {
      await client.patch(EVENT_KIND, body.metadata, { series: toEventSeries(series) }, stopping.signal);
    } else {
      await client.create(EVENT_KIND, body, stopping.signal);
      series.isStored = true;
    }
  }

  return {
    /** Queues an event without blocking or throwing. Events may be dropped, so nothing may depend on them. */
    record(object: KubernetesObject, event: ObjectEvent): void {
      if (stopped) return;
      const series = seriesOf(object, event);
      if (queue.has(series)) return;
      if (queue.size >= MAX_QUEUE_LENGTH || !takeToken(object.metadata.uid)) {
        logger.debug(logFields(series), 'Dropped an event because the queue is full');
        return;
      }
      queue.add(series);
      sending ??= sendQueue();
    },

    /** Accepts no more events, and sends the queued ones for at most `milliseconds`. */
    async stop(milliseconds: number): Promise<void> {
      stopped = true;
      const deadline = clock.deadline(milliseconds, stopping.signal).catch(() => undefined);
      await Promise.race([sending, deadline]);
      stopping.abort(new Error('the event recorder was stopped'));
      await sending;
      if (queue.size > 0) logger.warn({ events: queue.size }, 'Dropped events on shutdown');
    },
  };
}

/** Creates a token bucket per object UID. The returned function takes a token, or returns false. */
function createRateLimiter(clock: Clock): (uid: string) => boolean {
  // The time at which each bucket will be full again. Full buckets are not stored.
  const refilled = new Map<string, number>();

  return (uid) => {
    const now = clock.monotonic();
    for (const [other, fullAt] of refilled) if (fullAt <= now) refilled.delete(other);
    const fullAt = (refilled.get(uid) ?? now) + REFILL_MS;
    if (fullAt - now > BURST_PER_OBJECT * REFILL_MS) return false;
    refilled.set(uid, fullAt);
    return true;
  };
}

/** Generates name suffixes that sort by time, because `kubectl describe` lists these Events by name. */
function createSuffixes(clock: Clock): () => string {
  let last = 0;
  return () => {
    // Count in microseconds, so that events within the same millisecond also get increasing suffixes.
    last = Math.max(last + 1, Math.round(clock.now() * 1_000));
    return `${last.toString(16)}${randomUUID().slice(0, 3)}`;
  };
}

function logFields({ object, event }: Series) {
  return { kind: object.kind, object: object.metadata.name, reason: event.reason };
}
