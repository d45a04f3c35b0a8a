import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { fieldsOf } from '../../../src/lib/fields.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../control-plane/shared-control-plane.ts';
import { installCrds } from '../crds/install-crds.ts';
import { connectAsAdmin } from '../crds/widget-crd.ts';
import { withAdmission } from '../kubernetes/admission.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { serveApiClient } from '../kubernetes/fake-api-server.ts';

/** A namespace on an API server that serves our kinds. */
export interface ApiPlace {
  /** Absent if the API server is in memory. */
  readonly controlPlane?: ControlPlane;
  readonly client: ApiClient;
  readonly namespace: string;
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfig: string;
  close(): Promise<void>;
}

/** Opens a new namespace on the shared kube-apiserver. */
export async function onRealServer(prefix: string): Promise<ApiPlace> {
  const controlPlane = await sharedControlPlane();
  await installCrds(controlPlane);
  const { client, kubeConfig } = connectAsAdmin(controlPlane);
  const namespace = await createTestNamespace(prefix);
  return {
    controlPlane,
    client,
    namespace,
    kubeconfig: controlPlane.adminKubeconfig,
    close: () => kubeConfig.close(),
  };
}

/** Opens an API server in memory. It serves `kubectl cslb`, but not kubectl, and knows no field managers. */
export async function inMemory(namespace: string, fake = createFakeApiClient()): Promise<ApiPlace> {
  const api = withAdmission(fake);
  return { ...(await serveApiClient(api)), client: decoding(api), namespace };
}

/** Converts the objects that an API server returns, as the real client does. */
function decoding(api: ApiClient): ApiClient {
  const decoded = <T>(kind: ResourceKind, object: object) => (kind.read?.(fieldsOf(object)) ?? object) as T;
  return {
    ...api,
    async get(kind, ...rest) {
      const object = await api.get(kind, ...rest);
      return object && decoded<never>(kind, object);
    },
    async list(kind, ...rest) {
      const page = await api.list(kind, ...rest);
      return { ...page, items: page.items.map((item) => decoded<never>(kind, item)) };
    },
    async *watch(kind, ...rest) {
      for await (const event of api.watch(kind, ...rest))
        yield event.type === 'Bookmark' ? event : { ...event, object: decoded<never>(kind, event.object) };
    },
    applyStatus: async (kind, ...rest) => decoded(kind, await api.applyStatus(kind, ...rest)),
    patch: async (kind, ...rest) => decoded(kind, await api.patch(kind, ...rest)),
  };
}
