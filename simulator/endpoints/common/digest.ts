import { createHash } from 'node:crypto';

/** Returns the SHA-1 digest of a configuration file's content. */
export function digestOf(content: string): string {
  return createHash('sha1').update(content).digest('hex');
}
