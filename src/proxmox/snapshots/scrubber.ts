import { isRecord } from '../../lib/fields.ts';
import { hostKey } from '../nodes/storage-servers.ts';

/** Removes identifying data from part of a response. Returns undefined to drop the part. */
export type Scrubber = (value: unknown, rename: Rename) => unknown;

/** Keeps a value unchanged. Use it for numbers and for Proxmox VE's own keywords. */
export const verbatim: Scrubber = (value) => value;

/** Keeps numbers, booleans and null, which identify no one, and drops everything else. */
export const numberOrFlag: Scrubber = (value) =>
  typeof value === 'number' || typeof value === 'boolean' || value === null ? value : undefined;

/** Keeps the given fields unchanged. */
export function keep(...fields: readonly string[]): Readonly<Record<string, Scrubber>> {
  return Object.fromEntries(fields.map((field) => [field, verbatim]));
}

export function text(change: (value: string, rename: Rename) => string | undefined): Scrubber {
  return (value, rename) => (typeof value === 'string' ? change(value, rename) : numberOrFlag(value, rename));
}

export function nameOf(kind: NameKind): Scrubber {
  return text((name, rename) => rename(kind, name));
}

/** Replaces an address or a host name, so that all spellings of one host get the same replacement. */
export const hostAddress = text((value, rename) => rename('host', hostKey(value)));

export function listOf(scrub: Scrubber): Scrubber {
  return (value, rename) =>
    Array.isArray(value) ? value.map((item) => scrub(item, rename) ?? null) : numberOrFlag(value, rename);
}

/**
 * Scrubs the fields that match a name or pattern. Other fields are kept only if they are numbers or flags.
 */
export function record(
  fields: Readonly<Record<string, Scrubber>>,
  patterns: readonly (readonly [RegExp, Scrubber])[] = [],
): Scrubber {
  const scrubberFor = (key: string) =>
    Object.hasOwn(fields, key) ? fields[key] : patterns.find(([pattern]) => pattern.test(key))?.[1];
  return entries((key, value, rename) => {
    const scrub = scrubberFor(key);
    // Drop unusual keys, because they may be user-chosen names.
    return /^[a-z][a-z0-9_-]*$/i.test(key) ? [key, (scrub ?? numberOrFlag)(value, rename)] : undefined;
  });
}

/** Scrubs an object whose keys are user-chosen names, and renames the keys. */
export function byName(kind: NameKind, scrub: Scrubber): Scrubber {
  return entries((key, value, rename) => [rename(kind, key), scrub(value, rename)]);
}

/** Scrubs an object whose keys are defined by Proxmox VE, such as `vm:100` and `hostpci0`. */
export function byFixedKey(scrub: Scrubber): Scrubber {
  return entries((key, value, rename) => [key, scrub(value, rename)]);
}

function entries(
  change: (key: string, value: unknown, rename: Rename) => readonly [string, unknown] | undefined,
): Scrubber {
  return (value, rename) => {
    if (!isRecord(value)) return numberOrFlag(value, rename);
    const changed = Object.entries(value).flatMap(([key, part]) => {
      const entry = change(key, part, rename);
      return entry === undefined || entry[1] === undefined ? [] : [entry];
    });
    return Object.fromEntries(changed);
  };
}

/** The kind of object that a name refers to. It is also the prefix of the replacement name. */
export type NameKind =
  | 'cluster'
  | 'node'
  | 'guest'
  | 'tag'
  | 'pool'
  | 'storage'
  | 'volume'
  | 'net'
  | 'subnet'
  | 'host'
  | 'zone'
  | 'rule'
  | 'ceph'
  | 'model'
  | 'mapping'
  | 'backup';

/** Returns the replacement for a name. An empty name stays empty. */
export type Rename = (kind: NameKind, name: string) => string;
