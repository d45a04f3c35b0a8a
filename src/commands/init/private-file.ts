import { randomUUID } from 'node:crypto';
import { readlink, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import type { Document } from 'yaml';
import type { Environment } from '../../lib/environment.ts';
import { invalidInput, orInvalidInput, usageError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { editableYaml } from '../../lib/limited-yaml.ts';
import { nameIn } from '../../proxmox/access/identity.ts';
import { SETTINGS_YAML } from '../balance/config-file.ts';
import { userFile } from '../files/config-directory.ts';
import { INIT_HEADER } from '../files/init-files.ts';
import { makePrivateDirectory, readIfPresent } from '../files/state-directory.ts';
import { type ClusterName, foreignDestination, isCreatedFor, type KnownConnection } from './destination.ts';

/**
 * Returns the path of a file in the user's configuration directory.
 * @param flag The option that selects another file, for error messages.
 */
export function defaultFile(env: Environment, name: string, flag: string): string {
  const file = userFile(env, name);
  if (file !== undefined) return file;
  throw usageError(`HOME is not set: choose a file with ${flag}.`);
}

export function readOptionalFile(file: string): Promise<string | undefined> {
  return orInvalidInput(readIfPresent(file), cannotRead(file));
}

/** Parses a file's text, and reads every value as a string. Returns undefined if it is not valid YAML. */
export function parseSettings(file: string, text: string): Promise<Document | undefined> {
  const parse = async () => editableYaml(text, SETTINGS_YAML);
  return orInvalidInput(parse(), cannotRead(file));
}

function cannotRead(file: string): (why: string) => string {
  return (why) => `${file} cannot be read: ${why}.`;
}

/** Returns the header line that marks a file as created by the init command. */
export function fileHeader(identity: string): string {
  return `${INIT_HEADER}${identity}\n`;
}

interface OwnFileFormat {
  /** The option that selects another file. */
  readonly flag: string;
  /** What follows the identity in the header. */
  readonly suffix?: string;
  connectionIn(content: unknown): Promise<KnownConnection> | KnownConnection;
}

/**
 * Reads a YAML file that an earlier run of init wrote. Returns undefined if the file does not exist. The
 * document's header has the cluster's present identity.
 * @throws OperatorError `InvalidInput` if init did not create the file for this cluster
 */
export async function readOwnFile(
  file: string,
  cluster: ClusterName,
  { flag, suffix = '', connectionIn }: OwnFileFormat,
): Promise<{ readonly document: Document; readonly wasSingleNode: boolean } | undefined> {
  const text = await readOptionalFile(file);
  if (text === undefined) return undefined;
  const place = { name: file, elsewhere: `choose another file with ${flag}` };
  const [mark] = text.split(INIT_HEADER)[1]?.split('\n') ?? [];
  if (!mark?.endsWith(suffix)) throw foreignDestination(place, undefined, cluster, {});
  const recorded = mark.slice(0, mark.length - suffix.length);
  const document = await parseSettings(
    file,
    text.replace(fileHeader(mark), () => fileHeader(cluster.identity + suffix)),
  );
  // Do not print the parser's errors, because they quote the file, which contains a secret.
  if (!document) throw invalidInput(`${file} is not valid YAML: fix or delete it.`);
  const known = await connectionIn(document.toJS());
  if (!isCreatedFor(recorded, cluster, known)) throw foreignDestination(place, recorded, cluster, known);
  return { document, wasSingleNode: nameIn(recorded) !== cluster.name };
}

/** Follows symbolic links, even to a file that does not exist yet. It throws if the links form a loop. */
async function linkTarget(file: string): Promise<string> {
  try {
    return await realpath(file);
  } catch (error) {
    if (fieldsOf(error).code !== 'ENOENT') throw error;
    const next = await readlink(file).catch(() => undefined);
    return next === undefined ? file : linkTarget(resolve(await realpath(dirname(file)), next));
  }
}

/** Writes a file atomically with mode 0600. If the path is a symbolic link, the link's target is replaced. */
export async function writePrivateFile(file: string, text: string): Promise<void> {
  const write = async () => {
    const target = await linkTarget(file);
    const temporary = `${target}.${randomUUID()}`;
    await makePrivateDirectory(dirname(target));
    try {
      await writeFile(temporary, text, { mode: 0o600, flag: 'wx', flush: true });
      await rename(temporary, target);
    } finally {
      await rm(temporary, { force: true });
    }
  };
  await orInvalidInput(write(), (why) => `${file} cannot be written: ${why}.`);
}
