import { isDeepStrictEqual } from 'node:util';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { type NamespacedName, objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { InlineCredentials } from '../../../kubernetes/kubeconfig/kube-connection.ts';
import type { Clock } from '../../../lib/clock.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import {
  MAX_CLUSTER_BYTES,
  type MemoryAccount,
  type OpenAccount,
} from '../../../proxmox/responses/memory-budget.ts';
import { readSecret } from '../../../resources/credentials.ts';
import {
  decodeSecretValue,
  invalidCredentialsError,
  type SecretData,
} from '../../../resources/secret-data.ts';
import { type ApiServer, RequestFailure } from './api-server.ts';
import { listNodes } from './node-api.ts';
import { createNodeStore } from './node-store.ts';

/**
 * Connects to a Kubernetes cluster that a PveCluster lists in `spec.kubernetesClusters`. The cluster's Secret
 * holds plain credentials instead of a kubeconfig. A kubeconfig could run programs in the operator's pod, or
 * read the operator's files.
 */

export const KUBERNETES_SECRET_TYPE = 'pve-cslb.io/kubernetes';

export interface OpenedKubernetes {
  readonly client: ApiClient;
  readonly openAccount: OpenAccount;
  close(): Promise<void>;
}

/**
 * Opens a client for another Kubernetes cluster. Responses count against the memory budget of the namespace
 * given as `tenant`.
 */
export type OpenKubernetes = (credentials: InlineCredentials, tenant: string) => OpenedKubernetes;

export interface OtherClusterOptions {
  readonly client: Pick<ApiClient, 'get'>;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly openKubernetes: OpenKubernetes;
}

interface Target {
  readonly cluster: string;
  readonly tenant: string;
  /**
   * Returns the Secret's name, or undefined if the PveCluster no longer names the cluster. The connection
   * then keeps its last credentials.
   */
  secret(): NamespacedName | undefined;
}

/** Creates the connection. The Secret is read before each node list, so changes apply within seconds. */
export function connectOtherCluster(
  { cluster, tenant, secret }: Target,
  { client, clock, openKubernetes }: OtherClusterOptions,
) {
  let current: (OpenedKubernetes & { readonly credentials: InlineCredentials }) | undefined;
  /** The memory account for the cached nodes. */
  let stored: MemoryAccount | undefined;
  const unreadableError = (why: string, status?: number) =>
    new RequestFailure(`the nodes of '${cluster}' are not known: ${why}`, status);

  function opened(): OpenedKubernetes {
    if (!current) throw unreadableError('the operator has no credentials for it');
    return current;
  }

  async function connect(name: NamespacedName, signal: AbortSignal): Promise<void> {
    try {
      const data = await readSecret(client, name, KUBERNETES_SECRET_TYPE, signal);
      const credentials = credentialsIn(data, `Secret '${objectKey({ metadata: name })}'`);
      if (isDeepStrictEqual(credentials, current?.credentials)) return;
      const previous = current;
      current = { ...openKubernetes(credentials, tenant), credentials };
      await previous?.close();
    } catch (error) {
      if (signal.aborted || !isOperatorError(error)) throw error;
      // A missing or invalid Secret is reported as a 401, because a user has to fix it.
      if (!(error instanceof ApiError)) throw unreadableError(error.message, 401);
      const response = error.status === undefined ? 'does not respond' : `returned HTTP ${error.status}`;
      throw unreadableError(`the operator's own API server ${response}`);
    }
  }

  const server: ApiServer = {
    cluster,
    clock,
    get client() {
      return opened().client;
    },
    openAccount: (maxBytes) => opened().openAccount(maxBytes),
  };

  async function list(signal: AbortSignal) {
    const name = secret();
    if (name) await connect(name, signal);
    const account = opened().openAccount(MAX_CLUSTER_BYTES);
    try {
      const nodes = await listNodes(server, signal, account);
      // This call throws if the connection was closed while the nodes were being listed.
      opened();
      stored?.close();
      stored = account;
      return nodes;
    } catch (error) {
      account.close();
      throw error;
    }
  }

  return {
    server,
    store: createNodeStore(list, clock),
    /** Closes the connection and forgets the credentials. */
    async close(): Promise<void> {
      const previous = current;
      current = undefined;
      stored?.close();
      await previous?.close();
    },
  };
}

function credentialsIn(data: SecretData, secretLabel: string): InlineCredentials {
  const read = (key: string) => decodeSecretValue(data[key]) || undefined;
  const [server, ca, token] = [read('server'), read('ca.crt'), read('token')];
  const [certificate, key] = [read('tls.crt'), read('tls.key')];
  if (!server?.startsWith('https://') || !URL.canParse(server))
    throw invalidCredentialsError(`${secretLabel} needs \`server\`, such as https://k8s.example:6443`);
  if (!ca?.includes('-----BEGIN CERTIFICATE-----'))
    throw invalidCredentialsError(
      `${secretLabel} needs \`ca.crt\`, the certificate of the cluster's CA in PEM form`,
    );
  if (!token && !(certificate && key))
    throw invalidCredentialsError(`${secretLabel} needs \`token\`, or \`tls.crt\` and \`tls.key\``);
  return { server, ca, token, certificate, key };
}
