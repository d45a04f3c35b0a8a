import { hash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { descending } from '../../lib/collections.ts';
import { fieldsOf, parseFields } from '../../lib/fields.ts';
import { type KnownCluster, nameIn } from '../../proxmox/access/identity.ts';
import { readIfPresent } from '../files/state-directory.ts';

/** Finds a cluster's state file in a directory. A file keeps its name and its lock when the cluster's identity changes. */

/** Returns the name of a new state file, such as `balance-lab-0a1b2c3d.json`. */
export function fileNameOf(identity: string): string {
  return `balance-${nameIn(identity).replace(/[^\w-]/g, '_')}-${hash('sha256', identity).slice(0, 8)}.json`;
}

/**
 * Returns the path of the cluster's state file. If no file is known to be the cluster's, that is the newest one with its
 * name, so that a cluster with a new CA does not start afresh. Throws if the directory cannot be read.
 */
export async function findStateFile(
  directory: string,
  { identity, formerIdentities = [] }: KnownCluster,
): Promise<string> {
  const ownName = fileNameOf(identity);
  const stemOf = (name: string) => name.replace(/[\da-f]{8}\.json$/, '');
  const names = (await listIfPresent(directory)).filter((name) => stemOf(name) === stemOf(ownName));
  if (names.length <= 1) return join(directory, names[0] ?? ownName);
  const files = await Promise.all(names.map((name) => describeFile(directory, name)));
  const newestFirst = files.toSorted(descending(({ modifiedAt }) => modifiedAt));
  // A file without a key is named after the fingerprint that the CA had when the file was created.
  const knownName = [ownName, ...formerIdentities.map(fileNameOf)].find((name) => names.includes(name));
  const file =
    newestFirst.find((each) => each.identity === identity) ??
    newestFirst.find(({ name }) => name === knownName) ??
    newestFirst[0];
  return join(directory, file?.name ?? ownName);
}

async function describeFile(directory: string, name: string) {
  const path = join(directory, name);
  const { identity, latestIdentity = identity } = parseFields((await readIfPresent(path)) ?? '');
  return { name, identity: latestIdentity, modifiedAt: (await stat(path)).mtimeMs };
}

async function listIfPresent(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(String(fieldsOf(error).code))) return [];
    throw error;
  }
}
