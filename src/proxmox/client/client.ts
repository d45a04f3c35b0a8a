import { exponentialBackoff, withJitter } from '../../lib/backoff.ts';
import { getOrCreate, unique } from '../../lib/collections.ts';
import { isOperatorError, messageOf, OperatorError } from '../../lib/errors.ts';
import {
  createMemoryBudget,
  MAX_CLUSTER_BYTES,
  MAX_RESPONSE_BYTES,
  type MemoryAccount,
  type OpenAccount,
  openWriteAccount,
} from '../responses/memory-budget.ts';
import { nodeOfPath, type ProxmoxReader, type ProxmoxResponse, type Query } from '../responses/reader.ts';
import { describeMismatch, matches } from '../responses/schema.ts';
import {
  type Authentication,
  createLoginBackoff,
  createTicketAuthentication,
  createTokenAuthentication,
  type Login,
  type LoginHeaders,
  type TicketResponse,
  ticketResponse,
} from './authentication.ts';
import { type Call, createFailover, type FailoverOptions, NotSentError } from './failover.ts';
import {
  contentOf,
  contentWithoutSecrets,
  envelopeOf,
  type HttpResponse,
  isFromProxmox,
  isSuccess,
  notProxmoxError,
} from './http-response.ts';
import { errorOf } from './proxmox-error.ts';
import { createRedaction, type Redaction } from './redaction.ts';
import {
  type Credentials,
  checkCaCertificates,
  credentialsProblem,
  PVE_CLUSTER_SETTINGS,
  parseEndpoint,
  type SettingNames,
} from './settings.ts';
import { isUnverified } from './tls-agent.ts';
import { type ConnectionOptions, createHttpsTransport, type Transport } from './transport.ts';

/** The Proxmox API, over HTTPS or through `pvesh`. */
export interface ProxmoxClient extends ProxmoxReader {
  /**
   * Sends a POST at most once, and tries another endpoint only if no connection was made. A login or a full
   * queue may delay the request, so `maySend` is checked right before sending. Never throws.
   */
  post(path: string, form: Query, signal?: AbortSignal, maySend?: () => boolean): Promise<WriteOutcome>;
  /** Sends a PUT, with the same guarantees as `post`. */
  put(path: string, form: Query, signal?: AbortSignal, maySend?: () => boolean): Promise<WriteOutcome>;
  /** Sends a DELETE, with the same guarantees as `post`. */
  delete(path: string, query: Query, signal?: AbortSignal): Promise<WriteOutcome>;
  /** The user or token ID: `user@realm` or `user@realm!token`, as in UPIDs. */
  readonly user: string;
  /** The endpoint in use. Undefined until one has responded. */
  readonly activeEndpoint: string | undefined;
  close(): Promise<void>;
}

export type WriteOutcome =
  | { readonly kind: 'Done'; readonly response: HttpResponse }
  /** These kinds mean the same as in `WriteResult`. */
  | { readonly kind: 'Refused' | 'NotSent' | 'Unknown'; readonly error: Error };

/** The options common to all transports. */
export interface ClientOptions extends FailoverOptions {
  /** Returns a random number in [0, 1). */
  readonly random?: () => number;
  /** Opens an account in the memory budget for responses. By default, clients do not share a budget. */
  readonly openAccount?: OpenAccount;
}

export interface ProxmoxClientOptions extends ClientOptions, ConnectionOptions {
  readonly credentials: Credentials;
  /**
   * Answers a two-factor challenge with a code such as `totp:123456`. Each code is sent at most once. Without
   * this option, a user with a second factor cannot log in.
   */
  readonly secondFactor?: (challenge: string) => Promise<string>;
}

const GET_RETRIES = 2;
const RETRY_BASE_MS = 500;
const RETRY_CAP_MS = 5_000;
/** A request that took this long to fail, such as one that timed out, is not repeated. */
const SLOW_FAILURE_MS = 10_000;
const REJECTION_CODES = [
  'InvalidRequest',
  'Unauthorized',
  'Forbidden',
  'ServerError',
  'NotImplemented',
] as const;

/**
 * Creates the HTTPS client. The client's errors and log lines never contain a token secret, a password or a
 * ticket. Throws `InvalidSpec` for a missing or invalid endpoint, `CredentialsInvalid` for malformed
 * credentials, and `CertificateUntrusted` for an invalid CA bundle.
 */
export function createProxmoxClient(
  options: ProxmoxClientOptions,
  createTransport = createHttpsTransport,
): ProxmoxClient {
  const { clock, logger, credentials, settingNames = PVE_CLUSTER_SETTINGS } = options;
  const endpoints = checkOptions(options, settingNames);
  const redaction = createRedaction();
  redaction.hide(credentials.kind === 'Token' ? credentials.secret : credentials.password);
  const loginBackoff = createLoginBackoff(clock, options.random ?? Math.random);
  return createClient({
    ...options,
    endpoints,
    redaction,
    transport: createTransport(options, redaction.clean),
    authenticate: (login) =>
      credentials.kind === 'Token'
        ? createTokenAuthentication(credentials, loginBackoff)
        : createTicketAuthentication({
            ...credentials,
            login,
            redaction,
            loginBackoff,
            clock,
            logger,
            tokenSetting: settingNames.token,
          }),
  });
}

