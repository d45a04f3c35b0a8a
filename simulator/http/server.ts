import { createServer as createPlainServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';

import type { KeyPair } from '../access/certificates.ts';
import { answerDirectly, createHandler, type DirectRead, type HandlerOptions } from './handler.ts';
import type { ApiResponse } from './response.ts';

export interface ServerOptions extends HandlerOptions {
  /** Returns the certificate to serve. It is read whenever the port opens. */
  readonly certificate: () => KeyPair;
}

/** The HTTPS server of one node. The same port redirects plain HTTP to HTTPS. */
export interface ApiServer {
  /** Starts listening, unless the server already is, and resolves with the port. */
  listen(port: number, host: string): Promise<number>;
  /** Closes the port and all connections. `listen` opens the port again. */
  close(): Promise<void>;
  /** Answers a GET request without a socket. Returns undefined if the request has to use the port. */
  read(request: DirectRead): Promise<ApiResponse | undefined>;
}

interface RunningServer {
  readonly server: Server;
  readonly sockets: ReadonlySet<Socket>;
  readonly stopped: AbortController;
}

const IDLE_MS = 5_000;
const MAX_HEADER_BYTES = 8 * 1024;
const TLS_HANDSHAKE = 0x16;

export function createApiServer(options: ServerOptions): ApiServer {
  let running: RunningServer | undefined;
  return {
    listen(port, host) {
      running ??= start(options);
      const { server } = running;
      if (server.listening) return Promise.resolve((server.address() as AddressInfo).port);
      return new Promise((resolve, reject) => {
        server.once('error', reject);
        server.listen(port, host, () => resolve((server.address() as AddressInfo).port));
      });
    },
    read: async (request) => running && (await answerDirectly(options, running.stopped.signal, request)),
    async close() {
      if (!running) return;
      const { server, sockets, stopped } = running;
      running = undefined;
      stopped.abort(new Error('the simulator was stopped'));
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

function start(options: ServerOptions): RunningServer {
  const stopped = new AbortController();
  const sockets = new Set<Socket>();
  const handle = createHandler(options, stopped.signal);
  const { key, certificate } = options.certificate();
  const secure = createSecureServer(
    {
      key,
      cert: certificate,
      maxHeaderSize: MAX_HEADER_BYTES,
      // PVE closes idle connections after 5 s without notice (docs/development/proxmox-api.md §1.8).
      keepAliveTimeout: IDLE_MS,
      keepAliveTimeoutBuffer: 0,
    },
    (request, response) => void handle(request, response),
  );
  const plain = createPlainServer((request, response) => {
    const location = `https://${request.headers.host ?? ''}${request.url ?? '/'}`;
    response.writeHead(request.method === 'GET' ? 301 : 308, { Location: location, Connection: 'close' });
    response.end();
  });
  const server = createServer((socket) => {
    options.settle();
    if (!options.context.localNode.online) {
      socket.destroy();
      return;
    }
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    socket.once('data', (first: Buffer) => {
      socket.pause();
      socket.unshift(first);
      if (first[0] === TLS_HANDSHAKE) {
        // Leave the socket paused. The TLS server reads from the socket directly, and picks up the already
        // buffered bytes on the next tick.
        secure.emit('connection', socket);
        return;
      }
      plain.emit('connection', socket);
      socket.resume();
    });
  });
  return { server, sockets, stopped };
}
