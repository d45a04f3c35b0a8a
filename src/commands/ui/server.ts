import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { messageOf, OperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { HEARTBEAT_MS, OBJECT_ACTIONS, SECRET_HEADER, type UiAction } from '../../presentation/ui-data.ts';
import { listen } from '../operator/http-server.ts';
import type { UiAssets } from './assets.ts';
import { LIVE_CSP, LIVE_DOCUMENT } from './document.ts';
import type { UiFeed } from './feed.ts';

export interface UiServer {
  /**
   * The URL to open. Its fragment holds the secret that authenticates the user, because browsers do not
   * include fragments in requests.
   */
  readonly address: string;
  /** Resolves on the first authenticated request. */
  readonly opened: Promise<void>;
  close(): Promise<void>;
}

const HOST = '127.0.0.1';
/** Matches a loopback `Host` header with any port, because port forwarding may change the number. */
const LOOPBACK_HOST = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/;
/**
 * The maximum number of open `/updates` streams. Further browser tabs poll instead. A browser opens at most
 * six connections per server across all tabs, and some must stay free for `/actions` requests.
 */
const MAX_STREAMS = 2;
const HEADERS = {
  'content-security-policy': LIVE_CSP,
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cross-origin-opener-policy': 'same-origin',
};
/** The maximum request body size. An action is one small object. */
const MAX_ACTION_BYTES = 4_096;

/**
 * Serves the web UI on loopback. The `Origin` check rejects other websites, and the `Host` check rejects DNS
 * rebinding. Data and actions also require the secret, which keeps out other local users.
 *
 * @param port 0 picks a free port.
 * @throws OperatorError `Usage` if the port cannot be used
 */
export async function startUiServer(assets: UiAssets, feed: UiFeed, port: number): Promise<UiServer> {
  const secret = randomBytes(32).toString('base64url');
  const opened = Promise.withResolvers<void>();
  let streams = 0;
  const files = new Map([
    ['/', { type: 'text/html', body: LIVE_DOCUMENT }],
    ['/page.js', { type: 'text/javascript', body: assets.script }],
    ['/page.css', { type: 'text/css', body: assets.style }],
  ]);

  async function handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { host, origin } = request.headers;
    if (host === undefined || !LOOPBACK_HOST.test(host)) {
      return sendForbidden(response, 'Open the web UI through 127.0.0.1 or localhost.');
    }
    if (origin !== undefined && origin !== `http://${host}`) {
      return sendForbidden(response, 'Cross-origin requests are not allowed.');
    }
    const url = new URL(request.url ?? '/', `http://${host}`);
    const file = files.get(url.pathname);
    if (file && request.method === 'GET') return send(response, 200, file.type, file.body);
    if (!isSecret(request.headers[SECRET_HEADER], secret)) {
      return sendForbidden(response, 'Open the full address that the command printed in your terminal.');
    }
    opened.resolve();
    if (request.method === 'GET' && url.pathname === '/updates') return streamUpdates(response);
    if (request.method === 'GET' && url.pathname === '/guests') {
      return sendJson(response, await feed.guests(url.searchParams.get('cluster') ?? ''));
    }
    if (request.method === 'POST' && url.pathname === '/actions' && feed.act) {
      const action = await readAction(request);
      if (action) return sendJson(response, await feed.act(action));
      return send(response, 400, 'text/plain', 'There is no such action.');
    }
    return send(response, 404, 'text/plain', 'There is nothing here.');
  }

  function streamUpdates(response: ServerResponse): void {
    response.writeHead(200, { ...HEADERS, 'content-type': 'application/x-ndjson; charset=utf-8' });
    const write = (update: unknown) => void response.write(`${JSON.stringify(update)}\n`);
    write(feed.state());
    if (streams >= MAX_STREAMS) {
      response.end();
      return;
    }
    streams += 1;
    const unsubscribe = feed.follow(write);
    const heartbeat = setInterval(() => response.write('\n'), HEARTBEAT_MS);
    response.on('close', () => {
      streams -= 1;
      clearInterval(heartbeat);
      unsubscribe();
    });
  }

  const server = createServer((request, response) => {
    handleRequest(request, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else send(response, 500, 'text/plain', messageOf(error));
    });
  });
  const { port: bound, close } = await listen(server, { host: HOST, port }).catch((error: unknown) => {
    const isTaken = fieldsOf(error).code === 'EADDRINUSE';
    const why = isTaken ? 'another program uses it' : messageOf(error);
    const message = `port ${port} cannot be used, ${why}: choose another --port, or leave it out for a free one.`;
    throw new OperatorError('Usage', message, { cause: error });
  });

  return { address: `http://${HOST}:${bound}/#secret=${secret}`, opened: opened.promise, close };
}

/** Compares in constant time. Hashing first gives both values the same length. */
function isSecret(given: string | readonly string[] | undefined, secret: string): boolean {
  const digest = (value: string) => createHash('sha256').update(value).digest();
  return typeof given === 'string' && timingSafeEqual(digest(given), digest(secret));
}

async function readAction(request: IncomingMessage): Promise<UiAction | undefined> {
  if (Number(request.headers['content-length'] ?? Number.POSITIVE_INFINITY) > MAX_ACTION_BYTES)
    return undefined;
  const { kind, namespace, name, plan } = fieldsOf(await json(request).catch(() => undefined));
  if (kind === 'StopEverything') return { kind };
  if (typeof namespace !== 'string' || typeof name !== 'string') return undefined;
  if (kind === 'Approve') return typeof plan === 'string' ? { kind, namespace, name, plan } : undefined;
  const known = OBJECT_ACTIONS.find((each) => each === kind);
  return known && { kind: known, namespace, name };
}

function sendForbidden(response: ServerResponse, why: string): void {
  send(response, 403, 'text/plain', why);
}

function sendJson(response: ServerResponse, value: unknown): void {
  send(response, 200, 'application/json', JSON.stringify(value));
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  response.writeHead(status, { ...HEADERS, 'content-type': `${type}; charset=utf-8` }).end(body);
}
