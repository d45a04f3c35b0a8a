import { readFileSync } from 'node:fs';
import { type NamespacedName, parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import { DEFAULT_LEASE_TIMING } from '../../kubernetes/leader/lease-timing.ts';
import { type NodeLabels, ZONES } from '../../kubernetes-nodes/model/node-labels.ts';
import { parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/errors.ts';
import { type Environment, type Option, parseArguments } from '../option-table.ts';
import { type ListenAddress, parseAddress } from './http-server.ts';

/** Kubernetes writes the pod's namespace here. */
const IN_CLUSTER_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/namespace';

const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;

/**
 * The operator's flags and their defaults. Each has an environment variable: `LOG_LEVEL` for `--log-level`.
 */
export const FLAGS = {
  kubeconfig: {
    value: 'FILE',
    help: 'default: ~/.kube/config, or the ServiceAccount of the pod',
  },
  context: {
    value: 'NAME',
    variables: ['KUBE_CONTEXT'],
    help: 'a context of the kubeconfig; default: its current one',
  },
  'watch-namespaces': {
    value: 'NAMES',
    help: 'the namespaces to watch, separated by commas; default: all',
  },
  'log-level': {
    value: 'LEVEL',
    choices: LOG_LEVELS,
    fallback: 'info',
    help: 'debug, info, warn or error; default info',
  },
  'label-nodes': {
    value: 'NAMES',
    help: 'label Kubernetes nodes that are guests of the PveClusters in these namespaces; default: none',
  },
  'evict-pods': {
    value: 'NAMES',
    help: 'NodeMaintenances in these namespaces may drain such nodes and shut them down; default: none',
  },
  'zone-label': {
    value: 'WHAT',
    choices: ZONES,
    help: 'set their label topology.kubernetes.io/zone, too: to the Host or the Domain; default: leave it alone',
  },
  'checkpoint-configmap': {
    value: 'NAMESPACE/NAME',
    help: 'an existing ConfigMap that records what deleted NodeMaintenances have left to clean up; default: memory only',
  },
  'health-address': {
    value: 'ADDRESS',
    fallback: ':8081',
    help: 'where /healthz and /readyz are served, 0 to disable; default :8081',
  },
  'metrics-address': {
    value: 'ADDRESS',
    fallback: ':8080',
    help: 'where /metrics is served, 0 to disable; default :8080',
  },
  'leader-elect': {
    fallback: 'true',
    help: 'use leader election (the default); set --leader-elect=false only for a single replica',
  },
  'leader-election-namespace': {
    value: 'NAME',
    help: "the namespace of the Lease; default: POD_NAMESPACE, or the pod's own",
  },
  'leader-election-id': {
    value: 'NAME',
    fallback: 'pve-cslb-operator',
    help: 'the name of the Lease; default pve-cslb-operator. Operators that watch different namespaces need different ones',
  },
  'leader-election-lease-duration': {
    value: 'DURATION',
    help: 'how long other replicas wait before they take over a Lease that is not renewed; default 15s',
  },
  'leader-election-renew-deadline': {
    value: 'DURATION',
    help: 'how long a leader tries to renew its Lease before it exits; default 10s',
  },
  'leader-election-retry-period': {
    value: 'DURATION',
    help: 'the interval between attempts to acquire or renew the Lease; default 2s',
  },
} as const;

type FlagName = keyof typeof FLAGS;
type Values = Readonly<Record<FlagName, string | undefined>>;
export type OperatorFlags = ReturnType<typeof readFlags>;

/**
 * Reads and validates the flags from the command line and the environment.
 * @throws OperatorError Usage
 */
export function readFlags(args: readonly string[], env: Environment) {
  const values = readValues(args, env);
  const logLevel = LOG_LEVELS.find((known) => known === values['log-level']);
  if (!logLevel) {
    throw usageError(`The log level must be one of ${LOG_LEVELS.join(', ')}, not '${values['log-level']}'.`);
  }
  return {
    ...(values.kubeconfig ? { kubeconfig: values.kubeconfig } : {}),
    ...(values.context ? { context: values.context } : {}),
    namespaces: namesIn(values['watch-namespaces']),
    logLevel,
    ...nodeLabels(values),
    ...(values['evict-pods'] && { evictsPodsFor: namesIn(values['evict-pods']) }),
    ...checkpointConfigMap(values),
    /** The leader election settings. Undefined if leader election is disabled. */
    leaderElection: leaderElection(values, env),
    /** The listen addresses. Each is undefined if its server is disabled. */
    healthAddress: addressIn(values, 'health-address'),
    metricsAddress: addressIn(values, 'metrics-address'),
  };
}

function namesIn(text = ''): readonly string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

function nodeLabels(values: Values): { readonly nodeLabels?: NodeLabels } {
  const namespaces = namesIn(values['label-nodes']);
  const given = values['zone-label'] || undefined;
  const zone = ZONES.find((known) => known === given);
  if (zone !== given) rejectFlag('zone-label', given, ZONES.join(' or '));
  return namespaces.length === 0 ? {} : { nodeLabels: { namespaces, zone } };
}

function checkpointConfigMap(values: Values): { readonly checkpointConfigMap?: NamespacedName } {
  const text = values['checkpoint-configmap'];
  if (!text) return {};
  if (!/^[a-z0-9][-a-z0-9]{0,62}\/[a-z0-9][-a-z0-9.]{0,252}$/.test(text))
    rejectFlag(
      'checkpoint-configmap',
      text,
      'the namespace and name of a ConfigMap, such as pve-cslb-system/checkpoints',
    );
  return { checkpointConfigMap: parseKey(text) };
}

function readValues(args: readonly string[], env: Environment): Values {
  const { values } = parseArguments({
    // As in Go, a boolean flag needs no value.
    args: args.map((arg) => (arg === '--leader-elect' ? '--leader-elect=true' : arg)),
    options: Object.fromEntries(Object.keys(FLAGS).map((name) => [name, { type: 'string' as const }])),
  });
  const flags = Object.entries<Option & { readonly fallback?: string }>(FLAGS);
  const read = flags.map(([name, { variables = [], fallback }]) => {
    const [variable = name.toUpperCase().replaceAll('-', '_')] = variables;
    return [name, values[name] ?? (env[variable] || fallback)] as const;
  });
  return Object.fromEntries(read) as Values;
}

function leaderElection(values: Values, env: Environment) {
  const { 'leader-elect': elect, 'leader-election-id': name = '' } = values;
  if (elect === 'false') return undefined;
  if (elect !== 'true') rejectFlag('leader-elect', elect, 'true or false');
  if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name)) {
    rejectFlag('leader-election-id', name, 'the name of a Lease');
  }
  const duration = (flag: FlagName, fallbackMs: number) => {
    const text = values[flag];
    if (text === undefined) return fallbackMs;
    return parseDuration(text) ?? rejectFlag(flag, text, 'a duration such as 15s');
  };
  return {
    lease: { namespace: leaseNamespace(values['leader-election-namespace'], env), name },
    timing: {
      leaseDurationMs: duration('leader-election-lease-duration', DEFAULT_LEASE_TIMING.leaseDurationMs),
      renewDeadlineMs: duration('leader-election-renew-deadline', DEFAULT_LEASE_TIMING.renewDeadlineMs),
      retryPeriodMs: duration('leader-election-retry-period', DEFAULT_LEASE_TIMING.retryPeriodMs),
    },
  };
}

