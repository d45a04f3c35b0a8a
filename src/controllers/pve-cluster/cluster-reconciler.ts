import type { PveClusterStatus } from '../../api/generated/pve-cluster.ts';
import { REQUESTED_AT } from '../../api/resource.ts';
import type { ReconcileContext, ReconcileResult } from '../../kubernetes/controller.ts';
import type { EventRecorder } from '../../kubernetes/event-recorder.ts';
import { parseKey } from '../../kubernetes/kubernetes-object.ts';
import { statusEquals } from '../../kubernetes/status-writer.ts';
import { withJitter } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { parseDuration } from '../../lib/duration.ts';
import { isOperatorError, OperatorError } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { MissingPrivilegesError } from '../../proxmox/access/missing-privileges.ts';
import { type ConditionUpdate, findCondition, unseenConditions, withConditions } from '../conditions.ts';
import type { ControllerClient } from '../controller-client.ts';
import { outcomeOfError } from '../error-outcomes.ts';
import type { ProbedCluster } from '../node-maintenance/orphaned-reboot.ts';
import type {
  AnsweringCluster,
  ClusterDirectory,
  ClusterState,
} from '../physical-cluster/cluster-directory.ts';
import { reconcileInFrame } from '../reconcile-frame.ts';
import { requestIn } from '../request-annotation.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../resources.ts';
import { createStatusRecord, type StatusRecord } from '../status-record.ts';
import {
  CLUSTER_FINDINGS,
  failedProbeConditions,
  probedConditions,
  shortcomingOf,
} from './cluster-conditions.ts';
import type { Connections } from './connections.ts';
import { readConnection } from './credentials.ts';
import { olderDuplicate } from './duplicates.ts';

export interface ClusterReconcilerOptions {
  readonly client: ControllerClient;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly random: () => number;
  readonly connections: Connections;
  readonly directory: ClusterDirectory;
  /** All PveClusters in the cache. */
  readonly clusters: () => readonly StoredCluster[];
  /**
   * Whether the connection must outlive a deleted PveCluster, to restart guests that were shut down for a
   * reboot.
   */
  readonly isNeeded: (key: string) => boolean;
  /** The guests that are nodes of the operator's own Kubernetes cluster; undefined when there are none. */
  readonly kubernetesOf: (key: string) => PveClusterStatus['kubernetes'];
  /** Called after each successful probe, before policies and maintenances are notified. */
  readonly onProbed: (cluster: ProbedCluster, signal: AbortSignal) => Promise<void>;
}

/** The result of a successful or failed probe. */
interface Finding {
  readonly state: ClusterState;
  readonly conditions: readonly ConditionUpdate[];
  /** The status fields to update. Fields that a failed probe could not read keep their values. */
  readonly facts: PveClusterStatus;
  /** Whether a user must fix the credentials, their privileges or the certificates. */
  readonly needsCorrection: boolean;
  readonly failure?: { readonly error: unknown };
}

const NEEDED_POLL_MS = 10_000;
const PROBE_JITTER = 0.1;
/**
 * The probe interval while a user has to fix the Secret. The operator polls because permission to watch
 * Secrets would let it read all of them.
 */
const CORRECTED_WITHIN_MS = 10_000;

/** Probes one PveCluster, and publishes the result in its status and in the cluster directory. */
export async function reconcileCluster(
  key: string,
  context: ReconcileContext,
  options: ClusterReconcilerOptions,
): Promise<ReconcileResult> {
  const { namespace, name } = parseKey(key);
  const { client, directory, clock, random } = options;
  const { signal, stopSignal, logger } = context;
  const object = await client.get<StoredCluster>(PVE_CLUSTERS, namespace, name, signal);
  if (!object || object.metadata.deletionTimestamp !== undefined) {
    if (options.isNeeded(key)) return { kind: 'RequeueAfter', milliseconds: NEEDED_POLL_MS };
    directory.delete(key);
    await options.connections.close(key);
    return { kind: 'Done' };
  }
  const record: ClusterRecord = createStatusRecord({
    ...{ client, clock, random, logger, signal: stopSignal, graceSignal: stopSignal },
    kind: PVE_CLUSTERS,
    object,
  });
  return await reconcileInFrame(context, record, {
    unseen: unseenConditions('The operator has not probed the cluster yet.', CLUSTER_FINDINGS),
    async takeSteps() {
      const { finding, ...answering } = await probe(key, record.object, options, signal);
      await options.onProbed({ namespace, name, uid: object.metadata.uid, ...answering }, signal);
      return await tell(key, record, finding, options, logger);
    },
    fail: (error) => tell(key, record, failed(error, record.object), options, logger),
  });
}

type ClusterRecord = StatusRecord<StoredCluster, PveClusterStatus>;

