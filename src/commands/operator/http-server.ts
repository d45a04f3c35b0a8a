import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, isIP } from 'node:net';
import { messageOf, usageError } from '../../lib/errors.ts';

export interface ListenAddress {
  /** The address to bind. Undefined means all addresses. */
  readonly host: string | undefined;
  /** The port to bind. 0 picks a free port. */
  readonly port: number;
}

export interface HttpReply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

/** The request handlers by path, without the query string. */
export type HttpRoutes = Readonly<Record<string, () => HttpReply | Promise<HttpReply>>>;

export type HttpServer = Awaited<ReturnType<typeof listen>>;

const TEXT = 'text/plain; charset=utf-8';
/** The timeout for receiving a request. It is short because probes and scrapes send very little. */
const REQUEST_TIMEOUT_MS = 5_000;

/** Parses `127.0.0.1:8081`, `[::1]:8081` or `:8081`. Returns undefined for an invalid address. */
export function parseAddress(text: string): ListenAddress | undefined {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain ?? '';
  const port = Number(digits);
  const isValid = port <= 65_535 && (host === '' || host === 'localhost' || isIP(host) !== 0);
  return isValid ? { host: host || undefined, port } : undefined;
}

/**
 * Serves endpoints for probes and scrapers. There is no authentication, so responses must not contain
 * secrets.
 * @param flag The flag that sets the address, for error messages.
 * @throws OperatorError Usage if the address cannot be bound
 */
export async function serve(flag: string, address: ListenAddress, routes: HttpRoutes): Promise<HttpServer> {
  const server = createServer(
    { requestTimeout: REQUEST_TIMEOUT_MS, headersTimeout: REQUEST_TIMEOUT_MS },
    (request, response) => {
      handleRequest(request, routes).then(
        (page) => send(request, response, page),
        (error: unknown) => send(request, response, text(500, messageOf(error))),
      );
    },
  );
  return await listen(server, address).catch((error: unknown) => {
    const where = `${address.host ?? ''}:${address.port}`;
    const message = `Cannot serve on ${where}: ${messageOf(error)}. Choose another ${flag}, or 0 for none.`;
    throw usageError(message, error);
  });
}

export async function listen(server: Server, { host, port }: ListenAddress) {
  server.listen(port, host);
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    /** Stops the server and closes all connections immediately. */
    async close(): Promise<void> {
      const closed = once(server.close(), 'close');
      server.closeAllConnections();
      await closed;
    },
  };
}

export function text(status: number, body: string): HttpReply {
  return { status, contentType: TEXT, body: `${body}\n` };
}

async function handleRequest(request: IncomingMessage, routes: HttpRoutes): Promise<HttpReply> {
  if (request.method !== 'GET' && request.method !== 'HEAD') return text(405, 'GET and HEAD only');
  const [path = ''] = (request.url ?? '').split('?');
  const page = Object.hasOwn(routes, path) ? routes[path] : undefined;
  return page ? await page() : text(404, `There is ${Object.keys(routes).join(', ')}`);
}

function send(request: IncomingMessage, response: ServerResponse, page: HttpReply): void {
  response.writeHead(page.status, {
    'content-type': page.contentType,
    'content-length': Buffer.byteLength(page.body),
    'cache-control': 'no-store',
  });
  response.end(request.method === 'HEAD' ? undefined : page.body);
}
