import type { V1ConfigMap, V1Secret } from '@kubernetes/client-node';
import type { ApiClient } from '../kubernetes/client/api-client.ts';
import type { Json, KubernetesObject, NamespacedName } from '../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../kubernetes/client/resource-kind.ts';
import { isOperatorError, OperatorError } from '../lib/errors.ts';
import type { Credentials } from '../proxmox/client/settings.ts';
import { CONFIG_MAPS, SECRETS, type StoredCluster } from './kinds.ts';
import { type BoundTrust, boundTrust } from './secret-binding.ts';
import {
  decodeSecretValue,
  invalidCredentialsError,
  parseSecretCredentials,
  SECRET_TYPE,
  type SecretData,
} from './secret-data.ts';

export interface Connection extends BoundTrust {
  readonly endpoints: readonly string[];
  readonly credentials: Credentials;
}

type SecretObject = KubernetesObject & Json<Pick<V1Secret, 'type' | 'data'>>;
type ConfigMapObject = KubernetesObject & Json<Pick<V1ConfigMap, 'data' | 'binaryData'>>;

/** Reads the Secret and the CA that a PveCluster names. Throws `CredentialsNotFound` or `CredentialsInvalid`. */
export async function readConnection(
  client: Pick<ApiClient, 'get'>,
  cluster: StoredCluster,
  signal: AbortSignal,
): Promise<Connection> {
  const { namespace } = cluster.metadata;
  const { name } = cluster.spec.credentialsSecretRef;
  const data = await readSecret(client, { namespace, name }, SECRET_TYPE, signal);
  const credentials = parseSecretCredentials(data, `Secret '${namespace}/${name}'`);
  const trust = await boundTrust(cluster, data, () => readCaCertificate(client, cluster, signal));
  return { endpoints: cluster.spec.endpoints, credentials, ...trust };
}

/**
 * Reads a Secret's data. Throws `CredentialsNotFound` if the Secret is missing or access is denied. Throws
 * `CredentialsInvalid` if the Secret has the wrong type.
 */
export async function readSecret(
  client: Pick<ApiClient, 'get'>,
  secret: NamespacedName,
  expectedType: string,
  signal: AbortSignal,
): Promise<SecretData> {
  const { type = 'Opaque', data = {} } = await read<SecretObject>(client, SECRETS, secret, signal);
  if (type === expectedType) return data;
  throw invalidCredentialsError(
    `Secret '${secret.namespace}/${secret.name}' is of type '${type}', but must be '${expectedType}': recreate it with --type=${expectedType}`,
  );
}

async function readCaCertificate(
  client: Pick<ApiClient, 'get'>,
  cluster: StoredCluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const ref = cluster.spec.tls?.caRef;
  if (!ref) return undefined;
  const { namespace } = cluster.metadata;
  const object = { namespace, name: ref.name };
  const pem =
    ref.kind === 'Secret'
      ? decodeSecretValue((await read<SecretObject>(client, SECRETS, object, signal)).data?.[ref.key])
      : certificateOf(await read<ConfigMapObject>(client, CONFIG_MAPS, object, signal), ref.key);
  if (pem) return pem;
  throw invalidCredentialsError(
    `${ref.kind} '${namespace}/${ref.name}' has no key '${ref.key}' with the CA's certificate in PEM form: put /etc/pve/pve-root-ca.pem of a node there`,
  );
}

function certificateOf(configMap: ConfigMapObject, key: string): string | undefined {
  return configMap.data?.[key] ?? decodeSecretValue(configMap.binaryData?.[key]);
}

async function read<T extends KubernetesObject>(
  client: Pick<ApiClient, 'get'>,
  kind: ResourceKind,
  { namespace, name }: NamespacedName,
  signal: AbortSignal,
): Promise<T> {
  try {
    const object = await client.get<T>(kind, namespace, name, signal);
    if (object) return object;
  } catch (error) {
    if (!isOperatorError(error, 'ApiServerRefused')) throw error;
    throw new OperatorError(
      'CredentialsNotFound',
      `${kind.kind} '${namespace}/${name}' may not be read: allow the operator's ServiceAccount to get it (${error.message})`,
    );
  }
  throw new OperatorError(
    'CredentialsNotFound',
    `There is no ${kind.kind} '${name}' in namespace '${namespace}': create it, or correct the PveCluster's spec`,
  );
}
