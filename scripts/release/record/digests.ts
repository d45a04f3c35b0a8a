import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

/** The file in the releases directory that holds each release's digest. */
const DIGESTS = 'digests.json';

/** Hashes the names and contents of all files in a directory. */
function digestOf(folder: string): string {
  const hash = createHash('sha256');
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  const paths = files.map(({ parentPath, name }) => join(parentPath, name)).toSorted();
  for (const path of paths) {
    const content = createHash('sha256').update(readFileSync(path)).digest('hex');
    hash.update(`${relative(folder, path)} ${content}\n`);
  }
  return hash.digest('hex');
}

/** Stores a release's digest, so that later changes are detected. */
export function seal(releases: string, name: string): void {
  const digests = { ...readDigests(releases), [name]: digestOf(join(releases, name)) };
  writeFileSync(join(releases, DIGESTS), `${JSON.stringify(digests, undefined, 2)}\n`);
}

/** Returns the releases whose digest is missing or does not match. */
export function changedReleases(releases: string): readonly string[] {
  const digests = readDigests(releases);
  const folders = readdirSync(releases, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const names = new Set([...Object.keys(digests), ...folders.map(({ name }) => name)]);
  return [...names].filter(
    (name) =>
      !folders.some((folder) => folder.name === name) || digestOf(join(releases, name)) !== digests[name],
  );
}

function readDigests(releases: string): Readonly<Record<string, string>> {
  return JSON.parse(readFileSync(join(releases, DIGESTS), 'utf8'));
}
