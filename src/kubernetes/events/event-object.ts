import type { EventsV1Event, EventsV1EventSeries } from '@kubernetes/client-node';
import { oneLine } from '../../lib/text/untrusted-text.ts';
import { formatMicroTime } from '../../lib/timestamp.ts';
import type { Json, KubernetesObject, NewKubernetesObject } from '../client/kubernetes-object.ts';
import type { ResourceKind } from '../client/resource-kind.ts';

export const EVENT_KIND: ResourceKind = { apiVersion: 'events.k8s.io/v1', plural: 'events', kind: 'Event' };

export interface ObjectEvent {
  readonly type: 'Normal' | 'Warning';
  /** The machine-readable reason in CamelCase: `MigrationSucceeded`. */
  readonly reason: string;
  /** The human-readable message. It is truncated to 1024 bytes. */
  readonly message: string;
  /** What was done or attempted, in CamelCase: `Migrate`. */
  readonly action: string;
}

export type EventObject = NewKubernetesObject & Json<Omit<EventsV1Event, keyof NewKubernetesObject>>;

/** Identical events, which the API server keeps as one Event with a count. */
export interface Series {
  readonly object: KubernetesObject;
  readonly event: ObjectEvent;
  /** Makes the name of the Event unique. */
  suffix: string;
  firstSeen: number;
  lastSeen: number;
  count: number;
  isStored: boolean;
}

const MAX_NAME_LENGTH = 253;
const MAX_INSTANCE_LENGTH = 128;
const MAX_NOTE_BYTES = 1024;

export function eventObject(series: Series, component: string, instance: string): EventObject {
  const { object, event, suffix } = series;
  const { apiVersion, kind, metadata } = object;
  const { namespace, uid, resourceVersion } = metadata;
  const name = `${metadata.name.slice(0, MAX_NAME_LENGTH - suffix.length - 1)}.${suffix}`;
  return {
    apiVersion: EVENT_KIND.apiVersion,
    kind: EVENT_KIND.kind,
    metadata: { name, namespace },
    eventTime: formatMicroTime(series.firstSeen),
    reportingController: component,
    reportingInstance: instance.slice(0, MAX_INSTANCE_LENGTH),
    type: event.type,
    reason: event.reason,
    action: event.action,
    note: truncateToBytes(oneLine(event.message), MAX_NOTE_BYTES),
    regarding: { apiVersion, kind, namespace, name: metadata.name, uid, resourceVersion },
    ...(series.count > 1 && { series: toEventSeries(series) }),
  };
}

/** Returns an Event's `series` field. The count must be at least 2. */
export function toEventSeries({ count, lastSeen }: Series): Json<EventsV1EventSeries> {
  return { count, lastObservedTime: formatMicroTime(lastSeen) };
}

/** Truncates text at a character boundary. The API server's limit is in bytes, not characters. */
function truncateToBytes(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(bytes - Buffer.byteLength('…')));
  return `${text.slice(0, read)}…`;
}