interface ClientParts extends ClientOptions, Pick<ProxmoxClientOptions, 'secondFactor'> {
  readonly transport: Transport;
  readonly redaction: Redaction;
  readonly authenticate: (login: Login) => Authentication;
}

/** Creates a client that adds failover, retries, error mapping and at-most-once writes to a transport. */
export function createClient(parts: ClientParts): ProxmoxClient {
  const { endpoints, transport, redaction, observer } = parts;
  const { openAccount = (maxBytes) => createMemoryBudget().open('', maxBytes) } = parts;
  const closed = new AbortController();
  const orClosed = combineWith(closed.signal);
  const failover = createFailover(parts, transport, toError);
  const authentication = parts.authenticate(login);

  function toError(response: HttpResponse): OperatorError {
    return errorOf(response, authentication.user, redaction.clean);
  }

  /** Sends a GET. If PVE no longer accepts the ticket, logs in again and retries once. */
  async function getOnce(
    call: { readonly path: string; readonly query: Query; readonly account: MemoryAccount },
    signal: AbortSignal,
  ): Promise<ProxmoxResponse> {
    const sendWith = ({ read }: LoginHeaders) =>
      failover.read({ method: 'GET', ...call, headers: read }, signal);
    const headers = await authentication.headers(signal);
    let response = await sendWith(headers);
    if (isRejectedLogin(response) && authentication.refused(headers, toError(response))) {
      response = await sendWith(await authentication.headers(signal));
    }
    if (!isSuccess(response)) throw toError(response);
    authentication.accepted();
    return contentWithoutSecrets(response, redaction);
  }

  /** Logs in. A login changes nothing, so unlike other POSTs it may be sent to several endpoints. */
  async function requestTicket(
    username: string,
    password: string,
    challenge?: string,
  ): Promise<TicketResponse> {
    const form = { username, password, ...(challenge !== undefined && { 'tfa-challenge': challenge }) };
    const call = {
      method: 'POST',
      path: '/access/ticket',
      form,
      headers: {},
      account: openWriteAccount(),
    } as const;
    // Never resend a second factor to another endpoint: Proxmox locks TOTP after eight rejected codes.
    const response = await (challenge === undefined ? failover.read : failover.write)(call, closed.signal);
    if (!isSuccess(response)) throw errorOf(response, username, redaction.clean);
    const { data } = contentOf(response);
    if (matches(ticketResponse, data)) return data;
    throw notProxmoxError(response, describeMismatch(ticketResponse, data));
  }

  async function login(username: string, password: string): Promise<TicketResponse> {
    const first = await requestTicket(username, password);
    if (!first.NeedTFA || !parts.secondFactor) return first;
    redaction.hideTemporarily(first.ticket);
    return await requestTicket(username, await parts.secondFactor(first.ticket), first.ticket);
  }

  function outcomeOf(response: HttpResponse): WriteOutcome {
    if (isSuccess(response)) {
      // Parts of responses end up in messages, so they must not contain a secret.
      if (redaction.containsSecret(response.body))
        throw notProxmoxError(response, 'it echoes the credentials of the request');
      return { kind: 'Done', response };
    }
    const error = toError(response);
    const refused = isFromProxmox(response) && isOperatorError(error, ...REJECTION_CODES);
    return { kind: refused ? 'Refused' : 'Unknown', error };
  }

  async function write(request: Omit<Call, 'headers' | 'account'>, signal: AbortSignal | undefined) {
    const combinedSignal = orClosed(signal);
    try {
      const headers = await authentication.headers(combinedSignal);
      const call = { ...request, headers: headers.write, account: openWriteAccount() };
      const response = await failover.write(call, combinedSignal);
      // Record the rejected credentials, so that the next request gets a new ticket. Do not retry this write.
      if (isRejectedLogin(response)) authentication.refused(headers, toError(response));
      return outcomeOf(response);
    } catch (error) {
      return outcomeOfError(error);
    }
  }

  observer?.opened(endpoints);
  return {
    async get(path, query = {}, signal, account) {
      const combinedSignal = orClosed(signal);
      // Responses about one node get the smaller memory limit, except for the system report. The report's
      // tables are padded with spaces, and the memory estimate counts each space as a list entry.
      const isSmall = nodeOfPath(path) !== undefined && !path.endsWith('/report');
      const requestAccount = account ?? openAccount(isSmall ? MAX_RESPONSE_BYTES : MAX_CLUSTER_BYTES);
      try {
        return await withRetries(
          () => getOnce({ path, query, account: requestAccount }, combinedSignal),
          parts,
          combinedSignal,
        );
      } finally {
        if (requestAccount !== account) requestAccount.close();
      }
    },
    post: (path, form, signal, maySend) => write({ method: 'POST', path, form, maySend }, signal),
    put: (path, form, signal, maySend) => write({ method: 'PUT', path, form, maySend }, signal),
    delete: (path, query, signal) => write({ method: 'DELETE', path, query }, signal),
    get user() {
      return authentication.user;
    },
    get activeEndpoint() {
      return failover.endpoints.active;
    },
    async close() {
      if (!closed.signal.aborted) observer?.closed(endpoints);
      closed.abort(new OperatorError('Unreachable', 'The connection to the cluster was closed.'));
      await transport.close();
    },
  };
}

