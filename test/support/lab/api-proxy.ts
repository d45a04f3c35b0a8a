import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Agent, createServer, request as httpsRequest } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { createIdentity, type KeyPair } from '../../../simulator/access/certificates.ts';
import { WAIT_TIMEOUT_MS } from '../processes/wait-for.ts';

/** An HTTPS proxy in front of kube-apiserver or the simulator that can hold individual requests. */
export interface ApiProxy {
  readonly url: string;
  /** PEM of the CA that signed its certificate. */
  readonly caCertificate: string;
  /**
   * Holds the next matching request and returns it. Call this before the request is made. Rejects if none
   * arrives within two minutes.
   */
  hold(what: string, matches: (request: ProxiedRequest) => boolean): Promise<HeldRequest>;
  /** Whether a request is waiting for the upstream server to respond. A held request is not. */
  isWaiting(): boolean;
  close(): Promise<void>;
}

export interface ProxiedRequest {
  readonly method: string;
  /** The path, including the query. */
  readonly path: string;
  readonly body: string;
}

export interface HeldRequest extends ProxiedRequest {
  /**
   * Forwards the request and returns the status, but withholds the response. This works even if the client
   * has disconnected.
   */
  forward(): Promise<number>;
  /** Delivers the response to the client, after forwarding the request if necessary. */
  release(): Promise<void>;
  /** Closes the client's connection, and drops the request if it was not forwarded. */
  cut(): void;
}

export interface Upstream {
  readonly url: string;
  /** PEM of the CA that signed its certificate. */
  readonly caCertificate: string;
  /** Whether idle connections stay open for minutes, as with kube-apiserver, so that writes can reuse them too. */
  readonly keepsConnections?: boolean;
}

interface Hold {
  readonly matches: (request: ProxiedRequest) => boolean;
  readonly deliver: (held: HeldRequest) => void;
}

interface WithheldAnswer {
  readonly message: IncomingMessage;
  readonly body: Buffer;
}

/** A simulated cluster closes idle connections after 5 s. */
const IDLE_MS = 4_000;

/** @param context Returns extra text for the error if an expected request does not arrive. */
export async function startApiProxy(upstream: Upstream, context = () => ''): Promise<ApiProxy> {
  const identity = await createIdentity('proxy', [{ name: 'proxy', addresses: ['127.0.0.1'] }], Date.now());
  const secureContext = createSecureContext({ ca: upstream.caCertificate });
  const kept = new Agent({ keepAlive: true, timeout: IDLE_MS, secureContext });
  const single = new Agent({ keepAlive: false, secureContext });
  const timers = new Set<NodeJS.Timeout>();
  const holds: Hold[] = [];
  const waiting = new Set<IncomingMessage>();

  async function handle(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await buffer(incoming);
    const request = { method: incoming.method ?? '', path: incoming.url ?? '', body: body.toString('utf8') };
    const index = holds.findIndex(({ matches }) => matches(request));
    const [hold] = index < 0 ? [] : holds.splice(index, 1);
    if (hold) hold.deliver(heldRequest(request, body, incoming, response));
    else await passOn(body, incoming, response);
  }

  async function send(
    body: Buffer,
    incoming: IncomingMessage,
    signal?: AbortSignal,
  ): Promise<IncomingMessage> {
    const outgoing = httpsRequest(`${upstream.url}${incoming.url}`, {
      method: incoming.method ?? 'GET',
      headers: { ...incoming.headers, host: new URL(upstream.url).host },
      // Like the operator, use a new connection for writes, because the server may be closing an idle one.
      agent: incoming.method === 'GET' || upstream.keepsConnections ? kept : single,
      ...(signal ? { signal } : {}),
    });
    outgoing.end(body);
    const [answer]: IncomingMessage[] = await once(outgoing, 'response');
    if (!answer) throw new Error('a response event without a response');
    return answer;
  }

  /** Streams, so that watches work. */
  async function passOn(body: Buffer, incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    waiting.add(incoming);
    const answer = await send(body, incoming, gone.signal).finally(() => waiting.delete(incoming));
    answer.once('error', () => response.destroy());
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    response.flushHeaders();
    answer.pipe(response);
  }

  function heldRequest(
    request: ProxiedRequest,
    body: Buffer,
    incoming: IncomingMessage,
    response: ServerResponse,
  ): HeldRequest {
    let answer: Promise<WithheldAnswer> | undefined;
    const ask = () => {
      answer ??= send(body, incoming).then(async (message) => ({ message, body: await buffer(message) }));
      return answer;
    };
    return {
      ...request,
      forward: async () => (await ask()).message.statusCode ?? 0,
      async release() {
        const { message, body: content } = await ask();
        response.writeHead(message.statusCode ?? 502, message.headers);
        response.end(content);
      },
      cut: () => {
        incoming.socket.destroy();
      },
    };
  }

  const { url, close } = await listen(certificateOf(identity.nodes.proxy), (incoming, response) => {
    // The client sees any upstream error as a closed connection.
    handle(incoming, response).catch(() => response.destroy());
  });

  return {
    url,
    caCertificate: identity.authority.certificate,
    hold(what, matches) {
      return new Promise((resolve, reject) => {
        const timer = setTimeout(
          () => reject(new Error(`Not within ${WAIT_TIMEOUT_MS / 1000} s: ${what}.\n${context()}`)),
          WAIT_TIMEOUT_MS,
        );
        timers.add(timer);
        const deliver = (held: HeldRequest) => {
          clearTimeout(timer);
          resolve(held);
        };
        holds.push({ matches, deliver });
      });
    },
    isWaiting: () => waiting.size > 0,
    async close() {
      for (const timer of timers) clearTimeout(timer);
      await close();
      kept.destroy();
      single.destroy();
    },
  };
}

async function listen(
  { certificate, key }: KeyPair,
  handler: (incoming: IncomingMessage, response: ServerResponse) => void,
): Promise<{ readonly url: string; close(): Promise<void> }> {
  const server = createServer({ cert: certificate, key, keepAliveTimeout: 600_000 }, handler);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the proxy has no port');
  return {
    url: `https://127.0.0.1:${address.port}`,
    async close() {
      const closed = once(server, 'close');
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

function certificateOf(pair: KeyPair | undefined): KeyPair {
  if (!pair) throw new Error('the proxy has no certificate');
  return pair;
}
