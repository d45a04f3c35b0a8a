import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';
import type { Environment } from '../../lib/environment.ts';
import { messageOf } from '../../lib/errors.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../lib/fields.ts';
import { readLimitedFileSync, SMALL_FILE } from '../../lib/limited-file.ts';
import { yamlDocuments } from '../../lib/limited-yaml.ts';

const API_VERSION = 'kubectl.config.k8s.io/v1beta1';

/**
 * Checks a credential plugin against `credentialPluginPolicy` in kuberc, kubectl's preferences file.
 * @returns The command to run. With an allowlist this is the checked path, so that a PATH set in the
 *   kubeconfig cannot select another program.
 * @throws Error if the policy forbids the plugin, is invalid or cannot be read
 */
export function allowedPlugin(command: string, env: Environment): string {
  const file = env.KUBERC || (env.HOME && join(env.HOME, '.kube', 'kuberc'));
  if (!file || file === 'off' || env.KUBECTL_KUBERC?.toLowerCase() === 'false') return command;
  try {
    return applyPolicy(readPreferences(file, Boolean(env.KUBERC)), command, env);
  } catch (error) {
    throw new Error(`${file} does not allow the credential plugin ${command}: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

function readPreferences(file: string, mustExist: boolean): Fields {
  if (!mustExist && statSync(file, { throwIfNoEntry: false }) === undefined) return {};
  const text = readLimitedFileSync(file, SMALL_FILE);
  // Skip parsing if the file has no plugin policy, so that an unrelated syntax error does not block the
  // login.
  if (!text.includes('credentialPlugin')) return {};
  for (const document of yamlDocuments(text)) {
    const fields = document.errors.length === 0 ? fieldsOf(document.toJS()) : {};
    if (fields.apiVersion === API_VERSION && fields.kind === 'Preference') return fields;
  }
  throw new Error(`make the file a valid Preference of ${API_VERSION}`);
}

function applyPolicy(preferences: Fields, command: string, env: Environment): string {
  const { credentialPluginPolicy: policy, credentialPluginAllowlist: allowlist } = preferences;
  if (policy === 'Allowlist') return findInAllowlist(listOf(allowlist).map(fieldsOf), command, env);
  if (policy === 'DenyAll')
    throw new Error('change credentialPluginPolicy from DenyAll, or use another --context');
  if (allowlist) throw new Error('credentialPluginAllowlist needs `credentialPluginPolicy: Allowlist`');
  if (['', 'AllowAll'].includes(String(policy ?? ''))) return command;
  throw new Error('set credentialPluginPolicy to AllowAll, DenyAll or Allowlist');
}

function findInAllowlist(entries: readonly Fields[], command: string, env: Environment): string {
  const path = lookPath(command, env);
  if (path === undefined) throw new Error('install the plugin on your PATH, so that it can be checked');
  // Kubernetes 1.36 renamed `name` to `command`.
  const allowed = entries.flatMap((entry) => textOf(entry.command) ?? textOf(entry.name) ?? []);
  if (allowed.some((entry) => lookPath(entry, env) === path)) return path;
  throw new Error(`if you trust ${path}, add it to credentialPluginAllowlist`);
}

/**
 * Finds a command on the PATH. Like kubectl, it skips relative PATH entries and leaves symbolic links
 * unresolved.
 */
function lookPath(command: string, { PATH = '' }: Environment): string | undefined {
  if (command.includes('/')) return command;
  return PATH.split(delimiter)
    .filter(isAbsolute)
    .map((directory) => join(directory, command))
    .find(isExecutable);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
