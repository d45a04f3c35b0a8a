import { wrapWithPrefix } from '../../src/commands/terminal/table.ts';

const WIDTH = 79;

/**
 * Converts the list items of CHANGELOG.md to a Debian changelog, with one entry for each version. An entry must not be
 * empty, so a section without a list gives its text as one item.
 * @param version The package's version. The first entry must have it, even for a pre-release.
 * @param builtAt The date of a section that has none yet.
 */
export function debianChangelog(
  markdown: string,
  {
    version,
    maintainer,
    builtAt,
  }: { readonly version: string; readonly maintainer: string; readonly builtAt: Date },
): string {
  const [, ...sections] = markdown.split(/^## /m);
  const entries = sections.map((section, index) => {
    const [, released = '', day] = /^\[(.*?)\](?: - (\d{4}-\d\d-\d\d))?/.exec(section) ?? [];
    const listItems = Array.from(section.matchAll(/^- (.*(?:\n {2}.*)*)/gm), ([, item = '']) => item);
    const items = (listItems.length > 0 ? listItems : [section.replace(/^.*/, '').trim()]).map((item) =>
      item.replace(/\s+/g, ' ').replace(/\[([^[\]]*)\]\([^()]*\)/g, '$1'),
    );
    const date = (day === undefined ? builtAt : new Date(day)).toUTCString().replace('GMT', '+0000');
    return [
      `cslb (${debianVersion(index === 0 ? version : released)}) stable; urgency=medium`,
      '',
      ...items.flatMap((item) => wrapWithPrefix('  * ', item, WIDTH)),
      '',
      ` -- ${maintainer}  ${date}\n`,
    ].join('\n');
  });
  return entries.join('\n');
}

/** In Debian, a tilde makes a pre-release sort before its release. */
export function debianVersion(semantic: string): string {
  return semantic.replace('-', '~');
}
