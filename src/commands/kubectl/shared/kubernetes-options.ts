import { type ApiClient, createApiClient } from '../../../kubernetes/client/api-client.ts';
import { type ApiClientOptions, createApiTransport } from '../../../kubernetes/client/api-transport.ts';
import { changeOwnership, type OwnershipChange } from '../../../kubernetes/client/field-owners.ts';
import type { NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import type { KubeConnection } from '../../../kubernetes/kubeconfig/kube-connection.ts';
import { connectThroughKubectl } from '../../../kubernetes/kubeconfig/kubectl-connection.ts';
import { systemClock } from '../../../lib/clock.ts';
import { isOperatorError, messageOf, OperatorError } from '../../../lib/errors.ts';
import { shellQuote } from '../../../lib/text/shell-quote.ts';
import type { CommandIo } from '../../command.ts';
import type { OptionValues } from '../../option-table.ts';
import { loggerFor } from '../../terminal/terminal-logger.ts';
import { explainAuthError } from './auth-errors.ts';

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
  /** Changes who owns the fields that our commands have written. */
  changeOwnership(
    kind: ResourceKind,
    object: NamespacedName,
    change: OwnershipChange,
    signal: AbortSignal,
  ): Promise<void>;
}

export type KubernetesValues = OptionValues<typeof KUBERNETES_OPTIONS>;

/** What every step of a `kubectl cslb` command works with. */
export interface KubernetesSession {
  readonly client: CommandClient;
  readonly namespace: string;
  /** The `--context` and `--kubeconfig` arguments to repeat in printed commands. */
  readonly contextFlags: readonly string[];
  readonly io: CommandIo;
}

/** Returns the arguments that repeat the named options, as far as they were given. */
export function repeatedFlags<K extends string>(
  values: { readonly [Name in NoInfer<K>]?: string | boolean | undefined },
  ...names: readonly K[]
): readonly string[] {
  return names.flatMap((name) => {
    const value = values[name];
    if (value === undefined) return [];
    return value === true ? [`--${name}`] : [`--${name}`, String(value)];
  });
}

/** Completes a printed command, so that it reaches the session's Kubernetes cluster. */
export function inContext({ contextFlags }: KubernetesSession, command: string): string {
  return [command, ...contextFlags.map(shellQuote)].join(' ');
}

const REQUEST_TIMEOUT_MS = 15_000;
/** The retry limit, which matches kubectl's. */
const MAX_RETRIES = 10;

/**
 * Runs `use` in the namespace of `--namespace`, or else of the context, and then closes the connection.
 * @throws OperatorError `Forbidden` with advice if Kubernetes rejects the login or a request
 */
export async function withKubernetes<T>(
  values: KubernetesValues,
  io: CommandIo,
  use: (session: KubernetesSession) => Promise<T>,
): Promise<T> {
  const kubeConfig = await connectThroughKubectl(values, io);
  const options: ApiClientOptions = {
    kubeConfig,
    userAgent: MANAGER,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    retries: MAX_RETRIES,
    clock: systemClock,
    logger: loggerFor(io),
  };
  const transport = createApiTransport(options);
  const client: CommandClient = {
    ...createApiClient(options),
    context: kubeConfig.context,
    server: kubeConfig.server,
    changeOwnership: (kind, object, change, signal) =>
      changeOwnership(transport, kind, object, { manager: MANAGER, change }, signal),
  };
  try {
    await logIn(kubeConfig);
    const namespace = values.namespace ?? kubeConfig.namespace ?? 'default';
    return await use({ client, namespace, contextFlags: repeatedFlags(values, 'context', 'kubeconfig'), io });
  } catch (error) {
    throw explainAuthError(error);
  } finally {
    await kubeConfig.close();
  }
}

/** Runs the credential plugin up front, so that its failure is not reported as an API server error. */
async function logIn({ prepare, server }: KubeConnection): Promise<void> {
  try {
    await prepare();
  } catch (error) {
    if (isOperatorError(error, 'InvalidInput')) throw error;
    throw new OperatorError('Forbidden', `you cannot log in to ${server}: ${messageOf(error)}.`, {
      cause: error,
    });
  }
}
