import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { Socket } from 'node:net';
import { type CertificateOptions, createAuthority } from './certificate-authority.ts';

export interface LoopbackServer {
  readonly url: string;
  /** PEM of the CA that signed its certificate. */
  readonly caCertificate: string;
  /** PEM of its own certificate and its key. */
  readonly certificate: string;
  readonly key: string;
  /** SHA-256 of its own certificate. */
  readonly fingerprint: string;
  /** `GET /api2/json/version`, in the order of arrival. */
  readonly requests: readonly string[];
  /** TCP connections accepted so far. */
  readonly connections: readonly Socket[];
  /** Returns the peak number of concurrent requests. */
  busiest(): number;
  close(): Promise<void>;
}

export interface LoopbackOptions extends CertificateOptions {
  readonly handler: (request: IncomingMessage, response: ServerResponse) => void;
  readonly maxTlsVersion?: 'TLSv1.2' | 'TLSv1.3';
}

/**
 * An HTTPS server on 127.0.0.1 with a CA of its own, for what nock cannot show: TLS, connections, timeouts.
 */
export async function startLoopbackServer(options: LoopbackOptions): Promise<LoopbackServer> {
  const authority = await createAuthority();
  const { certificate, key } = await authority.issue(options);
  const requests: string[] = [];
  const connections: Socket[] = [];
  let open = 0;
  let busiest = 0;
  const tls = { cert: certificate, key, maxVersion: options.maxTlsVersion ?? 'TLSv1.3' } as const;
  const server = createServer({ ...tls, keepAliveTimeout: 600_000 }, (request, response) => {
    requests.push(`${request.method} ${request.url}`);
    open += 1;
    busiest = Math.max(busiest, open);
    response.once('close', () => {
      open -= 1;
    });
    options.handler(request, response);
  });
  server.on('connection', (socket: Socket) => connections.push(socket));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  return {
    url: `https://127.0.0.1:${address.port}`,
    caCertificate: authority.certificate,
    certificate,
    key,
    fingerprint: new X509Certificate(certificate).fingerprint256,
    requests,
    connections,
    busiest: () => busiest,
    async close() {
      for (const socket of connections) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
