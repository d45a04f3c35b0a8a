import { hasPermission, type Permission } from '../../../kubernetes/client/access-review.ts';
import { type ApiClient, createApiClient } from '../../../kubernetes/client/api-client.ts';
import { type ApiClientOptions, createApiTransport } from '../../../kubernetes/client/api-transport.ts';
import { disownFields } from '../../../kubernetes/client/disown-fields.ts';
import type { NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import type { KubeConnection } from '../../../kubernetes/kubeconfig/kube-connection.ts';
import { loadKubeConfig } from '../../../kubernetes/kubeconfig/load-kubeconfig.ts';
import { systemClock } from '../../../lib/clock.ts';
import { messageOf, OperatorError } from '../../../lib/errors.ts';
import { shellQuote } from '../../../lib/text/shell-quote.ts';
import type { CommandIo } from '../../command.ts';
import type { OptionValues } from '../../option-table.ts';
import { printable } from '../../terminal/table.ts';
import { loggerFor } from '../../terminal/terminal-logger.ts';

/** The connection options, which match kubectl's. */
export const KUBERNETES_OPTIONS = {
  namespace: {
    value: 'NAME',
    short: 'n',
    help: 'the namespace of the policies; default: that of the context, or else the only one with a policy',
  },
  'all-namespaces': { short: 'A', help: 'look in all namespaces' },
  context: { value: 'NAME', help: 'a context of the kubeconfig; default: its current one' },
  kubeconfig: { value: 'FILE', help: 'default: what KUBECONFIG names, or ~/.kube/config' },
} as const;

/**
 * The field manager name. It must not start with `kubectl`, because Flux removes the fields of such managers.
 */
const MANAGER = 'cslb';

export interface CommandClient extends ApiClient {
  /** The name of the kubeconfig context. Undefined if a pod's ServiceAccount is used. */
  readonly context: string | undefined;
  readonly server: string;
  /** Gives up ownership of the spec fields that this command changed. See `disownFields`. */
  disown(kind: ResourceKind, object: NamespacedName, signal: AbortSignal): Promise<void>;
  /** Whether the user has an RBAC permission. */
  may(permission: Permission, signal: AbortSignal): Promise<boolean>;
}

export type KubernetesValues = OptionValues<typeof KUBERNETES_OPTIONS>;

/** Returns the `--context` and `--kubeconfig` options to repeat in printed commands, each with a leading space. */
export function clusterOptionsOf(values: KubernetesValues): string {
  return (['context', 'kubeconfig'] as const)
    .flatMap((option) => (values[option] === undefined ? [] : ` --${option} ${shellQuote(values[option])}`))
    .join('');
}

const REQUEST_TIMEOUT_MS = 15_000;
/** The retry limit, which matches kubectl's. */
const MAX_RETRIES = 10;
/** The login timeout is long because a credential plugin may wait for a login in the browser. */
const LOGIN_TIMEOUT_MS = 600_000;

/**
 * Runs `use` with a Kubernetes client, and then closes the connection.
 * @param use Receives the namespace from `--namespace`, or else from the context.
 * @throws OperatorError
 */
export async function withKubernetes<T>(
  { kubeconfig, context, namespace }: KubernetesValues,
  io: CommandIo,
  use: (client: CommandClient, namespace: string) => Promise<T>,
): Promise<T> {
  const kubeConfig = loadKubeConfig({
    ...(kubeconfig === undefined ? {} : { kubeconfig }),
    ...(context === undefined ? {} : { context }),
    env: io.env,
    usesProxyOfEnvironment: true,
    usesKuberc: true,
    warn: (message) => io.stderr.write(`cslb: warning: ${printable(message)}\n`),
  });
  const options: ApiClientOptions = {
    kubeConfig,
    userAgent: MANAGER,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    credentialsTimeoutMs: LOGIN_TIMEOUT_MS,
    retries: MAX_RETRIES,
    clock: systemClock,
    logger: loggerFor(io),
  };
  const transport = createApiTransport(options);
  const client: CommandClient = {
    ...createApiClient(options),
    context: kubeConfig.context,
    server: kubeConfig.server,
    disown: (kind, object, signal) => disownFields(transport, kind, object, MANAGER, signal),
    may: (permission, signal) => hasPermission(transport, permission, signal),
  };
  try {
    await logIn(kubeConfig);
    return await use(client, namespace ?? kubeConfig.namespace ?? 'default');
  } finally {
    await kubeConfig.close();
  }
}

/** Runs the credential plugin up front, so that its failure is not reported as an API server error. */
async function logIn({ prepare, server }: KubeConnection): Promise<void> {
  try {
    await prepare();
  } catch (error) {
    throw new OperatorError('Forbidden', `you cannot log in to ${server}: ${messageOf(error)}.`, {
      cause: error,
    });
  }
}
