import { orAborted } from '../../lib/abort.ts';
import type { Clock } from '../../lib/clock.ts';
import { getOrCreate } from '../../lib/collections.ts';
import { type ErrorCode, OperatorError } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { nodeOfPath } from '../responses/reader.ts';
import type { ProxmoxClientObserver } from './client-observer.ts';
import { createBulkDetector, createConcurrencyLimit } from './concurrency-limit.ts';
import { EndpointError, endpointFailure } from './connection-failure.ts';
import { createEndpointSelector } from './endpoint-selector.ts';
import {
  describeBody,
  type HttpResponse,
  hasProxmoxServerHeader,
  isFileSystemDown,
  isSuccess,
  lacksEnvelope,
  notProxmoxError,
} from './http-response.ts';
import { createMembership, STATUS_PATH } from './membership.ts';
import type { Exchange, ExchangeRequest, Transport } from './transport.ts';

/** A request to whichever endpoint works. */
export interface Call extends Omit<ExchangeRequest, 'endpoint'> {
  /** Called right before sending. If it returns false, nothing is sent. */
  readonly maySend?: (() => boolean) | undefined;
}

/** Thrown if `maySend` returned false, so nothing was sent. */
export class NotSentError extends Error {}

export interface FailoverOptions {
  /** The endpoints in order of preference: `https://host:8006`, or the hosts on which `pvesh` runs. */
  readonly endpoints: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly observer?: ProxmoxClientObserver;
}

/**
 * The limit on concurrent requests per endpoint. pveproxy has three workers (docs/development/proxmox-api.md
 * §1.10).
 */
const MAX_IN_FLIGHT = 3;
/**
 * How long a call waits for the previous call to finish, so that it can reuse the same connection. Opening
 * another connection takes as much CPU time as ten requests.
 */
const CONNECTION_REUSE_WAIT_MS = 500;