/** Publishes a probe result and returns when the next probe is due. */
async function tell(
  key: string,
  record: ClusterRecord,
  finding: Finding,
  { directory, clock, random, events, kubernetesOf }: ClusterReconcilerOptions,
  logger: Logger,
): Promise<ReconcileResult> {
  const before = record.object;
  directory.set(key, finding.state);
  const { generation = 0 } = before.metadata;
  const request = requestIn(before.metadata, REQUESTED_AT);
  const kubernetes = kubernetesOf(key);
  await record.store((stored) => {
    const { lastProbeTime: _, ...then } = stored;
    const { activeEndpoint: __, lastHandledReconcileAt: ___, kubernetes: ____, ...known } = then;
    const now: PveClusterStatus = {
      ...known,
      observedGeneration: generation,
      ...(request !== undefined && { lastHandledReconcileAt: request }),
      ...(kubernetes && { kubernetes }),
      ...finding.facts,
      conditions: withConditions(stored.conditions, finding.conditions, generation, clock.now()),
    };
    // The time of the probe alone is not worth a write.
    return statusEquals(now, then) ? stored : { ...now, lastProbeTime: formatTime(clock.now()) };
  });
  announce(before, record.object, events, logger, finding.failure);
  const interval = parseDuration(before.spec.probeInterval) ?? 60_000;
  const pause = finding.needsCorrection ? Math.min(interval, CORRECTED_WITHIN_MS) : interval;
  const milliseconds = withJitter(pause, PROBE_JITTER, random);
  if (!finding.failure) return { kind: 'RequeueAfter', milliseconds };
  // Retry with backoff: most failures are brief, and policies are blocked until a probe succeeds.
  return { kind: 'Retry', withinMs: milliseconds, failure: finding.needsCorrection ? 'Stalled' : 'Failed' };
}

async function probe(
  key: string,
  cluster: StoredCluster,
  options: ClusterReconcilerOptions,
  signal: AbortSignal,
): Promise<AnsweringCluster & { readonly finding: Finding }> {
  const requestTimeoutMs = parseDuration(cluster.spec.requestTimeout);
  if (requestTimeoutMs === undefined) {
    const message = `\`spec.requestTimeout\` is '${cluster.spec.requestTimeout}', it must be a duration such as '35s'`;
    throw new OperatorError('InvalidSpec', message);
  }
  const { unbound, ...connection } = await readConnection(options.client, cluster, signal);
  const request = requestIn(cluster.metadata, REQUESTED_AT);
  const owned = { ...connection, requestTimeoutMs, tenant: cluster.metadata.namespace };
  const proxmox = await options.connections.open(key, owned, request);
  const probe = await proxmox.probe(signal);
  const { identity, identityProven, version, nodes, guests, missingPrivileges } = probe;
  const shortcoming = shortcomingOf(probe, olderDuplicate(cluster, probe, options.clusters()));
  const { uid, generation = 0 } = cluster.metadata;
  const answering = { identity, identityProven, proxmox };
  const { activeEndpoint } = proxmox;
  const finding: Finding = {
    state: shortcoming
      ? { kind: 'NotReady', uid, generation, ...shortcoming, answering }
      : { kind: 'Ready', uid, generation, ...answering },
    conditions: probedConditions(probe, shortcoming, { unverified: skipsVerification(cluster), unbound }),
    facts: {
      ...{ identity, version, nodes, guests, missingPrivileges },
      ...(activeEndpoint !== undefined && { activeEndpoint }),
    },
    needsCorrection: shortcoming?.reason === 'Forbidden',
  };
  return { ...answering, finding };
}

function failed(error: unknown, cluster: StoredCluster): Finding {
  const { reason, message, stalled } = outcomeOfError(error);
  const { uid, generation = 0 } = cluster.metadata;
  const { activeEndpoint } = cluster.status ?? {};
  // An endpoint that rejects the credentials is still reachable.
  const answers = isOperatorError(error, 'Unauthorized', 'Forbidden');
  return {
    state: { kind: 'NotReady', uid, generation, reason, message },
    conditions: failedProbeConditions(error, skipsVerification(cluster)),
    facts: {
      ...(answers && activeEndpoint !== undefined && { activeEndpoint }),
      ...(error instanceof MissingPrivilegesError && { missingPrivileges: error.missing }),
    },
    needsCorrection: stalled,
    failure: { error },
  };
}

/**
 * Whether certificates go unverified. If `insecureSkipVerify` is set together with a CA or fingerprints,
 * which the API server normally rejects, they are still verified.
 */
function skipsVerification({ spec }: StoredCluster): boolean {
  const { caRef, fingerprints = [], insecureSkipVerify = false } = spec.tls ?? {};
  return insecureSkipVerify && caRef === undefined && fingerprints.length === 0;
}

/**
 * Records an Event and logs a line when `Ready` changes its status or reason, or when an insecure setting
 * appears.
 */
function announce(
  before: StoredCluster,
  after: StoredCluster,
  events: EventRecorder,
  logger: Logger,
  failure: Finding['failure'],
): void {
  const changeOf = (type: 'Ready' | 'Reachable' | 'Authorized') => {
    const was = findCondition(before.status?.conditions, type);
    const is = findCondition(after.status?.conditions, type);
    return was?.status === is?.status && was?.reason === is?.reason ? undefined : is;
  };
  for (const risk of [changeOf('Reachable'), changeOf('Authorized')]) {
    if (risk?.reason !== 'CertificateUnverified' && risk?.reason !== 'SecretUnbound') continue;
    const { reason, message } = risk;
    events.record(after, { type: 'Warning', reason, action: 'Probe', message });
    // The Proxmox client logs CertificateUnverified itself.
    if (reason === 'SecretUnbound')
      logger.warn({ reason, detail: message }, 'Credentials are not bound to certificates');
  }
  const ready = changeOf('Ready');
  if (!ready) return;
  const { reason, message } = ready;
  const isGood = ready.status === 'True';
  const type = isGood ? 'Normal' : 'Warning';
  events.record(after, { type, reason: isGood ? 'Ready' : reason, action: 'Probe', message });
  if (isGood) logger.info({ reason, detail: message }, 'Cluster is ready');
  else logger.warn({ reason, detail: message }, 'Cluster is not ready');
  if (failure && !isOperatorError(failure.error)) {
    logger.error({ err: failure.error }, 'Unexpected error');
  }
}
