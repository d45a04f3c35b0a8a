import type { X509Certificate } from 'node:crypto';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import type { Readable } from 'node:stream';
import got, { type Request } from 'got';
import { isOperatorError, OperatorError } from '../../lib/errors.ts';
import type { MemoryAccount } from '../responses/memory-budget.ts';
import type { Query } from '../responses/reader.ts';
import { type ConnectionFailure, classifyConnectionError, responseFailure } from './connection-failure.ts';
import type { HttpResponse, RequestLine } from './http-response.ts';
import { createJsonMeter } from './json-meter.ts';
import { PVE_CLUSTER_SETTINGS, type SettingNames } from './settings.ts';
import { createTlsAgents, peerCertificate, type TlsTrust, verifiesChain } from './tls-agent.ts';

/** The result of one request to one endpoint: a response with any status, or a connection failure. */
export type Exchange = { readonly kind: 'Answered'; readonly response: HttpResponse } | ConnectionFailure;

export interface ExchangeRequest extends RequestLine {
  readonly query?: Query;
  readonly form?: Query;
  /** The headers that authenticate us. */
  readonly headers: Readonly<Record<string, string>>;
  /** The account that is charged for the response's memory. */
  readonly account: MemoryAccount;
}

export interface Transport {
  /**
   * Sends a request without retries. Throws only if `signal` is aborted. A GET reuses a keep-alive connection
   * unless `fresh` is true.
   */
  send(request: ExchangeRequest, signal: AbortSignal, fresh?: boolean): Promise<Exchange>;
  close(): Promise<void>;
  /** Whether the transport batches concurrent GETs, which then bypass the concurrency limit. */
  readonly batchesReads?: boolean;
}

export interface ConnectionOptions extends TlsTrust {
  /**
   * The timeout of one request. It should exceed the 30 s that PVE waits for another node's response
   * (docs/development/proxmox-api.md §1.13).
   */
  readonly requestTimeoutMs: number;
  /** The idle timeout of a connection. It must be shorter than PVE's own, which is 5 s. */
  readonly idleSocketMs?: number;
  /** The URL of an HTTP proxy. */
  readonly proxy?: string | undefined;
  /** The setting names to use in messages. Defaults to the fields of a PveCluster. */
  readonly settingNames?: SettingNames;
}

const MAX_CONNECT_TIMEOUT_MS = 10_000;

/** Creates a transport that uses HTTP/1.1 over TLS, without retries or redirects. */
export function createHttpsTransport(options: ConnectionOptions, clean: (text: string) => string): Transport {
  const { requestTimeoutMs, idleSocketMs = 4_000, settingNames = PVE_CLUSTER_SETTINGS } = options;
  const trust = { names: settingNames, hasCa: options.caCertificates !== undefined };
  // Each write gets a new connection. PVE may close an idle one just as it is reused, which would leave the
  // write's outcome unknown.
  const { kept, single } = createTlsAgents(options, idleSocketMs, options.proxy);
  // A much shorter connect timeout distinguishes an unreachable host from a slow one.
  const connectTimeoutMs = Math.min(MAX_CONNECT_TIMEOUT_MS, requestTimeoutMs / 3);
  const http = got.extend({
    headers: {
      accept: 'application/json',
      // Most responses are small, so compression costs more than it saves. Proxies may compress anyway.
      'accept-encoding': 'identity',
      'user-agent': 'pve-cslb-operator',
    },
    https: { rejectUnauthorized: verifiesChain(options) },
    timeout: {
      lookup: connectTimeoutMs,
      connect: connectTimeoutMs,
      secureConnect: connectTimeoutMs,
      request: requestTimeoutMs,
    },
    request: openRequest,
    retry: { limit: 0 },
    followRedirect: false,
    throwHttpErrors: false,
  });

  async function send(request: ExchangeRequest, signal: AbortSignal, fresh = false): Promise<Exchange> {
    signal.throwIfAborted();
    const { endpoint, method, path, query, form, headers } = request;
    let stream: Request | undefined;
    let certificate: X509Certificate | undefined;
    try {
      stream = http.stream(`${endpoint}/api2/json${path}`, {
        method,
        headers,
        agent: { https: method === 'GET' && !fresh ? kept : single },
        signal,
        ...(query && Object.keys(query).length > 0 ? { searchParams: query } : {}),
        ...(form ? { form } : {}),
      });
      // Otherwise the `got` library would wait for a request body.
      if (method === 'DELETE') stream.end();
      // Read the certificate now, because Node detaches the socket when the response ends.
      stream.once('response', ({ socket }) => {
        certificate = peerCertificate(socket);
      });
      const body = await readBody(stream, () => stream?.response?.statusCode ?? 0, request.account);
      const { response } = stream;
      if (!response) throw new Error('the stream ended without a response');
      const date = Date.parse(response.headers.date ?? '');
      const httpResponse = {
        endpoint,
        method,
        path,
        status: response.statusCode,
        reason: clean(response.statusMessage ?? ''),
        server: response.headers.server?.toString(),
        contentType: response.headers['content-type'],
        date: Number.isFinite(date) ? date : undefined,
        certificate,
        body,
      };
      return { kind: 'Answered', response: httpResponse };
    } catch (error) {
      signal.throwIfAborted();
      if (isOperatorError(error)) {
        const what = `The response of ${endpoint} to ${method} ${path} was not read to its end. ${error.message}`;
        return responseFailure(new OperatorError(error.code, what));
      }
      const connectionWasReused = stream?.reusedSocket === true && stream.response === undefined;
      return { ...classifyConnectionError(error, request, trust), connectionWasReused };
    } finally {
      // Destroy the stream to detach it from the signal. Otherwise, a later abort would cause an uncaught
      // error.
      stream?.destroy();
    }
  }

  return {
    send,
    async close() {
      kept.destroy();
      single.destroy();
    },
  };
}

/** How much of an error response is read. This is enough for any error message. */
const MAX_ERROR_BODY_BYTES = 64 * 1024;

/**
 * Reads a body and charges `account` for it, so an oversized response is rejected before it is parsed. It
 * listens to events, because an async iterator costs more than reading a typical body.
 *
 * @param status Returns the response's status, which is known by the first chunk.
 */
export function readBody(stream: Readable, status: () => number, account: MemoryAccount): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    const meter = createJsonMeter();
    let size = 0;
    const finish = () => resolve(Buffer.concat(chunks).toString('utf8'));
    const read = (chunk: Uint8Array) => {
      try {
        account.charge(meter.read(chunk));
        chunks.push(chunk);
        size += chunk.length;
        if (size <= MAX_ERROR_BODY_BYTES || status() < 300) return;
        finish();
      } catch (error) {
        reject(error);
      }
      // Destroying the stream closes the connection.
      stream.off('data', read).destroy();
    };
    const rejectIfCutShort = () => {
      if (!stream.readableEnded) reject(new Error('the stream closed before its end'));
    };
    stream.on('data', read).on('end', finish).on('error', reject).on('close', rejectIfCutShort);
  });
}

/**
 * Opens a request with only the options that we use. got passes about forty, nearly all undefined, which Node
 * copies several times for each request.
 */
function openRequest(url: URL, { method, headers, agent, rejectUnauthorized }: RequestOptions) {
  return httpsRequest(url, { method, headers, agent, rejectUnauthorized });
}
