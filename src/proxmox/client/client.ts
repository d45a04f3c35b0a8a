import { exponentialBackoff, withJitter } from '../../lib/backoff.ts';
import { isOperatorError, messageOf, OperatorError } from '../../lib/errors.ts';
import {
  type AnswerAccount,
  createAnswerMemory,
  ONE_ANSWER_BYTES,
  type OpenAccount,
  openReceipt,
  WHOLE_CLUSTER_BYTES,
} from '../answers/answer-memory.ts';
import { nodeOfPath, type ProxmoxAnswer, type ProxmoxReader, type Query } from '../answers/reader.ts';
import { faultOf, matches } from '../answers/schema.ts';
import {
  type Authentication,
  createRefusedLogin,
  createTicketAuthentication,
  createTokenAuthentication,
  type Login,
  type LoginHeaders,
  type TicketAnswer,
  ticketAnswer,
} from './authentication.ts';
import { type ConnectionOptions, createExchanger, type Exchanger } from './exchange.ts';
import { type Call, createFailover, type FailoverOptions, NotSentError } from './failover.ts';
import {
  contentOf,
  envelopeOf,
  type HttpAnswer,
  isFromProxmox,
  isSuccess,
  notProxmox,
} from './http-answer.ts';
import { errorOf } from './proxmox-error.ts';
import { createRedaction, type Redaction } from './redaction.ts';
import {
  type Credentials,
  checkCaCertificates,
  complaintAboutLogin,
  PVE_CLUSTER_SETTINGS,
  parseEndpoint,
  type SettingNames,
} from './settings.ts';
import { isUnverified } from './tls-agent.ts';

/** The Proxmox API, over HTTPS or through `pvesh`. */
export interface ProxmoxClient extends ProxmoxReader {
  /**
   * Sends a POST at most once, and tries another endpoint only if no connection was made. A login or a full
   * queue may delay the request, so `maySend` is checked right before sending. Never throws.
   */
  post(path: string, form: Query, signal?: AbortSignal, maySend?: () => boolean): Promise<PostOutcome>;
  /** Sends a PUT, like a POST. */
  put(path: string, form: Query, signal?: AbortSignal, maySend?: () => boolean): Promise<PostOutcome>;
  /** Sends a DELETE, like a POST. */
  delete(path: string, query: Query, signal?: AbortSignal): Promise<PostOutcome>;
  /** `user@realm` or `user@realm!token`, as in UPIDs. */
  readonly user: string;
  /** The endpoint in use. Undefined until one has responded. */
  readonly activeEndpoint: string | undefined;
  close(): Promise<void>;
}

/** Sends one POST, with the caller's signal and `maySend` already bound. */
export type Post = (path: string, form: Query) => Promise<PostOutcome>;

export type PostOutcome =
  | { readonly kind: 'Done'; readonly answer: HttpAnswer }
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
   * Returns the response to a two-factor challenge ticket, such as `totp:123456`. Each response is sent at
   * most once. Without this option, a user with a second factor cannot log in.
   */
  readonly secondFactor?: (challenge: string) => Promise<string>;
}

const GET_RETRIES = 2;
const RETRY_BASE_MS = 500;
const RETRY_CAP_MS = 5_000;
/** A request that took this long to fail, such as one that timed out, is not repeated. */
const SLOW_FAULT_MS = 10_000;
const REFUSALS = ['InvalidRequest', 'Unauthorized', 'Forbidden', 'ServerError', 'NotImplemented'] as const;

/**
 * Creates the HTTPS client. Throws `InvalidSpec`, `CredentialsInvalid` or `CertificateUntrusted` for invalid
 * options. The client's errors and log lines never contain a token secret, a password or a ticket.
 */
export function createProxmoxClient(options: ProxmoxClientOptions): ProxmoxClient {
  const { clock, logger, credentials, settingNames = PVE_CLUSTER_SETTINGS } = options;
  const endpoints = checkOptions(options, settingNames);
  const redaction = createRedaction();
  redaction.hide(credentials.kind === 'Token' ? credentials.secret : credentials.password);
  const refusedLogin = createRefusedLogin(clock, options.random ?? Math.random);
  return createClient({
    ...options,
    endpoints,
    redaction,
    exchanger: createExchanger(options, redaction.clean),
    authenticate: (login) =>
      credentials.kind === 'Token'
        ? createTokenAuthentication(credentials, refusedLogin)
        : createTicketAuthentication({
            ...credentials,
            login,
            redaction,
            refusedLogin,
            clock,
            logger,
            tokenSetting: settingNames.token,
          }),
  });
}