/** Validates the options and returns the normalised endpoints without duplicates. */
function checkOptions(options: ProxmoxClientOptions, names: SettingNames): readonly string[] {
  const endpoints = unique(options.endpoints.map(parseEndpoint));
  if (endpoints.length === 0) throw new OperatorError('InvalidSpec', 'No endpoint is given.');
  const problem = credentialsProblem(options.credentials);
  if (problem !== undefined) throw new OperatorError('CredentialsInvalid', problem);
  const { caCertificates } = options;
  if (caCertificates !== undefined) checkCaCertificates(caCertificates, names.caCertificates);
  if (isUnverified(options)) {
    options.logger.warn({ endpoints }, 'Endpoint certificates are not verified');
  }
  return endpoints;
}

/**
 * Retries a read that failed quickly with a transient error. An error is transient if there was no response,
 * or if the response did not come from Proxmox VE.
 */
async function withRetries<T>(
  read: () => Promise<T>,
  { clock, random = Math.random }: ClientOptions,
  signal: AbortSignal,
): Promise<T> {
  for (let attempt = 0; ; attempt += 1) {
    const start = clock.monotonic();
    try {
      return await read();
    } catch (error) {
      const quick = clock.monotonic() - start < SLOW_FAILURE_MS;
      const transient = isOperatorError(error, 'Unreachable', 'NodeUnreachable', 'UnexpectedAnswer');
      if (!transient || !quick || attempt >= GET_RETRIES) throw error;
    }
    const delayMs = exponentialBackoff(attempt, RETRY_BASE_MS, RETRY_CAP_MS);
    await clock.sleep(withJitter(delayMs, 0.2, random), signal);
  }
}

function outcomeOfError(error: unknown): WriteOutcome {
  if (error instanceof NotSentError) return { kind: 'NotSent', error };
  // The login was refused, so the POST itself was never sent.
  if (isOperatorError(error, 'Unauthorized')) return { kind: 'Refused', error };
  return { kind: 'Unknown', error: error instanceof Error ? error : new Error('The request was aborted.') };
}

function isRejectedLogin(response: HttpResponse): boolean {
  return response.status === 401 && isFromProxmox(response);
}

/**
 * Returns a function that combines a caller's signal with `closed`. All requests of a reconcile share one
 * combined signal, because each holds weak references, which only a full garbage collection frees.
 */
function combineWith(closed: AbortSignal): (signal: AbortSignal | undefined) => AbortSignal {
  const combined = new WeakMap<AbortSignal, AbortSignal>();
  return (signal) =>
    signal ? getOrCreate(combined, signal, () => AbortSignal.any([signal, closed])) : closed;
}

/** The result of a request that is sent at most once. `T` is the data of an accepted request. */
export type WriteResult<T extends object = object> =
  | SentWriteResult<T>
  /** `maySend` returned false, so the request was not sent. */
  | { readonly kind: 'NotSent'; readonly message: string };

export type SentWriteResult<T extends object = object> =
  | ({ readonly kind: 'Accepted' } & T)
  /**
   * Proxmox itself rejected the request (400, 401, 403, 500, 501). In rare cases a task runs despite a 500, because
   * Proxmox releases the task before it writes the task list, which can fail.
   */
  | { readonly kind: 'Refused'; readonly message: string }
  /** No response came from Proxmox, so the request may or may not take effect. */
  | { readonly kind: 'Unknown'; readonly message: string };

export const UNEXPECTED_RESPONSE_TEXT = 'not as Proxmox VE does';

/**
 * Converts a write's HTTP outcome to a `WriteResult`.
 *
 * @param what Describes the request in messages, such as `the reboot of pve1`.
 * @param accept Parses the response data. For unexpected data, returns a phrase such as `without a task`.
 */
export function toWriteResult<T extends object>(
  outcome: WriteOutcome,
  what: string,
  accept: (data: unknown, response: HttpResponse) => T | string,
): WriteResult<T> {
  if (outcome.kind !== 'Done') return { kind: outcome.kind, message: messageOf(outcome.error) };
  const { response } = outcome;
  const accepted = accept(envelopeOf(response)?.data, response);
  if (typeof accepted !== 'string') return { kind: 'Accepted', ...accepted };
  const message = `${response.endpoint} answered ${what} with status ${response.status}, but ${accepted}.`;
  return { kind: 'Unknown', message };
}
