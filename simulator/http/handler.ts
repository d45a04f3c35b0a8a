import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock } from '../../src/lib/clock.ts';
import { messageOf } from '../../src/lib/errors.ts';
import type { Logger } from '../../src/lib/logger.ts';
import { ApiError } from '../endpoints/common/api-error.ts';
import { clockOf } from '../world/node.ts';
import { ANONYMOUS, authenticate } from './authentication.ts';
import { type DispatchContext, dispatch } from './dispatch.ts';
import type { FaultEffect, Faults } from './faults.ts';
import { malform, sendEndless } from './malformed.ts';
import { checkHead, type HttpRequest, readParameters, splitTarget } from './request.ts';
import type { RequestLog, RequestRecord } from './request-log.ts';
import { type ApiResponse, type Format, failure, send, success } from './response.ts';

export interface HandlerOptions {
  readonly context: DispatchContext;
  readonly clock: Clock;
  readonly faults: Faults;
  readonly requests: RequestLog;
  readonly logger: Logger;
  /** Advances the simulation to the current time. */
  readonly settle: () => void;
  /** How long a 401 is delayed, in simulated time. */
  readonly unauthorizedDelayMs: number;
}

interface Handler extends HandlerOptions {
  /** Aborted when the server closes. */
  readonly stopped: AbortSignal;
}

/** What the client gets: a response, a dropped connection, no response, or a body that never ends. */
type Reply = ApiResponse | 'cut' | 'silence' | 'endless';

const REQUESTS_PER_CONNECTION = 100;

/** Creates the request handler of one node. Injected faults may corrupt or suppress a response. */
export function createHandler(options: HandlerOptions, stopped: AbortSignal) {
  const handler: Handler = { ...options, stopped };
  const { context, clock, logger, requests, settle } = options;
  const served = new WeakMap<Socket, number>();

  return async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { socket, method = '', url = '' } = request;
    const count = (served.get(socket) ?? 0) + 1;
    served.set(socket, count);
    settle();
    const record = requests.add(clock.now(), context.localNode.name, method, url);
    try {
      const reply = await replyTo(handler, request, record);
      if (reply === 'cut') socket.destroy();
      else if (reply === 'endless') sendEndless(response, stopped);
      else if (reply !== 'silence') {
        record.status = reply.status;
        settle();
        const close = reply.status >= 400 || count >= REQUESTS_PER_CONNECTION || asksToClose(request);
        send(request, response, reply, { now: clockOf(context.localNode, clock.now()), close });
      }
    } catch (error) {
      if (!stopped.aborted) logger.error({ error: messageOf(error), path: record.path }, 'Request failed');
      socket.destroy();
    }
  };
}

/** A GET request from a client in the simulator's own process. */
export interface DirectRead {
  /** The path below `/api2/json`. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The headers, with their names in lower case. */
  readonly headers: IncomingMessage['headers'];
}

/**
 * Answers a GET request without a socket. Returns undefined if only a socket can show what happens to the request,
 * because its node is off or a fault is aimed at its connection.
 */
export async function answerDirectly(
  options: HandlerOptions,
  stopped: AbortSignal,
  { path, query, headers }: DirectRead,
): Promise<ApiResponse | undefined> {
  const { context, clock, faults, requests, settle } = options;
  settle();
  if (!context.localNode.online || faults.peek('GET', path).some(({ kind }) => kind !== 'answer'))
    return undefined;
  const url = `/api2/json${path}?${query}`;
  const record = requests.add(clock.now(), context.localNode.name, 'GET', url);
  const request = { method: 'GET', url, headers, [Symbol.asyncIterator]: noBody };
  const reply = await replyTo({ ...options, stopped }, request, record).catch((error: unknown) => {
    if (!stopped.aborted) throw error;
  });
  if (typeof reply !== 'object') return undefined;
  record.status = reply.status;
  settle();
  return reply;
}

async function* noBody(): AsyncGenerator<Uint8Array> {}

async function replyTo(handler: Handler, request: HttpRequest, record: RequestRecord): Promise<Reply> {
  const { context, clock, faults, stopped } = handler;
  // An offline node does not respond.
  if (!context.localNode.online) return 'cut';
  const effect = faults.take(record.method, record.path);
  if (effect?.kind === 'loseRequest') return 'cut';
  if (effect?.kind === 'answer') {
    const { status, reason, contentType, body } = effect;
    return { status, reason, contentType, body };
  }
  if (effect?.kind === 'slow') await clock.sleep(effect.delayMs, stopped);
  const response = await executeRequest(handler, request, record);
  return effect ? applyFault(response, effect) : response;
}

/** Applies a fault to the response of an executed request. */
function applyFault(
  response: ApiResponse,
  effect: Exclude<FaultEffect, { kind: 'loseRequest' | 'answer' }>,
): Reply {
  switch (effect.kind) {
    case 'slow':
      return response;
    case 'loseAnswer':
      return 'cut';
    case 'hang':
      return 'silence';
    case 'endless':
      return 'endless';
    default:
      return response.status === 200 ? malform(response, effect.kind) : response;
  }
}

async function executeRequest(
  handler: Handler,
  request: HttpRequest,
  record: RequestRecord,
): Promise<ApiResponse> {
  const { context, clock, settle, stopped, unauthorizedDelayMs } = handler;
  let format: Format = 'json';
  try {
    checkHead(request);
    const target = splitTarget(request);
    format = target.format;
    const { path, query } = target;
    const { profile } = context.localNode;
    const caller = authenticate(context, { request, path, profile, now: clock.now() });
    if (caller !== ANONYMOUS) record.user = caller.id;
    const parameters = await readParameters(request, query);
    settle();
    const { result, delayMs } = dispatch(context, {
      method: request.method ?? '',
      path,
      parameters,
      caller,
    });
    if (delayMs > 0) await clock.sleep(delayMs, stopped);
    return success(result, format);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const delayMs = error.status === 401 ? unauthorizedDelayMs : error.delayMs;
    if (delayMs > 0) await clock.sleep(delayMs, stopped);
    return failure(error, format);
  }
}

function asksToClose(request: IncomingMessage): boolean {
  return /\bclose\b/i.test(request.headers.connection ?? '') || request.httpVersion === '1.0';
}
