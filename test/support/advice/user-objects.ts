import { isDeepStrictEqual } from 'node:util';
import { API_VERSION } from '../../../src/api/resource.ts';
import { validateManifest } from '../../../src/api/validation/validate-manifest.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { type KubernetesObject, objectKey } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import { fieldsOf } from '../../../src/lib/fields.ts';
import { apiError, type FakeApiClient, type FakeObject, merged } from '../kubernetes/fake-api-client.ts';

const IMMUTABLE_FIELDS = ['clusterRef', 'action'];

type WithSpec = FakeObject & { readonly spec?: unknown };

/**
 * Returns the API server in memory as a user meets it. Like a real one, it checks a spec against its CRD, fills in the
 * defaults, counts generations, and keeps an object while that has a finalizer.
 */
export function asUser(api: FakeApiClient, clock: Clock): ApiClient {
  const now = () => new Date(clock.now()).toISOString();

  function store<T>(object: WithSpec): T {
    const known = api.read<KubernetesObject & WithSpec>(object.kind, objectKey(object));
    if (object.apiVersion !== API_VERSION) return api.put(object) as T;
    const { apiVersion, kind, metadata } = object;
    const validation = validateManifest({
      apiVersion,
      kind,
      metadata: { name: metadata.name },
      spec: object.spec,
    });
    if (validation.kind === 'Invalid') throw new Error(JSON.stringify(validation.problems));
    const { spec } = validation.object;
    if (
      known &&
      IMMUTABLE_FIELDS.some((name) => !isDeepStrictEqual(fieldsOf(spec)[name], fieldsOf(known.spec)[name]))
    )
      throw new Error(`${IMMUTABLE_FIELDS.join(' and ')} cannot be changed`);
    const { generation = 0, creationTimestamp = now() } = known?.metadata ?? {};
    const counted = isDeepStrictEqual(spec, known?.spec) ? generation : generation + 1;
    return api.put({
      ...object,
      metadata: { ...metadata, creationTimestamp, generation: counted },
      spec,
    }) as T;
  }

  function read(kind: string, key: string): KubernetesObject {
    const object = api.read(kind, key);
    if (!object) throw apiError(404);
    return object;
  }

  return {
    ...api,
    create: async (_, object) => store(object),
    patch: async ({ kind }, { namespace, name }, patch) =>
      store(merged(read(kind, `${namespace}/${name}`), patch)),
    async delete({ kind }, { namespace, name }) {
      const object = read(kind, `${namespace}/${name}`);
      if (object.metadata.finalizers?.length)
        store(merged(object, { metadata: { deletionTimestamp: now() } }));
      else api.remove(kind, objectKey(object));
    },
  };
}
