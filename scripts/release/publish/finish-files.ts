/**
 * Completes the files in `release/`, which the workflow has built, with a krew manifest and their checksums.
 *
 *   node scripts/release/publish/finish-files.ts
 *
 * It runs after `prepare.ts`, and needs no installed package.
 */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { readProject } from '../../generate/addresses.ts';
import { krewManifest, type ReleaseFile } from './krew-manifest.ts';

const ROOT = new URL('../../../', import.meta.url);
const FOLDER = new URL('release/', ROOT);
/** krew wants the manifest to be named after the plugin. */
const MANIFEST = 'cslb.yaml';

function fileOf(name: string): ReleaseFile {
  return { name, sha256: hash('sha256', readFileSync(new URL(name, FOLDER))) };
}

const built = readdirSync(FOLDER).toSorted().map(fileOf);
// JSON is YAML too.
writeFileSync(
  new URL(MANIFEST, FOLDER),
  `${JSON.stringify(krewManifest(readProject(ROOT), built), undefined, 2)}\n`,
);
for (const { name, sha256 } of [...built, fileOf(MANIFEST)])
  writeFileSync(new URL(`${name}.sha256`, FOLDER), `${sha256}  ${name}\n`);
