import type { Simulator } from '../../../simulator/simulator.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { CONFIG_MAPS, SECRETS, type StoredCluster, type StoredPolicy } from '../../../src/resources/kinds.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import type { OperatorRunOptions } from '../virtual-time/operator-run.ts';
import { openOperatorWorld } from '../virtual-time/operator-world.ts';
import type { Release, Situation } from './release-folder.ts';
import { fingerprintOf, keyDigestOf, quickCluster, renamed, startMigrations } from './resumed-cluster.ts';

/** What a release left behind in one situation: its objects in a namespace, and its cluster. */
export type StoredWorld = Awaited<ReturnType<typeof openStoredWorld>>;

interface Place {
  readonly controlPlane: ControlPlane;
  readonly client: ApiClient;
  readonly namespace: string;
}

const never = new AbortController().signal;

export async function openStoredWorld(
  { time, cluster, objects = [] }: Situation,
  crds: Release['crds'],
  { controlPlane, client, namespace }: Place,
) {
  const world = await openOperatorWorld({ scenario: quickCluster(cluster), startTime: Date.parse(time) });
  const plurals = new Map(crds.map(({ spec }) => [spec.names.kind, spec.names.plural]));
  const storedObjects = await onCluster(objects, world.simulator);
  for (const { metadata, ...object } of storedObjects) {
    const stored = { ...object, metadata: { ...metadata, namespace } };
    const plural = plurals.get(object.kind);
    if (plural !== undefined) await controlPlane.store(plural, stored);
    else {
      const kind = object.kind === 'Secret' ? SECRETS : CONFIG_MAPS;
      await client.create(kind, { ...object, metadata: { name: metadata.name, namespace } }, never);
    }
  }
  return {
    ...world,
    /** The objects as they were stored, with the simulator's address, CA and tasks. */
    storedObjects,
    /** Starts this checkout's operator. */
    startOperator: (options: Partial<OperatorRunOptions> = {}) =>
      world.addOperator({ ...options, client, namespace }),
    async close() {
      await world.close();
      // The API server decodes all objects of a kind again whenever its CRD changes, and a full history is large.
      for (const { apiVersion, kind, metadata } of storedObjects.filter((each) => plurals.has(each.kind)))
        await controlPlane.api.delete(apiVersion, kind, namespace, metadata.name);
    },
  };
}

/** Returns the objects with the recorded address, CA and tasks replaced by the simulator's. */
async function onCluster(
  objects: readonly KubernetesObject[],
  simulator: Simulator,
): Promise<readonly KubernetesObject[]> {
  const readable = objects.map(withPlainData);
  const ofKind = <T>(kind: string) =>
    readable.filter((object) => object.kind === kind) as unknown as readonly T[];
  const [secret] = ofKind<{ readonly stringData: Readonly<Record<string, string>> }>('Secret');
  const [authority] = ofKind<{ readonly data: Readonly<Record<string, string>> }>('ConfigMap');
  const [pveCluster] = ofKind<StoredCluster>('PveCluster');
  const { tokenId: id = '', tokenSecret = '' } = secret?.stringData ?? {};
  const oldAuthority = authority?.data['ca.crt'] ?? '';
  const migrations = ofKind<StoredPolicy>('BalancePolicy')
    .concat(ofKind('NodeMaintenance'))
    .flatMap(({ status }) => status?.migrations ?? []);
  const names = new Map([
    [pveCluster?.spec.endpoints[0] ?? '', simulator.url],
    [oldAuthority, simulator.caCertificate],
    [fingerprintOf(oldAuthority), fingerprintOf(simulator.caCertificate)],
    [keyDigestOf(oldAuthority), keyDigestOf(simulator.caCertificate)],
    ...(await startMigrations(migrations, simulator, { id, secret: tokenSecret })),
  ]);
  return renamed(readable, names);
}

function withPlainData(object: KubernetesObject): KubernetesObject {
  if (object.kind !== 'Secret' || !('data' in object)) return object;
  const { data, ...rest } = object;
  const plain = Object.entries(data as Readonly<Record<string, string>>).map(([key, value]) => [
    key,
    Buffer.from(value, 'base64').toString('utf8'),
  ]);
  return { ...rest, stringData: Object.fromEntries(plain) } as KubernetesObject;
}
