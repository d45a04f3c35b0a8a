import { readFileSync } from 'node:fs';

const ROOT = new URL('../../../', import.meta.url);

/** Returns the shell blocks below a heading of a page, up to the next heading, without list indentation. */
export function blocksBelow(page: string, heading: string): readonly string[] {
  const sections = readFileSync(new URL(page, ROOT), 'utf8').split(/^##+ /m);
  const section = sections.find((each) => each.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${page} has no heading "${heading}".`);
  return [...section.matchAll(/^( *)```sh\n(.*?)^ *```$/gms)].map(({ 1: indent = '', 2: block = '' }) =>
    block.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  );
}
