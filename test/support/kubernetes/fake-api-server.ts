import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { ApiError } from '../../../src/kubernetes/client/api-error.ts';
import type { NewKubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { apiError } from './fake-api-client.ts';

const PATH = /^\/apis\/[^/]+\/[^/]+(?:\/namespaces\/([^/]+))?\/([a-z]+)(?:\/([^/]+))?$/;

/**
 * Serves an API client on loopback, so that `kubectl cslb` shares an API server in memory with an operator. It allows
 * everything, and has no watches. Other kinds have no objects.
 */
export async function serveApiClient(client: ApiClient, kinds: readonly ResourceKind[]) {
  async function answer(request: IncomingMessage): Promise<object | undefined> {
    const { pathname } = new URL(request.url ?? '/', 'http://127.0.0.1');
    const [, namespace = '', plural, name] = PATH.exec(pathname) ?? [];
    if (plural === 'selfsubjectaccessreviews') return { status: { allowed: true } };
    const kind = kinds.find((each) => each.plural === plural);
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

  const server = createServer((request, response) => {
    const send = (code: number, body: object) =>
      response.writeHead(code, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
    const fail = (error: unknown) => {
      const code = (error instanceof ApiError ? error.status : undefined) ?? 422;
      send(code, { kind: 'Status', apiVersion: 'v1', status: 'Failure', message: String(error), code });
    };
    answer(request).then((body) => (body ? send(200, body) : fail(apiError(404))), fail);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    async close() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}