interface ClientParts extends ClientOptions, Pick<ProxmoxClientOptions, 'secondFactor'> {
  readonly exchanger: Exchanger;
  readonly redaction: Redaction;
  readonly authenticate: (login: Login) => Authentication;
}

/** Creates a client on top of any transport. It adds failover, retries, errors and at-most-once writes. */
export function createClient(parts: ClientParts): ProxmoxClient {
  const { endpoints, exchanger, redaction, observer } = parts;
  const { openAccount = (maxBytes) => createAnswerMemory().open('', maxBytes) } = parts;
  const closed = new AbortController();
  const failover = createFailover(parts, exchanger, toError);
  const authentication = parts.authenticate(login);

  function toError(answer: HttpAnswer): OperatorError {
    return errorOf(answer, authentication.user, redaction.clean);
  }

  /** Rejects a response that echoes a secret, because parts of responses end up in messages. */
  function refuseEcho(answer: HttpAnswer): void {
    if (redaction.isIn(answer.body)) throw notProxmox(answer, 'it repeats the credentials it was sent');
  }

  /** Sends a GET. If PVE no longer accepts the ticket, logs in again and retries once. */
  async function getOnce(
    call: { readonly path: string; readonly query: Query; readonly account: AnswerAccount },
    signal: AbortSignal,
  ): Promise<ProxmoxAnswer> {
    const askWith = ({ read }: LoginHeaders) =>
      failover.read({ method: 'GET', ...call, headers: read }, signal);
    const headers = await authentication.headers(signal);
    let answer = await askWith(headers);
    if (isRefusedLogin(answer) && authentication.refused(headers, toError(answer))) {
      answer = await askWith(await authentication.headers(signal));
    }
    if (!isSuccess(answer)) throw toError(answer);
    authentication.accepted();
    refuseEcho(answer);
    return contentOf(answer);
  }

  /** Logs in. A login changes nothing, so unlike other POSTs it may be sent to several endpoints. */
  async function requestTicket(
    username: string,
    password: string,
    challenge?: string,
  ): Promise<TicketAnswer> {
    const form = { username, password, ...(challenge !== undefined && { 'tfa-challenge': challenge }) };
    const call = {
      method: 'POST',
      path: '/access/ticket',
      form,
      headers: {},
      account: openReceipt(),
    } as const;
    // A second factor never fails over, because Proxmox locks a user's TOTP after eight rejected codes.
    const answer = await (challenge === undefined ? failover.read : failover.write)(call, closed.signal);
    if (!isSuccess(answer)) throw errorOf(answer, username, redaction.clean);
    const { data } = contentOf(answer);
    if (matches(ticketAnswer, data)) return data;
    throw notProxmox(answer, faultOf(ticketAnswer, data));
  }

  async function login(username: string, password: string): Promise<TicketAnswer> {
    const first = await requestTicket(username, password);
    if (!first.NeedTFA || !parts.secondFactor) return first;
    redaction.hideForNow(first.ticket);
    return await requestTicket(username, await parts.secondFactor(first.ticket), first.ticket);
  }

  function outcomeOf(answer: HttpAnswer): PostOutcome {
    if (isSuccess(answer)) {
      refuseEcho(answer);
      return { kind: 'Done', answer };
    }
    const error = toError(answer);
    const refused = isFromProxmox(answer) && isOperatorError(error, ...REFUSALS);
    return { kind: refused ? 'Refused' : 'Unknown', error };
  }

  async function write(request: Omit<Call, 'headers' | 'account'>, signal: AbortSignal | undefined) {
    const either = anySignal(signal, closed.signal);
    try {
      const headers = await authentication.headers(either);
      const call = { ...request, headers: headers.write, account: openReceipt() };
      const answer = await failover.write(call, either);
      // The request is not repeated, but the next one needs a new ticket.
      if (isRefusedLogin(answer)) authentication.refused(headers, toError(answer));
      return outcomeOf(answer);
    } catch (error) {
      return outcomeOfError(error);
    }
  }

  observer?.opened(endpoints);
  return {
    async get(path, query = {}, signal, account) {
      const either = anySignal(signal, closed.signal);
      const isOfNode = nodeOfPath(path) !== undefined;
      const own = account ?? openAccount(isOfNode ? ONE_ANSWER_BYTES : WHOLE_CLUSTER_BYTES);
      try {
        return await withRetries(() => getOnce({ path, query, account: own }, either), parts, either);
      } finally {
        if (own !== account) own.close();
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
      await exchanger.close();
    },
  };
}

/** Validates the options and returns the normalised endpoints without duplicates. */
function checkOptions(options: ProxmoxClientOptions, names: SettingNames): readonly string[] {
  const endpoints = [...new Set(options.endpoints.map(parseEndpoint))];
  if (endpoints.length === 0) throw new OperatorError('InvalidSpec', 'No endpoint is given.');
  const complaint = complaintAboutLogin(options.credentials);
  if (complaint !== undefined) throw new OperatorError('CredentialsInvalid', complaint);
  const { caCertificates } = options;
  if (caCertificates !== undefined) checkCaCertificates(caCertificates, names.caCertificates);
  if (isUnverified(options)) {
    options.logger.warn({ endpoints }, 'Endpoint certificates are not verified');
  }
  return endpoints;
}

/** Retries a read that failed quickly with a transient error: no response, or one not from Proxmox VE. */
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
      const quick = clock.monotonic() - start < SLOW_FAULT_MS;
      const transient = isOperatorError(error, 'Unreachable', 'NodeUnreachable', 'UnexpectedAnswer');
      if (!transient || !quick || attempt >= GET_RETRIES) throw error;
    }
    const pause = exponentialBackoff(attempt, RETRY_BASE_MS, RETRY_CAP_MS);
    await clock.sleep(withJitter(pause, 0.2, random), signal);
  }
}

