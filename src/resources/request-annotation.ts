import type { ObjectMeta } from '../kubernetes/client/kubernetes-object.ts';
import { shorten } from '../lib/text/shortened-text.ts';

const MAX_REQUEST_LENGTH = 256;

/**
 * Returns the value of a request annotation. It is truncated to fit the status field that records the request
 * as handled.
 */
export function requestAnnotation(
  { annotations }: Pick<ObjectMeta, 'annotations'>,
  annotation: string,
): string | undefined {
  const value = annotations?.[annotation];
  return value === undefined ? undefined : shorten(value, MAX_REQUEST_LENGTH);
}
