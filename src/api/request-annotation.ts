import { shorten } from '../lib/text/shortened-text.ts';
import { REQUESTED_AT } from './resource.ts';

const MAX_REQUEST_LENGTH = 256;

interface Annotated {
  readonly annotations?: Readonly<Record<string, string>>;
}

/**
 * Returns the value of an annotation with which a user requests an action, such as
 * `pve-cslb.io/requested-at`. The value is truncated, because it is later copied to a status field such as
 * `lastHandledReconcileAt`.
 */
export function requestAnnotation({ annotations }: Annotated, annotation: string): string | undefined {
  const value = annotations?.[annotation];
  return value === undefined ? undefined : shorten(value, MAX_REQUEST_LENGTH);
}

/** Returns the status field that confirms `pve-cslb.io/requested-at`. Store it together with new conditions. */
export function handledRequest(metadata: Annotated): {
  readonly lastHandledReconcileAt?: string;
} {
  const request = requestAnnotation(metadata, REQUESTED_AT);
  return request === undefined ? {} : { lastHandledReconcileAt: request };
}
