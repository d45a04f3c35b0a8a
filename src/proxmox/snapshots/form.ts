import { isRecord } from '../../lib/is-record.ts';

/** Removes identifying data from part of a response. Returns undefined to drop the part. */
export type Form = (value: unknown, rename: Rename) => unknown;

/** Keeps a value unchanged. Use it for numbers and for Proxmox VE's own keywords. */
export const asItIs: Form = (value) => value;

/** Keeps numbers, booleans and null, which identify no one, and drops everything else. */
export const figure: Form = (value) =>
  typeof value === 'number' || typeof value === 'boolean' || value === null ? value : undefined;

/** Keeps the given fields unchanged. */
export function keep(...fields: readonly string[]): Readonly<Record<string, Form>> {
  return Object.fromEntries(fields.map((field) => [field, asItIs]));
}

export function text(change: (value: string, rename: Rename) => string | undefined): Form {
  return (value, rename) => (typeof value === 'string' ? change(value, rename) : figure(value, rename));
}

export function nameOf(kind: NameKind): Form {
  return text((name, rename) => rename(kind, name));
}

export function listOf(form: Form): Form {
  return (value, rename) =>
    Array.isArray(value) ? value.map((item) => form(item, rename) ?? null) : figure(value, rename);
}

/**
 * Scrubs the fields that match a name or pattern. Other fields are kept only if they are numbers or flags.
 */
export function record(
  fields: Readonly<Record<string, Form>>,
  patterns: readonly (readonly [RegExp, Form])[] = [],
): Form {
  const formOf = (key: string) =>
    Object.hasOwn(fields, key) ? fields[key] : patterns.find(([pattern]) => pattern.test(key))?.[1];
  return entries((key, value, rename) => {
    const form = formOf(key);
    // Drop unusual keys, because they may be user-chosen names.
    return /^[a-z][a-z0-9_-]*$/i.test(key) ? [key, (form ?? figure)(value, rename)] : undefined;
  });
}

/** Scrubs an object whose keys are user-chosen names, and renames the keys. */
export function byName(kind: NameKind, form: Form): Form {
  return entries((key, value, rename) => [rename(kind, key), form(value, rename)]);
}

/** Scrubs an object whose keys are defined by Proxmox VE, such as `vm:100` and `hostpci0`. */
export function byWord(form: Form): Form {
  return entries((key, value, rename) => [key, form(value, rename)]);
}

function entries(
  change: (key: string, value: unknown, rename: Rename) => readonly [string, unknown] | undefined,
): Form {
  return (value, rename) => {
    if (!isRecord(value)) return figure(value, rename);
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
  | 'zone'
  | 'rule'
  | 'ceph'
  | 'mapping'
  | 'backup';

/** Returns the replacement for a name. An empty name stays empty. */
export type Rename = (kind: NameKind, name: string) => string;
