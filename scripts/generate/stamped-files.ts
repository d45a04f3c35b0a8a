import { globSync, readFileSync } from 'node:fs';
import type { GeneratedFile } from './generated-file.ts';

/** A generated version number in a handwritten file. */
interface Stamp {
  /** Group 1 is the text before the version, group 2 the version. */
  readonly place: RegExp;
  readonly version: string;
}

interface Package {
  readonly version: string;
}

/**
 * The files that get their versions from `package.json`: the Dockerfile, the charts and commands that users
 * copy.
 */
export function stampedFiles(root: URL): readonly GeneratedFile[] {
  const { version }: Package = JSON.parse(read(root, 'package.json'));
  const stamps: readonly (readonly [path: string, ...Stamp[]])[] = [
    ['Dockerfile', { place: /^(ARG VERSION=)(.*)$/m, version }],
    ['docs/development/releasing.md', { place: /^(VERSION=)(.*)$/m, version }],
    ...globSync('helm/*/Chart.yaml', { cwd: root }).map(
      (path) => [path, ...chartStamps(path, version)] as const,
    ),
  ];
  return stamps.map(([path, ...given]) => ({ path, text: stamped(path, read(root, path), given) }));
}

function chartStamps(path: string, version: string): readonly Stamp[] {
  return [
    { place: /^(version: )(.*)$/m, version },
    { place: /^(appVersion: )(.*)$/m, version },
    // An annotation tells catalogues of charts which image the chart uses.
    ...(path.includes('operator') ? [{ place: /^( +image: \S+:)(\S+)$/m, version }] : []),
  ];
}

/** Replaces the versions in a text. Throws if a stamp's pattern does not match. */
export function stamped(path: string, text: string, stamps: readonly Stamp[]): string {
  return stamps.reduce((current, { place, version }) => {
    if (!place.test(current)) throw new Error(`${path} has no version at ${place.source}.`);
    return current.replace(place, (_, before: string) => `${before}${version}`);
  }, text);
}

function read(root: URL, path: string): string {
  return readFileSync(new URL(path, root), 'utf8');
}
