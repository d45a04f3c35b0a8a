import type { ApiClient, ListOptions } from '../../../kubernetes/client/api-client.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import type { Clock } from '../../../lib/clock.ts';
import { isOperatorError, OperatorError } from '../../../lib/errors.ts';
import { capitalize } from '../../../lib/text/sentence.ts';
import {
  MAX_CLUSTER_BYTES,
  type MemoryAccount,
  type OpenAccount,
} from '../../../proxmox/responses/memory-budget.ts';
import { isObjectName, type RawObject } from '../model/kubernetes-node.ts';

/** The API server of a Kubernetes cluster whose nodes may be guests. */
export interface ApiServer {
  /** The cluster's name in `kubernetesClusters`; '' for the operator's own cluster. */
  readonly cluster: string;
  readonly client: ApiClient;
  readonly clock: Pick<Clock, 'monotonic'>;
  /**
   * Starts counting response bytes against the memory budget of the PveCluster's namespace. Absent for the
   * operator's own API server.
   */
  readonly openAccount?: OpenAccount;
}

/** A failed request. Its message is a sentence fragment that is safe to show to the PveCluster's author. */
export class RequestFailure extends Error {
  /** The HTTP status; undefined without a usable response. */
  readonly status: number | undefined;

  constructor(message: string, status: number | undefined) {
    super(message);
    this.status = status;
  }

  /** Whether a person has to correct the credentials or their permissions. */
  get isDenied(): boolean {
    return this.status === 401 || this.status === 403;
  }
}

export function describeFailure({ message }: RequestFailure): string {
  return `${capitalize(message)}.`;
}

/** Returns a `RequestFailure` instead of throwing it. */
export async function orFailure<T>(work: Promise<T>): Promise<T | RequestFailure> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof RequestFailure) return error;
    throw error;
  }
}

/**
 * Awaits a request, and throws a `RequestFailure` if it fails. The error message never quotes the response. A
 * PveCluster's author chooses the server URL, so quoting would let the author read from servers that only the
 * operator can reach.
 *
 * @param permission The RBAC verb and resource that the request needs, such as `list pods`.
 */
export async function request<T>({ cluster }: ApiServer, permission: string, sent: Promise<T>): Promise<T> {
  try {
    return await sent;
  } catch (error) {
    const where = cluster === '' ? 'its Kubernetes cluster' : `the Kubernetes cluster '${cluster}'`;
    const failed = `the operator could not ${permission} in ${where}`;
    const cause = error instanceof ApiError ? error.cause : error;
    if (isOperatorError(cause, 'UnexpectedAnswer', 'MemoryShort'))
      throw new RequestFailure(`${failed} (the response is invalid, too large or too slow)`, undefined);
    if (!(error instanceof ApiError)) throw error;
    const { status } = error;
    if (status === 403) throw new RequestFailure(`the operator may not ${permission} in ${where}`, status);
    throw new RequestFailure(
      `${failed} (${status === undefined ? 'no response' : `HTTP ${status}`})`,
      status,
    );
  }
}

const PAGE_SIZE = 100;
/** The maximum number of pages. It is enough for the VolumeAttachments of a 5,000-node cluster. */
const MAX_PAGES = 500;
const LIST_TIMEOUT_MS = 45_000;
/** A generous estimate of the memory that a parsed object takes for each character of its JSON. */
const BYTES_PER_CHARACTER = 8;

interface Listing<T> extends Pick<ListOptions, 'fieldSelector'> {
  readonly kind: ResourceKind;
  /** Converts an object to a list item, or returns undefined to skip it. */
  parse(object: RawObject): T | undefined;
  /**
   * The memory account to charge if the caller keeps the list. Without an account, the list counts against
   * the memory budget only while it is being read.
   */
  readonly account?: MemoryAccount | undefined;
}

/**
 * Lists all objects, page by page. Throws if the page, time or memory limit is exceeded, so a partial list is
 * never returned.
 */
export async function listBounded<T>(
  server: ApiServer,
  { kind, parse, account: kept, ...selector }: Listing<T>,
  signal: AbortSignal,
): Promise<readonly T[]> {
  const { client, clock } = server;
  const account = kept ?? server.openAccount?.(MAX_CLUSTER_BYTES);
  const deadline = clock.monotonic() + LIST_TIMEOUT_MS;

  function keep(object: RawObject): readonly T[] {
    const { name, namespace } = object.metadata;
    if (!isObjectName(name) || (namespace && !isObjectName(namespace)))
      throw new OperatorError('UnexpectedAnswer', 'An object has an invalid name.');
    const item = parse(object);
    if (item === undefined) return [];
    account?.charge(JSON.stringify(item).length * BYTES_PER_CHARACTER);
    return [item];
  }

  async function readPages(): Promise<readonly T[]> {
    const pages: T[][] = [];
    let options: ListOptions = { ...selector, limit: PAGE_SIZE };
    while (pages.length < MAX_PAGES && clock.monotonic() < deadline) {
      const page = await client.list<RawObject>(kind, options, signal);
      pages.push(page.items.flatMap(keep));
      if (page.continue === undefined) return pages.flat();
      options = { ...options, continue: page.continue };
    }
    throw new OperatorError('UnexpectedAnswer', 'The list does not end.');
  }

  try {
    return await request(server, `list ${kind.plural}`, readPages());
  } finally {
    if (!kept) account?.close();
  }
}
