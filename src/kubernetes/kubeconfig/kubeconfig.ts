import { dirname, resolve } from 'node:path';
import { type Cluster, KubeConfig, type User } from '@kubernetes/client-node';
import type { Environment } from '../../lib/environment.ts';
import { type Fields, fieldsOf, listOf } from '../../lib/fields.ts';
import { yamlValue } from '../../lib/limited-yaml.ts';

/** A kubeconfig's cluster entry. `written` holds the raw fields, because client-node drops some of them. */
export interface KubeCluster extends Cluster {
  readonly written?: Fields;
}

export interface KubeUser extends User {
  readonly written?: Fields;
  /** The path of the kubeconfig that defines this user. */
  readonly file?: string;
}

/** The settings needed to connect and authenticate to an API server. */
export interface KubeConnectionSettings {
  readonly cluster: KubeCluster;
  readonly user: KubeUser;
  readonly namespace: string | undefined;
  readonly env: Environment;
  /** Whether to honour `HTTPS_PROXY`, `NO_PROXY` and the credential plugin policy in kuberc. */
  readonly actsAsKubectl: boolean;
  /** Reports a problem that does not prevent the connection. */
  warn(message: string): void;
}

/** The keys whose values are always strings, even if they look like numbers. */
const STRING_KEYS = ['name', 'cluster', 'user', 'namespace', 'current-context'];

/**
 * Parses a kubeconfig into client-node's model, and makes its paths absolute.
 * @throws Error if the text is too large, is not YAML or has duplicate names
 */
export function parseKubeconfig(text: string, path: string): KubeConfig {
  const file = resolve(path);
  const reviveStrings = (key: unknown, value: unknown) =>
    STRING_KEYS.includes(String(key)) && typeof value !== 'object' ? String(value) : value;
  const root = fieldsOf(yamlValue(text, { reviver: reviveStrings, version: '1.1', logLevel: 'error' }));
  const written = (list: string, name: string) =>
    listOf(root[list])
      .map(fieldsOf)
      .find((entry) => entry.name === name);
  const config = new KubeConfig();
  // Pass the document as JSON, which client-node's YAML loader also accepts.
  config.loadFromString(JSON.stringify(root), { onInvalidEntry: 'filter' });
  config.makePathsAbsolute(dirname(file));
  // Merge into a throwaway config to detect duplicate names: `mergeConfig` throws if it finds any.
  new KubeConfig().mergeConfig(config);
  // Inline data takes precedence over a file path.
  config.clusters = config.clusters.map((cluster) => ({
    ...cluster,
    caFile: cluster.caData ? '' : (cluster.caFile ?? ''),
    written: fieldsOf(written('clusters', cluster.name)?.cluster),
  }));
  config.users = config.users.map((user) => {
    const fields = fieldsOf(written('users', user.name)?.user);
    const tokenFile = fields.tokenFile ? resolve(dirname(file), String(fields.tokenFile)) : undefined;
    return {
      ...user,
      password: user.password ?? '',
      certFile: user.certData ? '' : (user.certFile ?? ''),
      keyFile: user.keyData ? '' : (user.keyFile ?? ''),
      // Represent `tokenFile` as an auth-provider, as client-node does for a pod's ServiceAccount token.
      ...(tokenFile && { token: '', authProvider: { name: 'tokenFile', config: { tokenFile } } }),
      written: fields,
      file,
    };
  });
  return config;
}

/** Merges kubeconfigs as kubectl does: the first file that defines an entry or the current context wins. */
export function mergeKubeconfigs(files: readonly KubeConfig[]): KubeConfig {
  const merged = new KubeConfig();
  for (const { currentContext, clusters, users, contexts } of files) {
    merged.currentContext ||= currentContext;
    for (const cluster of clusters) if (!merged.getCluster(cluster.name)) merged.addCluster(cluster);
    for (const user of users) if (!merged.getUser(user.name)) merged.addUser(user);
    for (const context of contexts) if (!merged.getContextObject(context.name)) merged.addContext(context);
  }
  return merged;
}
