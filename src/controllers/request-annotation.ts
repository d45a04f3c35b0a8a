import type { ObjectMeta } from '../kubernetes/kubernetes-object.ts';
import { shorten } from '../lib/shortened-text.ts';

const LONGEST_REQUEST = 256;

/**
 * Returns the value of a request annotation, truncated to the length that the status stores once it is
 * handled.
 */
export function requestIn(
  { annotations }: Pick<ObjectMeta, 'annotations'>,
  annotation: string,
): string | undefined {
  const value = annotations?.[annotation];
  return value === undefined ? undefined : shorten(value, LONGEST_REQUEST);
}
