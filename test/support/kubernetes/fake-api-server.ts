import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { ApiError } from '../../../src/kubernetes/client/api-error.ts';
import type { NewKubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES, PVE_CLUSTERS } from '../../../src/resources/kinds.ts';
import { apiError } from './fake-api-client.ts';

export type Answer = readonly [status: number, body: object];

const KINDS = [PVE_CLUSTERS, BALANCE_POLICIES, NODE_MAINTENANCES];
const PATH = /^\/apis\/[^/]+\/[^/]+(?:\/namespaces\/([^/]+))?\/([a-z]+)(?:\/([^/]+))?$/;

/**
 * Serves an API client on loopback, so that `kubectl cslb` shares an API server in memory with an operator. It allows
 * everything, and has no watches. Other kinds have no objects.
 */
export function serveApiClient(client: ApiClient) {
  async function answer(request: IncomingMessage): Promise<object | undefined> {
    const { pathname } = new URL(request.url ?? '/', 'http://127.0.0.1');
    const [, namespace = '', plural, name] = PATH.exec(pathname) ?? [];
    if (plural === 'selfsubjectaccessreviews') return { status: { allowed: true } };
    const kind = KINDS.find((each) => each.plural === plural);
    if (!kind) return name === undefined ? { metadata: { resourceVersion: '1' }, items: [] } : undefined;
    if (request.method === 'POST')
      return client.create(kind, (await json(request)) as NewKubernetesObject, NEVER_ABORTED);
    if (name === undefined) {
      const { items, resourceVersion } = await client.list(
        kind,
        namespace ? { namespace } : {},
        NEVER_ABORTED,
      );
      return { metadata: { resourceVersion }, items };
    }
    if (request.method === 'PATCH')
      return client.patch(kind, { namespace, name }, Object(await json(request)), NEVER_ABORTED);
    if (request.method !== 'DELETE') return client.get(kind, namespace, name, NEVER_ABORTED);
    await client.delete(kind, { namespace, name }, NEVER_ABORTED);
    return {};
  }

  return serveOnLoopback(async (request) => {
    try {
      const body = await answer(request);
      return body ? [200, body] : failure(404, String(apiError(404)));
    } catch (error) {
      return failure((error instanceof ApiError ? error.status : undefined) ?? 422, String(error));
    }
  });
}

/** Starts an HTTP server, and writes a kubeconfig for it. `answer` returns undefined if it responds by itself. */
export async function serveOnLoopback(
  answer: (request: IncomingMessage, response: ServerResponse) => Promise<Answer | undefined>,
) {
  const server = createServer((request, response) => {
    void answer(request, response).then((result) => {
      if (!result) return;
      const [status, body] = result;
      const later = status === 429 ? { 'Retry-After': '0' } : {};
      response.writeHead(status, { 'Content-Type': 'application/json', ...later }).end(JSON.stringify(body));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'cslb-api-'));
  const kubeconfig = join(folder, 'config');
  writeFileSync(kubeconfig, JSON.stringify(kubeconfigFor((server.address() as AddressInfo).port)));
  return {
    kubeconfig,
    async close() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
      rmSync(folder, { recursive: true });
    },
  };
}

/** Returns a kubeconfig for a plain HTTP server on loopback, with the namespace `proxmox`. */
function kubeconfigFor(port: number): object {
  const cluster = { server: `http://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true };
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'lab',
    clusters: [{ name: 'lab', cluster }],
    users: [{ name: 'admin', user: { token: 'secret' } }],
    contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'admin', namespace: 'proxmox' } }],
  };
}

export function failure(code: number, message: string): Answer {
  return [code, { kind: 'Status', apiVersion: 'v1', status: 'Failure', message, code }];
}
