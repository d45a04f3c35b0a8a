import { readFileSync } from 'node:fs';
import { parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import { DEFAULT_LEASE_TIMING } from '../../kubernetes/leader/lease-timing.ts';
import { parseDuration } from '../../lib/duration.ts';
import type { Environment } from '../../lib/environment.ts';
import { usageError } from '../../lib/errors.ts';
import { ZONES } from '../../operator/kubernetes-nodes/model/node-labels.ts';
import {
  checkedValue,
  type OptionFormat,
  type OptionTable,
  optionsInEnvironment,
  parseOptions,
  patternFormat,
} from '../option-table.ts';
import { parseAddress } from './http-server.ts';

/** Kubernetes writes the pod's namespace here. */
const IN_CLUSTER_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/namespace';

const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;

const ADDRESS: OptionFormat = {
  name: 'an address such as :8081 or 127.0.0.1:8081, or 0 for none',
  matches: (text) => text === '0' || parseAddress(text) !== undefined,
};
const CONFIG_MAP = patternFormat(
  'the namespace and name of a ConfigMap, such as pve-cslb-system/checkpoints',
  /^([a-z0-9][-a-z0-9]{0,62}\/[a-z0-9][-a-z0-9.]{0,252})?$/,
);
const LEASE_NAME = patternFormat('the name of a Lease', /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/);
const DURATION: OptionFormat = {
  name: 'a duration such as 15s',
  matches: (text) => parseDuration(text) !== undefined,
};

/** The operator's flags. Each has an environment variable: `LOG_LEVEL` for `--log-level`. */
export const FLAGS = {
  kubeconfig: { value: 'FILE', help: 'default: ~/.kube/config, or the ServiceAccount of the pod' },
  context: {
    value: 'NAME',
    variables: ['KUBE_CONTEXT'],
    help: 'a context of the kubeconfig; default: its current one',
  },
  'watch-namespaces': { value: 'NAMES', help: 'the namespaces to watch, separated by commas; default: all' },
  'log-level': {
    value: 'LEVEL',
    choices: LOG_LEVELS,
    form: {
      name: `one of ${LOG_LEVELS.join(', ')}`,
      matches: (text) => LOG_LEVELS.some((each) => each === text),
    },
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
    value: 'SOURCE',
    choices: ZONES,
    form: { name: ZONES.join(' or '), matches: (text) => ['', ...ZONES].includes(text) },
    help: 'set topology.kubernetes.io/zone on labelled Nodes from their Host or Domain; default: leave it alone',
  },
  'checkpoint-configmap': {
    value: 'NAMESPACE/NAME',
    form: CONFIG_MAP,
    help: 'an existing ConfigMap that records what deleted NodeMaintenances have left to clean up; default: memory only',
  },
  'health-address': {
    value: 'ADDRESS',
    form: ADDRESS,
    help: 'where /healthz and /readyz are served, 0 to disable; default :8081',
  },
  'metrics-address': {
    value: 'ADDRESS',
    form: ADDRESS,
    help: 'where /metrics is served, 0 to disable; default :8080',
  },
  'leader-elect': {
    help: 'use leader election (the default); set --leader-elect=false only for a single replica',
  },
  'leader-election-namespace': {
    value: 'NAME',
    help: "the namespace of the Lease; default: POD_NAMESPACE, or the pod's own",
  },
  'leader-election-id': {
    value: 'NAME',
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
} as const satisfies OptionTable;

type Values = Readonly<Partial<Record<keyof typeof FLAGS, string>>>;
export type OperatorFlags = ReturnType<typeof readFlags>;

/**
 * Reads and validates the flags from the command line and the environment.
 * @throws OperatorError Usage
 */
export function readFlags(args: readonly string[], env: Environment) {
  const values = readValues(args, env);
  const { kubeconfig, context, 'evict-pods': evictPods, 'checkpoint-configmap': configMap } = values;
  const labelled = namesIn(values['label-nodes']);
  const zone = ZONES.find((known) => known === values['zone-label']);
  return {
    ...(kubeconfig ? { kubeconfig } : {}),
    ...(context ? { context } : {}),
    namespaces: namesIn(values['watch-namespaces']),
    logLevel: LOG_LEVELS.find((known) => known === values['log-level']) ?? 'info',
    ...(labelled.length > 0 && { nodeLabels: { namespaces: labelled, zone } }),
    ...(evictPods && { evictsPodsFor: namesIn(evictPods) }),
    ...(configMap && { checkpointConfigMap: parseKey(configMap) }),
    /** The leader election settings. Undefined if leader election is disabled. */
    leaderElection: values['leader-elect'] === 'false' ? undefined : leaderElection(values, env),
    /** The listen addresses. Each is undefined for `0`, which disables its server. */
    healthAddress: parseAddress(values['health-address'] ?? ':8081'),
    metricsAddress: parseAddress(values['metrics-address'] ?? ':8080'),
  };
}

function readValues(args: readonly string[], env: Environment): Values {
  // As in Go, a boolean flag may have a value.
  const form = patternFormat('true or false', /^(true|false)$/);
  const table: OptionTable = {
    ...FLAGS,
    'leader-elect': { ...FLAGS['leader-elect'], value: 'BOOLEAN', form },
  };
  const { values } = parseOptions(
    args.map((arg) => (arg === '--leader-elect' ? '--leader-elect=true' : arg)),
    table,
  );
  const unset = Object.entries(table)
    .filter(([name]) => values[name] === undefined)
    .map(([name, option]) => [name, { variables: [name.toUpperCase().replaceAll('-', '_')], ...option }]);
  return { ...optionsInEnvironment(Object.fromEntries(unset), env), ...values };
}

function namesIn(text = ''): readonly string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** The flags that this reads have no `form`, because any value is harmless without leader election. */
function leaderElection(values: Values, env: Environment) {
  const checked = (flag: keyof Values, form: OptionFormat) => {
    const text = values[flag];
    return text === undefined ? undefined : checkedValue(text, `--${flag}`, form);
  };
  const duration = (flag: keyof Values) => parseDuration(checked(flag, DURATION) ?? '');
  const name = checked('leader-election-id', LEASE_NAME) ?? 'pve-cslb-operator';
  return {
    lease: { namespace: leaseNamespace(values['leader-election-namespace'], env), name },
    timing: {
      leaseDurationMs: duration('leader-election-lease-duration') ?? DEFAULT_LEASE_TIMING.leaseDurationMs,
      renewDeadlineMs: duration('leader-election-renew-deadline') ?? DEFAULT_LEASE_TIMING.renewDeadlineMs,
      retryPeriodMs: duration('leader-election-retry-period') ?? DEFAULT_LEASE_TIMING.retryPeriodMs,
    },
  };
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
