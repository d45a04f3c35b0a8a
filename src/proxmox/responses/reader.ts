import type { X509Certificate } from 'node:crypto';
import type { Reading } from '../../balancing/outage/outage.ts';
import { type ErrorCode, isOperatorError, OperatorError } from '../../lib/errors.ts';
import { isLocalOrForbidden } from '../../lib/local-error.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import type { MemoryAccount } from './memory-budget.ts';
import { type Schema, validateResponse } from './schema.ts';

/**
 * Reads from the Proxmox API. Both the HTTP client and a recorded snapshot implement it, so code that only
 * reads a cluster works with either.
 */
export interface ProxmoxReader {
  /**
   * Sends a GET. Throws an `OperatorError` if there is no usable response.
   *
   * @param path The path below `/api2/json`, with a leading slash and URL-encoded parts (see `apiPath`).
   * @param account The memory account that holds the response until the caller closes the account. By
   *   default, the response counts against the memory budget only while it is being read.
   */
  get(path: string, query?: Query, signal?: AbortSignal, account?: MemoryAccount): Promise<ProxmoxResponse>;
}

export type Query = Readonly<Record<string, string | number>>;

export interface ProxmoxResponse<T = unknown> {
  /** The `data` part of the response. If `T` is `unknown`, the data has not been validated. */
  readonly data: T;
  /** The length of the whole list when the response is one page of it. */
  readonly total?: number;
  /**
   * The lines of a unified diff from a node's applied network configuration to its edited one. Only
   * /nodes/{node}/network has it, and only while there are changes that nobody has applied.
   */
  readonly changes?: readonly string[];
  /** The `Date` header in milliseconds since the epoch. For a snapshot, the time it was taken. */
  readonly proxmoxTime: number;
  /** The certificate of the responding endpoint. A snapshot has none. */
  readonly certificate?: X509Certificate;
}

/** A reader that is bound to one caller's abort signal. */
export interface BoundReader {
  readonly signal: AbortSignal;
  get(path: string, query?: Query): Promise<ProxmoxResponse>;
  /** Like `get`, but throws `UnexpectedAnswer` if the response does not match the schema. */
  read<T>(schema: Schema<T>, path: string, query?: Query): Promise<ProxmoxResponse<T>>;
}

export function bind(reader: ProxmoxReader, signal: AbortSignal): BoundReader {
  const get = (path: string, query: Query = {}) => reader.get(path, query, signal);
  return {
    signal,
    get,
    async read(schema, path, query) {
      const response = await get(path, query);
      return { ...response, data: validateResponse(schema, response.data, path) };
    },
  };
}

/** Joins and encodes the parts of an API path. */
export function apiPath(...parts: readonly (string | number)[]): string {
  return parts.map((part) => `/${encodeURIComponent(part)}`).join('');
}

/**
 * Returns the node in a `/nodes/{node}/...` path, to which the API endpoint forwards the request. Returns
 * undefined for `localhost` and for all other paths, which the endpoint serves itself.
 */
export function nodeOfPath(path: string): string | undefined {
  const node = /^\/nodes\/([^/]+)/.exec(path)?.[1];
  return node === 'localhost' ? undefined : node;
}

/** Returns the result of a read, or undefined if it fails with one of `codes`. */
export async function unlessError<T>(
  read: Promise<T>,
  ...codes: readonly ErrorCode[]
): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (!isOperatorError(error, ...codes)) throw error;
    return undefined;
  }
}

/** Marks a response that a snapshot lacks. The code alone does not tell, because Proxmox and SSH use the same codes. */
export class UnrecordedError extends OperatorError {}

/** Returns the result of a read, or undefined if a snapshot lacks one of its responses. */
export function ifRecorded<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error) => (error instanceof UnrecordedError ? undefined : Promise.reject(error)));
}

/** Returns the result of an optional read, or the `OperatorError` with which it failed. */
export async function orError<T>(read: Promise<T>, signal: AbortSignal): Promise<T | OperatorError> {
  try {
    return await read;
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    signal.throwIfAborted();
    return error;
  }
}

/** Returns the result of an optional read, or undefined if it fails. */
export async function ifReadable<T>(read: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  const result = await orError(read, signal);
  return isOperatorError(result) ? undefined : result;
}

/** Turns a failed read into `Unreadable`. Rethrows errors that affect the whole connection. */
export async function toReading<T>(read: Promise<T>): Promise<Reading<T>> {
  try {
    return { kind: 'Read', value: await read };
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    return { kind: 'Unreadable', detail: asPhrase(error.message) };
  }
}
