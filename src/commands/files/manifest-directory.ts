import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isOperatorError, orInvalidInput } from '../../lib/errors.ts';
import { fieldsOf, listOf } from '../../lib/fields.ts';
import type { CommandIo } from '../command.ts';
import { readManifestFile } from './manifest-file.ts';

/** A file with whole manifests, or something that becomes manifests only when a tool renders it. */
export interface ManifestSource {
  readonly kind: 'File' | 'HelmChart' | 'KustomizePatch';
  readonly path: string;
}

export const RENDER_COMMANDS = { HelmChart: 'helm template', KustomizePatch: 'kubectl kustomize' } as const;

const MANIFEST_NAME = /\.(ya?ml|json)$/i;
const KUSTOMIZATION = /(^|[\\/])kustomization\.ya?ml$/;

/**
 * Lists the YAML and JSON files in and below a directory. Any other path is returned as one file. Hidden
 * entries, `node_modules` and links to directories are left out.
 * @throws {OperatorError} `InvalidInput` if a directory cannot be read
 */
export async function findManifests(path: string, io: CommandIo): Promise<readonly ManifestSource[]> {
  const stats = path === '-' ? undefined : await stat(path).catch(() => undefined);
  if (!stats?.isDirectory()) return [{ kind: 'File', path }];
  const sources = await walk(path);
  const patches = new Set<string>();
  for (const source of sources.filter((each) => KUSTOMIZATION.test(each.path))) {
    for (const patch of await patchesOf(source.path, io)) patches.add(patch);
  }
  return sources.map((source) => (patches.has(source.path) ? { ...source, kind: 'KustomizePatch' } : source));
}

async function walk(directory: string): Promise<readonly ManifestSource[]> {
  const entries = await orInvalidInput(
    readdir(directory, { withFileTypes: true }),
    (why) => `${directory}: cannot be read: ${why}.`,
  );
  if (entries.some(({ name }) => name === 'Chart.yaml')) return [{ kind: 'HelmChart', path: directory }];
  const sources: ManifestSource[] = [];
  for (const entry of entries.toSorted((one, other) => (one.name < other.name ? -1 : 1))) {
    const path = join(directory, entry.name);
    if (entry.name.startsWith('.') || entry.name === 'node_modules') continue;
    if (entry.isDirectory()) sources.push(...(await walk(path)));
    else if (MANIFEST_NAME.test(entry.name)) sources.push({ kind: 'File', path });
  }
  return sources;
}

/** Returns the patch files of a kustomization. An unreadable one has none, and is reported as a manifest. */
async function patchesOf(kustomization: string, io: CommandIo): Promise<readonly string[]> {
  const [document] = await readManifestFile(kustomization, io).catch((error: unknown) => {
    if (!isOperatorError(error, 'InvalidInput')) throw error;
    return [];
  });
  const { patches, patchesStrategicMerge } = fieldsOf(document?.value);
  return [...listOf(patches).map((patch) => fieldsOf(patch).path), ...listOf(patchesStrategicMerge)]
    .filter((path) => typeof path === 'string')
    .map((path) => join(kustomization, '..', path));
}
