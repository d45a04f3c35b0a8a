import { TimeoutError } from 'got';
import { type ErrorCode, OperatorError } from '../../lib/errors.ts';
import { nodeOfPath } from '../responses/reader.ts';
import type { RequestLine } from './http-response.ts';
import { FingerprintError } from './tls-agent.ts';
import { explainDistrust, type TrustSettings } from './untrusted-certificate.ts';

/** Why a request got no usable response. */
export interface ConnectionFailure {
  readonly kind: 'Failed';
  /** Whether it is certain that no part of the request reached the server. */
  readonly neverConnected: boolean;
  /**
   * Whether the endpoint itself failed, so that another endpoint is worth trying. False if the response was
   * invalid, or if a request for `/nodes/{node}/...` timed out waiting for that node.
   */
  readonly endpointFails: boolean;
  /**
   * Whether the request used a keep-alive connection. The server may just have closed that connection, so the
   * endpoint may still work.
   */
  readonly connectionWasReused?: boolean;
  readonly error: OperatorError;
}

/** The failure of one endpoint. Its fact and its advice are apart, so that several failures can share the advice. */
export class EndpointError extends OperatorError {
  readonly fact: string;
  readonly advice: string;

  constructor(code: ErrorCode, fact: string, advice: string) {
    super(code, `${fact} ${advice}`);
    this.fact = fact;
    this.advice = advice;
  }
}

const UNREACHABLE: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ENOTFOUND: 'its name does not resolve',
  EAI_AGAIN: 'its name does not resolve at the moment',
  EHOSTUNREACH: 'there is no route to the host',
  ENETUNREACH: 'there is no route to its network',
  ECONNRESET: 'the connection was closed before the response was complete',
  EPIPE: 'the connection was closed before the response was complete',
  ETIMEDOUT: 'there was no response in time',
  EAI_FAIL: 'its name does not resolve',
  Z_BUF_ERROR: 'the connection was closed before the response was complete',
  ECONNABORTED: 'the connection was closed before the response was complete',
  ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: 'it does not support TLS 1.2 or newer',
  ERR_SSL_UNSUPPORTED_PROTOCOL: 'it does not support TLS 1.2 or newer',
  EPROTO: 'it does not speak TLS as expected',
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not speak TLS',
};

/** Error codes of Node's HTTP parser, and of its gzip, Brotli and Zstandard decompression. */
const BROKEN_RESPONSE = /^(HPE_|Z_(?!BUF_ERROR)|ERR__ERROR_|ZSTD_)/;

/** Error codes that occur only while a name is resolved or a connection is opened. */
const BEFORE_CONNECTION = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN'];

const TIMEOUTS: Readonly<Record<string, string>> = {
  lookup: 'its name did not resolve in time',
  connect: 'no connection was made in time',
  secureConnect: 'the TLS handshake timed out',
};

/**
 * Classifies an error of the HTTP library. The library's error is never kept as a cause, because it contains
 * the request's headers with the credentials.
 */
export function classifyConnectionError(
  error: unknown,
  request: RequestLine,
  settings: TrustSettings,
): ConnectionFailure {
  const { endpoint, method, path } = request;
  const code = codeOf(error);
  const untrusted = untrustedError(error, endpoint, settings);
  // The TLS handshake failed before the request was sent.
  if (untrusted) return endpointFailure(untrusted, true);
  if (BROKEN_RESPONSE.test(code)) {
    const what = code.startsWith('HPE_') ? 'is not valid HTTP' : 'cannot be decompressed';
    const message = `The response of ${endpoint} to ${method} ${path} ${what} (${code}).`;
    return responseFailure(new OperatorError('UnexpectedAnswer', message));
  }
  const node = nodeOfPath(path);
  if (node !== undefined && error instanceof TimeoutError && error.event === 'request') {
    // Blame the node that the URL names, and not the endpoint. The endpoint accepted the connection and only
    // forwards the request to that node.
    const advice = `Check whether node ${node} hangs; a response may take 30 seconds.`;
    const message = `${endpoint} did not respond to ${method} ${path} in time. ${advice}`;
    return responseFailure(new OperatorError('NodeUnreachable', message));
  }
  const what =
    (error instanceof TimeoutError ? TIMEOUTS[error.event] : undefined) ??
    UNREACHABLE[code] ??
    'the connection failed';
  const port = URL.parse(endpoint)?.port === '' ? ' (Proxmox VE listens on port 8006, not 443)' : '';
  const advice = `Check the endpoint${port}, the network and that pveproxy runs.`;
  const fact = `${endpoint} cannot be reached: ${what} (${code}).`;
  return endpointFailure(new EndpointError('Unreachable', fact, advice), isBeforeConnection(error, code));
}

/** Returns a failure of the endpoint itself. Another endpoint may work. */
export function endpointFailure(error: OperatorError, neverConnected: boolean): ConnectionFailure {
  return { kind: 'Failed', neverConnected, endpointFails: true, error };
}

/** Returns a failure in which the endpoint works, but the response is missing or unusable. */
export function responseFailure(error: OperatorError): ConnectionFailure {
  return { kind: 'Failed', neverConnected: false, endpointFails: false, error };
}

function untrustedError(
  error: unknown,
  endpoint: string,
  settings: TrustSettings,
): EndpointError | undefined {
  const pinned = rootCauses(error).find((root) => root instanceof FingerprintError);
  if (pinned) {
    return new EndpointError(
      'CertificateUntrusted',
      `The certificate of ${endpoint} has the SHA-256 fingerprint ${pinned.fingerprint}, which ${settings.names.fingerprints} does not list.`,
      `If \`pvenode cert info\` on that node shows the same fingerprint, the certificate was renewed: add the fingerprint to ${settings.names.fingerprints}.`,
    );
  }
  const code = codeOf(error);
  const distrust = explainDistrust(code, settings);
  if (!distrust) return undefined;
  const fact = `The certificate of ${endpoint} is not trusted: ${distrust.reason} (${code}).`;
  return new EndpointError('CertificateUntrusted', fact, distrust.advice);
}

function isBeforeConnection(error: unknown, code: string): boolean {
  if (error instanceof TimeoutError) return error.event === 'lookup' || error.event === 'connect';
  if (BEFORE_CONNECTION.includes(code)) return true;
  // An established connection can fail with EHOSTUNREACH too, so look at the system call that failed.
  const roots = rootCauses(error);
  return roots.length > 0 && roots.every((root) => Object(root).syscall === 'connect');
}

/** Returns an error's root causes. Node.js reports one cause for each IP address that it tried. */
function rootCauses(error: unknown): readonly unknown[] {
  const { cause, errors } = Object(error);
  if (Array.isArray(errors)) return errors.flatMap(rootCauses);
  return cause === undefined ? [error] : rootCauses(cause);
}

/**
 * Returns the first specific error code in the chain of causes. Codes are constants of Node, zlib or OpenSSL,
 * never untrusted text.
 */
function codeOf(error: unknown): string {
  const { code, cause } = Object(error);
  const known = typeof code === 'string' && /^[A-Za-z0-9_]{1,60}$/.test(code) ? code : undefined;
  const isSpecific = known !== undefined && !/^ERR_(GOT|READING_RESPONSE_STREAM)/.test(known);
  if (isSpecific || cause === undefined) return known ?? 'unknown';
  return codeOf(cause);
}