/** Sends calls to the endpoints of one cluster, and to the next endpoint when one does not work. */
export function createFailover(
  options: FailoverOptions,
  transport: Transport,
  toError: (response: HttpResponse) => OperatorError,
) {
  const { clock, logger, observer } = options;
  const endpoints = createEndpointSelector(options.endpoints, clock);
  const limits = new Map<string, ReturnType<typeof createConcurrencyLimit>>();
  const { working, shouldTry } = endpoints;
  const membership = createMembership({
    all: options.endpoints,
    send: exchangeObserved,
    working,
    shouldTry,
    markFailed,
  });
  const hasChoice = options.endpoints.length > 1;
  const statusReads = new Set<Promise<HttpResponse>>();

  function markFailed(endpoint: string, error: OperatorError): void {
    const { code, message } = error;
    if (endpoints.failed(endpoint, error)) logger.warn({ endpoint, code, detail: message }, 'Lost endpoint');
  }

  /** Sends one request, logs it and records its metrics. */
  async function exchangeObserved(request: ExchangeRequest, signal: AbortSignal): Promise<Exchange> {
    const { endpoint, method, path } = request;
    const start = clock.monotonic();
    let exchange = await transport.send(request, signal);
    // PVE closes idle connections and restarts workers, so a reused connection may be dead. A GET is safe to
    // retry.
    if (exchange.kind === 'Failed' && exchange.connectionWasReused && method === 'GET') {
      exchange = await transport.send(request, signal, true);
    }
    const milliseconds = clock.monotonic() - start;
    // The metrics distinguish only reads and writes.
    const kind = method === 'GET' ? 'GET' : 'POST';
    observer?.requestEnded({ endpoint, method: kind, failure: failureOf(exchange), milliseconds });
    const [end, message] =
      exchange.kind === 'Answered'
        ? [{ status: exchange.response.status }, 'Called the Proxmox API']
        : [{ code: exchange.error.code }, 'Got no response from the Proxmox API'];
    logger.debug({ endpoint, method, path, ...end, milliseconds: Math.round(milliseconds) }, message);
    return exchange;
  }

  function failureOf(exchange: Exchange): ErrorCode | undefined {
    if (exchange.kind === 'Failed') return exchange.error.code;
    return isSuccess(exchange.response) ? undefined : toError(exchange.response).code;
  }

  /**
   * Queues a call for one endpoint. The call is skipped if the endpoint has failed since the caller obtained
   * `sequence` from `endpoints.mark()`.
   */
  async function send(
    endpoint: string,
    call: Call,
    sequence: number,
    signal: AbortSignal,
  ): Promise<Exchange> {
    const limit = getOrCreate(limits, endpoint, () =>
      createConcurrencyLimit(MAX_IN_FLIGHT, CONNECTION_REUSE_WAIT_MS, createBulkDetector(clock)),
    );
    const limited: typeof limit = transport.batchesReads && call.method === 'GET' ? (task) => task() : limit;
    return limited(async () => {
      const known = endpoints.failedSince(endpoint, sequence);
      if (known) return endpointFailure(known, true);
      const exchange = await exchangeWithMember(endpoint, call, signal);
      if (exchange.kind === 'Failed') {
        if (exchange.endpointFails) markFailed(endpoint, exchange.error);
        return exchange;
      }
      const error = endpointErrorIn(exchange.response);
      if (error) markFailed(endpoint, error);
      else if (!membership.rejectionOf(endpoint) && endpoints.responded(endpoint))
        logger.info({ endpoint }, 'Regained endpoint');
      return exchange;
    });
  }

  async function exchangeWithMember(
    endpoint: string,
    { maySend, ...call }: Call,
    signal: AbortSignal,
  ): Promise<Exchange> {
    const request = { ...call, endpoint };
    if (call.path === STATUS_PATH) return await membership.readStatus(request, signal);
    // No other answer shows whether a rejected endpoint speaks for the cluster again.
    const status = membership.rejectionOf(endpoint) && (await membership.readStatus(request, signal));
    if (status?.kind === 'Failed') return { ...status, neverConnected: true };
    if (maySend?.() === false)
      throw new NotSentError(`${call.method} ${call.path} may not be sent any more.`);
    const exchange = await exchangeObserved(request, signal);
    const readsNode = call.method === 'GET' && nodeOfPath(call.path) !== undefined;
    const isDown = exchange.kind === 'Answered' && isFileSystemDown(exchange.response);
    if (!hasChoice || !readsNode || !isDown) return exchange;
    // Only a request that the endpoint answers itself shows whose pve-cluster is down.
    const own = await exchangeObserved({ ...request, path: '/version', query: {} }, signal);
    const error = own.kind === 'Answered' && endpointErrorIn(own.response);
    return error ? endpointFailure(error, false) : exchange;
  }

  /** Returns an error if the response shows that the endpoint itself does not work. */
  function endpointErrorIn(response: HttpResponse): OperatorError | undefined {
    if (isFromFailedEndpoint(response)) return toError(response);
    if (isFileSystemDown(response) && nodeOfPath(response.path) === undefined) {
      const advice = 'Run `systemctl status pve-cluster` there.';
      return new OperatorError('Unreachable', `${asSentence(toError(response).message)} ${advice}`);
    }
    // Giving up the only endpoint for one error page would just fail the calls in its queue.
    if (!hasChoice || hasProxmoxServerHeader(response) || isTimeoutOfNode(response)) return undefined;
    const needsEnvelope =
      isSuccess(response) || (response.status === 500 && nodeOfPath(response.path) === undefined);
    if (needsEnvelope && lacksEnvelope(response)) return notProxmoxError(response, describeBody(response));
    if (isSuccess(response)) return undefined;
    // A proxy also puts its name on the errors of Proxmox VE that it passes on. Those have other codes.
    const error = toError(response);
    return error.code === 'UnexpectedAnswer' ? error : undefined;
  }

  /** Waits for the running reads of the status, which may show that the endpoint's answer to the call is worthless. */
  async function awaitVerdicts({ method, path }: Call, signal: AbortSignal): Promise<void> {
    if (statusReads.size === 0 || !hasChoice || method !== 'GET' || path === STATUS_PATH) return;
    await orAborted(Promise.allSettled(statusReads), signal);
  }

  async function readFromAny(call: Call, signal: AbortSignal): Promise<HttpResponse> {
    const failures: OperatorError[] = [];
    const sequence = endpoints.mark();
    let notImplemented: HttpResponse | undefined;
    for (const endpoint of endpoints.forRead()) {
      if (notImplemented && !endpoints.shouldTry(endpoint)) continue;
      const earlierRejection = membership.rejectionOf(endpoint);
      const exchange = await send(endpoint, call, sequence, signal);
      if (exchange.kind === 'Failed') {
        if (!exchange.endpointFails) throw exchange.error;
        failures.push(exchange.error);
        continue;
      }
      await awaitVerdicts(call, signal);
      const rejection = membership.rejectionOf(endpoint);
      const error =
        endpointErrorIn(exchange.response) ?? (rejection === earlierRejection ? undefined : rejection);
      if (error) failures.push(error);
      else if (isUnknownPath(exchange.response)) notImplemented ??= exchange.response;
      else return exchange.response;
    }
    if (notImplemented) return notImplemented;
    throw combineFailures(failures);
  }

  return {
    endpoints,
    /** Tries the endpoints in order until one serves the path. Throws an `OperatorError` if none responds. */
    read(call: Call, signal: AbortSignal): Promise<HttpResponse> {
      const response = readFromAny(call, signal);
      if (call.path !== STATUS_PATH) return response;
      statusReads.add(response);
      return response.finally(() => statusReads.delete(response));
    },
    /**
     * Sends a call at most once, and tries another endpoint only if no connection was made. Throws
     * `NotSentError` if `maySend` returns false, and an `OperatorError` if there is no response.
     */
    async write(call: Call, signal: AbortSignal): Promise<HttpResponse> {
      const failures: OperatorError[] = [];
      const sequence = endpoints.mark();
      for (const endpoint of endpoints.forWrite()) {
        const exchange = await send(endpoint, call, sequence, signal);
        if (exchange.kind === 'Answered') return exchange.response;
        failures.push(exchange.error);
        if (!exchange.neverConnected) break;
      }
      throw combineFailures(failures);
    },
  };
}

