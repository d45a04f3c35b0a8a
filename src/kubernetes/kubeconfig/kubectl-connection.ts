import { execFile } from 'node:child_process';
import { isatty } from 'node:tty';
import { promisify } from 'node:util';
import { type Dispatcher, request } from 'undici';
import type { Clock } from '../../lib/clock.ts';
import { invalidInput, messageOf } from '../../lib/errors.ts';
import { fieldsOf, parseFields, textOf } from '../../lib/fields.ts';
import type { KubeConnection } from './kube-connection.ts';
import { kubeconfigOf, resolveContext } from './kubeconfig.ts';
import { type KubectlProcess, startProxy } from './kubectl-proxy.ts';
import { type KubeConfigSource, loadKubeConfig } from './load-kubeconfig.ts';
import type { PreparedRequest } from './pooled-kube-config.ts';

/** `kubectl proxy` accepts only this host name. */
const PROXY_URL = 'http://localhost';
/** The timeout is long because a credential plugin may wait for a login in the browser. */
const LOGIN_TIMEOUT_MS = 600_000;
/** After this time, the user learns what the command waits for. A slow login looks the same as a silent server. */
const LOGIN_NOTICE_MS = 15_000;
/** These match client-go's errors of a credential plugin, and of the `oidc` auth-provider. */
const PLUGIN_FAILURE = /^getting credentials: /;
const PROVIDER_FAILURE = /refresh|id_token|oidc|openid-configuration/;

interface LoginIo extends KubectlProcess {
  readonly clock: Pick<Clock, 'deadline'>;
}

/**
 * Connects through the user's kubectl, which starts with the first request. Without kubectl or without a
 * kubeconfig, as in a pod, it connects like the operator.
 * @throws OperatorError InvalidInput
 */
export async function connectThroughKubectl(
  source: Omit<KubeConfigSource, 'env'>,
  io: LoginIo,
): Promise<KubeConnection> {
  const fileFlags = source.kubeconfig === undefined ? [] : [`--kubeconfig=${source.kubeconfig}`];
  const config = await viewKubeconfig(fileFlags, io);
  if (!config?.clusters.length) return loadKubeConfig({ ...source, env: io.env });
  const origin = source.kubeconfig ?? (io.env.KUBECONFIG || '~/.kube/config');
  const { context, cluster, user, namespace } = resolveContext(config, source.context, origin);
  const mayPrompt = Boolean(user.exec) && (isatty(0) || isatty(2));
  // The proxy ignores the path of the server's URL. Its flag for that is missing before kubectl 1.23.
  const url = PROXY_URL + cluster.server.replace(/^(\w+:\/\/)?[^/]*/, '');
  let proxy: ReturnType<typeof startProxy> | undefined;
  let login: Promise<void> | undefined;
  return {
    server: cluster.server,
    context,
    namespace,
    async prepare() {
      if (!proxy || proxy.hasDied())
        proxy = startProxy([...fileFlags, `--context=${context}`], mayPrompt, io);
      await proxy.ready;
      const failure = user.exec ? PLUGIN_FAILURE : PROVIDER_FAILURE;
      if (user.exec || user.authProvider)
        login ??= logIn({ url, dispatcher: proxy.dispatcher }, failure, cluster.server, io);
      await login;
      return { url, headers: {}, dispatcher: proxy.dispatcher };
    },
    checkResponse,
    close: async () => proxy?.close(),
  };
}

/** Returns kubectl's merged kubeconfig without its secrets, or undefined if kubectl is not installed. */
async function viewKubeconfig(flags: readonly string[], { env }: KubectlProcess) {
  if (!env.PATH) return undefined;
  try {
    const args = ['config', 'view', '--output=json', ...flags];
    const { stdout } = await promisify(execFile)('kubectl', args, { env, maxBuffer: Infinity });
    return kubeconfigOf(parseFields(stdout));
  } catch (error) {
    const { code, stderr } = fieldsOf(error);
    if (code === 'ENOENT') return undefined;
    const cause = textOf(stderr)?.trim() || messageOf(error);
    throw invalidInput(`kubectl cannot load the kubeconfig: ${cause}`, error);
  }
}

/**
 * Makes kubectl log in, which it does only for a request.
 * @param failure Matches the error of a failed login. Other errors are left to the next request.
 */
async function logIn(
  { url, dispatcher }: Pick<PreparedRequest, 'url' | 'dispatcher'>,
  failure: RegExp,
  server: string,
  io: LoginIo,
): Promise<void> {
  const ended = new AbortController();
  io.clock.deadline(LOGIN_NOTICE_MS, ended.signal).then(
    () => io.stderr.write(`cslb: Waiting for your login, or for ${server} to respond.\n`),
    () => undefined,
  );
  try {
    const response = await request(`${url}/version`, { dispatcher, headersTimeout: LOGIN_TIMEOUT_MS });
    await checkResponse(response);
    await response.body.dump();
  } catch (error) {
    if (failure.test(messageOf(error))) throw error;
  } finally {
    ended.abort();
  }
}

/** kubectl reports a failed login or connection as plain text, whereas the API server sends JSON. */
async function checkResponse({ statusCode, headers, body }: Dispatcher.ResponseData): Promise<void> {
  if (statusCode === 500 && String(headers['content-type']).startsWith('text/plain'))
    throw new Error((await body.text()).trim());
}
