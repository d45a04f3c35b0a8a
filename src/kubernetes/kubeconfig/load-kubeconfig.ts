import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { KubeConfig } from '@kubernetes/client-node';
import { unique } from '../../lib/collections.ts';
import type { Environment } from '../../lib/environment.ts';
import { invalidInput, isOperatorError, messageOf } from '../../lib/errors.ts';
import { readLimitedFileSync, SMALL_FILE } from '../../lib/limited-file.ts';
import { YAML_FILE } from '../../lib/limited-yaml.ts';
import { type KubeConnection, openConnection } from './kube-connection.ts';
import {
  type KubeCluster,
  type KubeConnectionSettings,
  type KubeUser,
  mergeKubeconfigs,
  parseKubeconfig,
} from './kubeconfig.ts';

/** `env` defaults to `process.env`. */
export interface KubeConfigSource
  extends Partial<Pick<KubeConnectionSettings, 'env' | 'actsAsKubectl' | 'warn'>> {
  /** The kubeconfig's path. Without it, `KUBECONFIG`, `~/.kube/config` or the pod's ServiceAccount is used. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
}

const SERVICE_ACCOUNT_TOKEN_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/token';

/**
 * Finds the API server as kubectl does. `context` is undefined if the pod's ServiceAccount is used.
 * @throws OperatorError InvalidInput
 */
export function loadKubeConfig(
  source: KubeConfigSource,
): KubeConnection & { readonly context: string | undefined } {
  const { env = process.env, actsAsKubectl = false, warn = () => undefined } = source;
  const files = filesOf(source, env);
  const origin = files.join(':');
  const config = mergeKubeconfigs(files.flatMap((file) => readConfig(file, file === source.kubeconfig)));
  const context = source.context ?? (config.getCurrentContext() || undefined);
  if (source.context !== undefined) config.setCurrentContext(source.context);
  else if (!config.contexts.length && !config.clusters.length && isInPod(env)) config.loadFromCluster();
  const { cluster, user, namespace } = resolveContext(config, origin);
  for (const file of [cluster.caFile, user.certFile, user.keyFile]) rejectLargeFile(file);
  const settings = { user, namespace, env, actsAsKubectl, warn };
  try {
    return {
      ...openConnection({ ...settings, cluster: { ...cluster, server: urlOf(cluster, user) } }),
      context,
    };
  } catch (error) {
    throw invalidInput(`${origin}: ${messageOf(error)}`, error);
  }
}

/**
 * Returns the kubeconfig files to load. `--kubeconfig` normally names one file. However, the operator
 * defaults that flag to `$KUBECONFIG`, so if the two are equal, the value is split into a list of paths.
 */
function filesOf({ kubeconfig }: KubeConfigSource, env: Environment): readonly string[] {
  if (kubeconfig !== undefined && kubeconfig !== env.KUBECONFIG) return [kubeconfig];
  if (env.KUBECONFIG) return unique(env.KUBECONFIG.split(':')).filter((file) => file !== '');
  return env.HOME ? [join(env.HOME, '.kube', 'config')] : [];
}

function readConfig(file: string, mustExist: boolean): readonly KubeConfig[] {
  if (!mustExist && !existsSync(file)) return [];
  try {
    return [parseKubeconfig(readLimitedFileSync(file, YAML_FILE), file)];
  } catch (error) {
    throw invalidInput(`Cannot load ${file}: ${messageOf(error)}`, error);
  }
}

/** Checks a file that client-node reads without a limit. Other errors are left to the request that needs it. */
function rejectLargeFile(file: string | undefined): void {
  try {
    if (file) readLimitedFileSync(file, SMALL_FILE);
  } catch (error) {
    if (isOperatorError(error)) throw invalidInput(`Cannot load ${file}: ${error.message}`, error);
  }
}

function isInPod({ KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port }: Environment): boolean {
  return Boolean(host && port) && existsSync(SERVICE_ACCOUNT_TOKEN_FILE);
}

function resolveContext(config: KubeConfig, origin: string) {
  const name = config.getCurrentContext();
  const known = config.contexts.map((context) => context.name).join(', ') || 'none';
  if (!name) {
    throw invalidInput(
      config.contexts.length === 0
        ? 'No Kubernetes API server is known: give --kubeconfig, set KUBECONFIG, or run in a pod with a ServiceAccount'
        : `${origin} has no current context; choose one with --context: ${known}`,
    );
  }
  const context = config.getContextObject(name);
  if (!context) throw invalidInput(`${origin} has no context '${name}'; it has ${known}`);
  const cluster = config.getCurrentCluster();
  if (!cluster)
    throw invalidInput(`${origin} names no cluster for context '${name}'; choose one with --context`);
  const user: KubeUser = config.getCurrentUser() ?? { name: '' };
  return { cluster, user, namespace: context.namespace };
}

function urlOf(
  { server, skipTLSVerify, caData, caFile }: KubeCluster,
  { certData, certFile }: KubeUser,
): string {
  if (server.includes('://')) return server;
  const hasTls = skipTLSVerify || Boolean(caData || caFile || certData || certFile);
  return `${hasTls ? 'https' : 'http'}://${server}`;
}