/**
 * Whether the response shows that the endpoint itself failed. Proxmox uses the statuses 595 to 599 for proxy
 * errors. For a request to `/nodes/{node}/...`, they mean that this node did not respond. For any other
 * request, they count as a failure of the endpoint.
 */
function isFromFailedEndpoint({ status, path }: HttpResponse): boolean {
  return status >= 595 && status <= 599 && nodeOfPath(path) === undefined;
}

/** Whether a proxy has given up on a request to one node. That node may be slow, whichever endpoint is asked. */
function isTimeoutOfNode({ status, path }: HttpResponse): boolean {
  return status === 504 && nodeOfPath(path) !== undefined;
}

/**
 * Whether this endpoint lacks an API path that another endpoint may support. During an upgrade, endpoints can
 * run different releases. Always false for `/nodes/{node}/...`, because every endpoint forwards such a
 * request to the same node.
 */
function isUnknownPath({ status, path }: HttpResponse): boolean {
  return status === 501 && nodeOfPath(path) === undefined;
}

/**
 * Combines the errors of all endpoints under the most useful code. An untrusted certificate ranks first,
 * because a user must fix it, and `Unreachable` ranks last. Advice that fits several endpoints is given once.
 * The further endpoints with the same advice come last, because a condition loses the end of a long message.
 */
function combineFailures(failures: readonly OperatorError[]): OperatorError {
  const worst =
    failures.find((error) => error.code === 'CertificateUntrusted') ??
    failures.find((error) => error.code !== 'Unreachable') ??
    failures[0];
  if (!worst) return new OperatorError('Unreachable', 'No endpoint could be asked.');
  if (failures.length === 1) return worst;
  const ranked = [worst, ...failures.filter((error) => error !== worst)];
  const byAdvice = Map.groupBy(ranked, (error) =>
    error instanceof EndpointError ? error.advice : undefined,
  );
  const groups = [...byAdvice.values()];
  const firstMessages = groups.map(([first]) => first?.message);
  const furtherFacts = groups
    .flatMap((errors) => errors.slice(1))
    .map((error) => (error instanceof EndpointError ? error.fact : error.message));
  return new OperatorError(worst.code, [...firstMessages, ...furtherFacts].join(' '));
}
