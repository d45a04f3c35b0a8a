import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Cluster } from './cluster.ts';

/** Whether a guest's or node's name matches one of the globs. It is a host name, so case does not matter. */
export function matchesAnyName(globs: readonly string[], name: string): boolean {
  return globs.length > 0 && matchesAnyTag(globs, name, { caseSensitiveTags: false });
}

export type TagStyle = Pick<Cluster, 'caseSensitiveTags'>;

/** Whether a tag matches one of the globs, respecting the cluster's setting for case sensitivity. */
export function matchesAnyTag(
  globs: readonly string[],
  tag: string,
  { caseSensitiveTags }: TagStyle,
): boolean {
  if (caseSensitiveTags) return matchesAnyGlob(globs, tag);
  return matchesAnyGlob(
    globs.map((glob) => glob.toLowerCase()),
    tag.toLowerCase(),
  );
}
