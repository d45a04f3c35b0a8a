import { resolvesBeforeAbort, WORK_ENDED, whenAborted } from '../../lib/abort.ts';
import { OperatorError } from '../../lib/errors.ts';
import { fieldsOf, listOf } from '../../lib/fields.ts';
import { endpointFailure } from './connection-failure.ts';
import { envelopeOf, isSuccess } from './http-response.ts';
import type { Exchange, ExchangeRequest } from './transport.ts';

/**
 * Recognises an endpoint that answers, but cannot speak for its cluster (docs/development/decisions/proxmox-client.md#choice-of-endpoint).
 * Only its /cluster/status shows that (docs/development/proxmox-api.md §4.2).
 */

export const STATUS_PATH = '/cluster/status';

/**
 * What an endpoint says of itself. A `Detached` member runs `pve-cluster` without corosync, as it may during an upgrade.
 * A node that has been separated from its cluster is `Standalone`, like a host that never had one.
 */
type Standing = 'Quorate' | 'Inquorate' | 'Standalone' | 'Detached' | 'Unknown';

/** An endpoint is left for another of a higher rank. */
const RANKS: Readonly<Record<Standing, number>> = {
  Quorate: 3,
  Inquorate: 2,
  Standalone: 1,
  Detached: 0,
  Unknown: 0,
};

interface Endpoints {
  readonly all: readonly string[];
  send(request: ExchangeRequest, signal: AbortSignal): Promise<Exchange>;
  /** Returns the endpoints that are not known to fail. */
  working(): readonly string[];
  /** Whether the endpoint works, or is due for another try. */
  shouldTry(endpoint: string): boolean;
  markFailed(endpoint: string, error: OperatorError): void;
}

export function createMembership(endpoints: Endpoints) {
  const rejections = new Map<string, OperatorError>();
  let hasSeenCluster = false;

  function get({ endpoint, headers, account }: ExchangeRequest, path: string, signal: AbortSignal) {
    return endpoints.send({ endpoint, headers, account, method: 'GET', path }, signal);
  }

  async function standingOf(
    status: Exchange,
    request: ExchangeRequest,
    signal: AbortSignal,
  ): Promise<Standing> {
    const entries = entriesOf(status)?.map(fieldsOf) ?? [];
    const cluster = entries.find(({ type }) => type === 'cluster');
    if (cluster) {
      hasSeenCluster = true;
      return cluster.quorate ? 'Quorate' : 'Inquorate';
    }
    if (entries.length !== 1 || entries[0]?.type !== 'node') return 'Unknown';
    // A member keeps its corosync.conf, which a standalone host does not have.
    const members = entriesOf(await get(request, '/cluster/config/nodes', signal));
    return (members ? members.length > 1 : hasSeenCluster) ? 'Detached' : 'Standalone';
  }

  /** Asks the other endpoints at once, and stops at the first that outranks `own`. */
  async function askOthers(own: Standing, request: ExchangeRequest, signal: AbortSignal) {
    const standings: Standing[] = [];
    const asking = new AbortController();
    async function ask(endpoint: string): Promise<void> {
      const status = await get({ ...request, endpoint }, STATUS_PATH, asking.signal);
      if (status.kind === 'Failed' && status.endpointFails) endpoints.markFailed(endpoint, status.error);
      const standing = await standingOf(status, { ...request, endpoint }, asking.signal);
      standings.push(standing);
      if (RANKS[standing] > RANKS[own]) asking.abort(WORK_ENDED);
    }
    // A real standalone host must not wait for a dead second address at every read.
    const others = endpoints.all.filter(
      (each) => each !== request.endpoint && (hasSeenCluster || endpoints.shouldTry(each)),
    );
    const removeListener = whenAborted(signal, () => asking.abort(signal.reason));
    await Promise.all(others.map((each) => resolvesBeforeAbort(ask(each), asking.signal))).finally(
      removeListener,
    );
    signal.throwIfAborted();
    return standings;
  }

  async function findRejection(status: Exchange, request: ExchangeRequest, signal: AbortSignal) {
    const { endpoint } = request;
    const own = await standingOf(status, request, signal);
    // Without another endpoint, the caller needs this one's own error, for example to renew its login.
    if (own === 'Unknown') return endpoints.working().length > 0 ? rejections.get(endpoint) : undefined;
    const others = own === 'Inquorate' || own === 'Standalone' ? await askOthers(own, request, signal) : [];
    const why = whyRejected(own, others, hasSeenCluster);
    if (why === undefined) rejections.delete(endpoint);
    else rejections.set(endpoint, new OperatorError('Unreachable', `${endpoint} ${why}.`));
    return rejections.get(endpoint);
  }

  /** Reads the endpoint's /cluster/status, and returns a failure instead if it cannot speak for the cluster. */
  async function readStatus(request: ExchangeRequest, signal: AbortSignal): Promise<Exchange> {
    const isAsked = request.path === STATUS_PATH;
    const status = await (isAsked ? endpoints.send(request, signal) : get(request, STATUS_PATH, signal));
    if (status.kind === 'Failed') return status;
    const rejection = await findRejection(status, request, signal);
    return rejection ? endpointFailure(rejection, true) : status;
  }

  return {
    readStatus,
    /** Returns why the endpoint could not speak for the cluster when its status was last read. */
    rejectionOf: (endpoint: string) => rejections.get(endpoint),
  };
}

/** Returns why an endpoint is not to be used, as a phrase that follows its name. */
function whyRejected(
  own: Exclude<Standing, 'Unknown'>,
  others: readonly Standing[],
  hasSeenCluster: boolean,
): string | undefined {
  switch (own) {
    case 'Quorate':
      return undefined;
    case 'Inquorate':
      return others.includes('Quorate')
        ? 'has no quorum, although another endpoint has. Run `pvecm status` there'
        : undefined;
    case 'Detached':
      return 'answers as a standalone host, although it is a member of a cluster. If that lasts, run `systemctl status corosync pve-cluster` there';
    case 'Standalone':
      // The cluster may live on behind an endpoint that does not answer.
      return hasSeenCluster && others.some((other) => other !== 'Standalone')
        ? 'has left its cluster, and is a standalone host. Remove it from the endpoints, or remove the others to use this host alone'
        : undefined;
  }
}

function entriesOf(exchange: Exchange): readonly unknown[] | undefined {
  if (exchange.kind !== 'Answered' || !isSuccess(exchange.response)) return undefined;
  const envelope = envelopeOf(exchange.response);
  return envelope && listOf(envelope.data);
}