function outcomeOfError(error: unknown): PostOutcome {
  if (error instanceof NotSentError) return { kind: 'NotSent', error };
  // The login was refused, so the POST itself was never sent.
  if (isOperatorError(error, 'Unauthorized')) return { kind: 'Refused', error };
  return { kind: 'Unknown', error: error instanceof Error ? error : new Error('The request was aborted.') };
}

function isRefusedLogin(answer: HttpAnswer): boolean {
  return answer.status === 401 && isFromProxmox(answer);
}

function anySignal(one: AbortSignal | undefined, other: AbortSignal): AbortSignal {
  return one ? AbortSignal.any([one, other]) : other;
}

/** The result of a request that is sent at most once. `T` is the data of an accepted request. */
export type RequestAnswer<T extends object = object> =
  | SentAnswer<T>
  /** `maySend` returned false, so the request was not sent. */
  | { readonly kind: 'NotSent'; readonly message: string };

export type SentAnswer<T extends object = object> =
  | ({ readonly kind: 'Accepted' } & T)
  /** Proxmox itself rejected the request (400, 401, 403, 500, 501), so it has no effect. */
  | { readonly kind: 'Refused'; readonly message: string }
  /** No response came from Proxmox, so the request may or may not take effect. */
  | { readonly kind: 'Unknown'; readonly message: string };

export const NOT_AS_PROXMOX = 'not as Proxmox VE does';

/**
 * Converts the outcome of a write to its result.
 *
 * @param what Names the request: `the reboot of pve1`.
 * @param accept Parses the response data. For unexpected data, returns a phrase such as `without a task`.
 */
export function answerTo<T extends object>(
  outcome: PostOutcome,
  what: string,
  accept: (data: unknown, answer: HttpAnswer) => T | string,
): RequestAnswer<T> {
  if (outcome.kind !== 'Done') return { kind: outcome.kind, message: messageOf(outcome.error) };
  const { answer } = outcome;
  const accepted = accept(envelopeOf(answer)?.data, answer);
  if (typeof accepted !== 'string') return { kind: 'Accepted', ...accepted };
  const message = `${answer.endpoint} answered ${what} with status ${answer.status}, but ${accepted}.`;
  return { kind: 'Unknown', message };
}