function addressIn(values: Values, flag: FlagName): ListenAddress | undefined {
  const { [flag]: text = '0' } = values;
  if (text === '0') return undefined;
  return (
    parseAddress(text) ?? rejectFlag(flag, text, 'an address such as :8081 or 127.0.0.1:8081, or 0 for none')
  );
}

/**
 * Rejects a flag's value and names the expected form.
 * @throws OperatorError Usage
 */
function rejectFlag(flag: FlagName, text: string | undefined, form: string): never {
  throw usageError(`--${flag} must be ${form}, not '${text}'.`);
}

/**
 * Returns the Lease's namespace. It never comes from a kubeconfig, because operators on different machines
 * must all use the same Lease.
 * @throws OperatorError Usage
 */
export function leaseNamespace(
  given: string | undefined,
  env: Environment,
  readInCluster: () => string | undefined = inClusterNamespace,
): string {
  const namespace = given || env.POD_NAMESPACE || readInCluster();
  if (namespace) return namespace;
  throw usageError(
    'Leader election needs a namespace for its Lease: give --leader-election-namespace, or --leader-elect=false if this is the only operator.',
  );
}

function inClusterNamespace(): string | undefined {
  try {
    return readFileSync(IN_CLUSTER_FILE, 'utf8').trim() || undefined;
  } catch {
    return undefined;
  }
}
