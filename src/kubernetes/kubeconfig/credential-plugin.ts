import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { isatty } from 'node:tty';
import { bufferFromFileOrString } from '@kubernetes/client-node';
import { type Fields, fieldsOf, listOf, parseFields, textOf } from '../../lib/fields.ts';
import type { KubeCluster, KubeConnectionSettings } from './kubeconfig.ts';
import { allowedPlugin } from './kuberc.ts';

/** The credentials for the API server. The certificate and the key are PEM-encoded. */
export interface KubeCredentials {
  readonly token?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** Credentials with their expiry time, in milliseconds since the epoch. */
type ExpiringCredentials = KubeCredentials & { readonly expiresAt: number };

/**
 * Runs a credential plugin as kubectl does. The plugin may prompt on the terminal, so there is no timeout.
 * @param exec The `exec` field of the kubeconfig's user.
 */
export async function runCredentialPlugin(
  exec: Fields,
  { user, cluster, env, actsAsKubectl }: KubeConnectionSettings,
): Promise<ExpiringCredentials> {
  const { apiVersion, interactiveMode, provideClusterInfo } = exec;
  const name = textOf(exec.command) ?? '';
  // A command without a slash is looked up on the PATH.
  const command = name.includes('/') ? resolve(dirname(user.file ?? ''), name) : name;
  const program = actsAsKubectl ? allowedPlugin(command, env) : command;
  const hasTerminal = isatty(0);
  if (interactiveMode === 'Always' && !hasTerminal) {
    throw new Error(`the credential plugin ${command} is interactive, but standard input is not a terminal`);
  }
  const interactive = interactiveMode !== 'Never' && hasTerminal;
  const spec = { ...(provideClusterInfo === true && { cluster: clusterInfo(cluster) }), interactive };
  const pluginEnv = listOf(exec.env).map(fieldsOf);
  const child = spawn(program, listOf(exec.args).map(String), {
    env: {
      ...env,
      ...Object.fromEntries(pluginEnv.map((entry) => [String(entry.name), textOf(entry.value) ?? ''])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion, spec }),
    },
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const ended = once(child, 'close').catch((error: unknown) => {
    const isMissing = error instanceof Error && 'code' in error && error.code === 'ENOENT';
    if (!isMissing) throw error;
    const hint = textOf(exec.installHint);
    throw new Error(`the credential plugin ${command} is not installed${hint ? `: ${hint}` : ''}`, {
      cause: error,
    });
  });
  const [printed, [exitCode]] = await Promise.all([text(child.stdout), ended]);
  if (exitCode !== 0) throw new Error(`the credential plugin ${command} failed with exit code ${exitCode}`);
  const credential = parseFields(printed);
  if (credential.apiVersion !== apiVersion) {
    throw new Error(`the credential plugin ${command} did not return an ExecCredential of ${apiVersion}`);
  }
  return credentialsOf(fieldsOf(credential.status), command);
}

function credentialsOf(status: Fields, command: string): ExpiringCredentials {
  const token = textOf(status.token);
  const cert = textOf(status.clientCertificateData);
  const key = textOf(status.clientKeyData);
  if ((cert === undefined) !== (key === undefined) || (token ?? cert) === undefined) {
    throw new Error(
      `the credential plugin ${command} returned neither a token nor a certificate with its key`,
    );
  }
  const expiresAt = Date.parse(textOf(status.expirationTimestamp) ?? '');
  return { token, cert, key, expiresAt: Number.isNaN(expiresAt) ? Number.POSITIVE_INFINITY : expiresAt };
}

/** The field `spec.cluster` of an ExecCredential. */
function clusterInfo({ caFile, caData, written = {} }: KubeCluster): object {
  const { 'certificate-authority': _, extensions, ...fields } = written;
  const execExtension = listOf(extensions)
    .map(fieldsOf)
    .find(({ name }) => name === 'client.authentication.k8s.io/exec');
  return {
    ...fields,
    'certificate-authority-data': bufferFromFileOrString(caFile, caData)?.toString('base64'),
    config: execExtension?.extension ?? null,
  };
}
