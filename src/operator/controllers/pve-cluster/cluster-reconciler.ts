import {
  type ConditionUpdate,
  findCondition,
  initialConditions,
  withConditions,
} from '../../../api/condition-updates.ts';
import { outcomeOfError } from '../../../api/error-outcomes.ts';
import type { PveClusterStatus } from '../../../api/generated/pve-cluster.ts';
import { requestAnnotation } from '../../../api/request-annotation.ts';
import { REQUESTED_AT, SAME_CLUSTER } from '../../../api/resource.ts';
import { VERSION } from '../../../api/version.ts';
import { parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { EventRecorder, ObjectEvent } from '../../../kubernetes/events/event-recorder.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { statusEquals } from '../../../kubernetes/runtime/status-writer.ts';
import { withJitter } from '../../../lib/backoff.ts';
import { parseDuration } from '../../../lib/duration.ts';
import { isOperatorError, OperatorError } from '../../../lib/errors.ts';
import type { Logger } from '../../../lib/logger.ts';
import { isLongWait } from '../../../lib/long-wait.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { CLEARED_HISTORY } from '../../../migrations/record/cluster-history.ts';
import { withConfirmedChange, withFingerprints } from '../../../proxmox/access/identity.ts';
import { MissingPrivilegesError } from '../../../proxmox/access/missing-privileges.ts';
import { readConnection } from '../../../resources/credentials.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../../../resources/kinds.ts';
import { createStatusRecord, type StatusRecord } from '../../../resources/status-record.ts';
import { fateOfRecords } from '../../coordination/cluster-change.ts';
import type { ClusterState } from '../../coordination/cluster-directory.ts';
import { findNodes } from '../../kubernetes-nodes/discovery/find-nodes.ts';
import { nodesStatus } from '../../kubernetes-nodes/discovery/nodes-status.ts';
import { asProgress, mayDependencyArrive } from '../shared/late-dependency.ts';
import { runReconcile } from '../shared/run-reconcile.ts';
import type { Services } from '../shared/services.ts';
import {
  CLUSTER_CONDITION_TYPES,
  clusterProblemOf,
  failedProbeConditions,
  olderDuplicate,
  probedConditions,
} from './cluster-conditions.ts';
import { findNodeEvents } from './node-events.ts';

/** The result of a successful or failed probe. */
interface ProbeResult {
  readonly state: ClusterState;
  readonly conditions: readonly ConditionUpdate[];
  /** The status fields to update. Fields that a failed probe could not read keep their values. */
  readonly statusFields: PveClusterStatus;
  /** Whether a user must fix the credentials, their privileges or the certificates. */
  readonly needsCorrection: boolean;
  readonly nodeEvents?: readonly ObjectEvent[];
  readonly hasFailed?: true;
}

/** The CRD's limit for `status.nodes.offline`. */
const MAX_OFFLINE_NODES = 128;
/** The reasons with which a true condition carries a warning. */
const RISKS: readonly string[] = ['CertificateUnverified', 'SecretUnbound', 'TokenExpiring'];
const DELETION_POLL_MS = 10_000;
const PROBE_JITTER = 0.1;
/**
 * The probe interval while a user has to fix the credentials Secret. The operator polls instead of watching,
 * because the permission to watch Secrets would let it read every Secret.
 */
const STALLED_PROBE_INTERVAL_MS = 10_000;

/**
 * Probes one PveCluster. Publishes the result in the status, and in the in-memory `ClusterDirectory` that the
 * other controllers read.
 */
export async function reconcileCluster(
  key: string,
  context: ReconcileContext,
  services: Services,
): Promise<ReconcileResult> {
  const { namespace, name } = parseKey(key);
  const { client, clusters, connections, maintenanceScratches, clock } = services;
  const { signal, logger } = context;
  const object = await client.get<StoredCluster>(PVE_CLUSTERS, namespace, name, signal);
  if (!object || object.metadata.deletionTimestamp !== undefined) {
    // A maintenance may still need the connection to restart the guests that a node reboot has shut down.
    if (maintenanceScratches.needCluster(key, clock.now()))
      return { kind: 'RequeueAfter', milliseconds: DELETION_POLL_MS };
    clusters.directory.delete(key);
    await connections.close(key);
    return { kind: 'Done' };
  }
  const record: ClusterRecord = createStatusRecord(services, context, {
    kind: PVE_CLUSTERS,
    object,
    beforeWrite: (status) => ({ ...status, operatorVersion: VERSION }),
  });
  const publish = (result: ProbeResult) => publishResult(key, record, result, services, logger);
  return await runReconcile(context, record, {
    initialConditions: initialConditions(
      'The operator has not probed the cluster yet.',
      CLUSTER_CONDITION_TYPES,
    ),
    reconcile: async () => publish(await probe(key, record, services, signal)),
    fail: (error) => publish(failedProbeResult(error, record.object, clock.now())),
  });
}

type ClusterRecord = StatusRecord<StoredCluster, PveClusterStatus>;

/** Publishes a probe result and returns when the next probe is due. */
async function publishResult(
  key: string,
  record: ClusterRecord,
  result: ProbeResult,
  { clusters, clock, random, events, kubernetesNodes, stopKeeper }: Services,
  logger: Logger,
): Promise<ReconcileResult> {
  const before = record.object;
  clusters.directory.set(key, result.state);
  const { generation = 0 } = before.metadata;
  const request = requestAnnotation(before.metadata, REQUESTED_AT);
  const kubernetes = nodesStatus(kubernetesNodes, key);
  await record.store((stored) => {
    const { lastProbeTime: _, ...previous } = stored;
    const {
      activeEndpoint: __,
      lastHandledReconcileAt: ___,
      kubernetes: ____,
      stops: _____,
      tokenExpirationTime,
      ...known
    } = previous;
    const stops = stopKeeper.expireStops({ ...before, status: stored });
    const updated: PveClusterStatus = {
      ...known,
      // After a failed probe, the last known expiry may be its explanation.
      ...(result.hasFailed && tokenExpirationTime !== undefined && { tokenExpirationTime }),
      observedGeneration: generation,
      ...(request !== undefined && { lastHandledReconcileAt: request }),
      ...(kubernetes && { kubernetes }),
      ...(stops.length > 0 && { stops }),
      ...result.statusFields,
      conditions: withConditions(stored.conditions, result.conditions, generation, clock.now()),
    };
    // Skip the status write if only `lastProbeTime` would change.
    return statusEquals(updated, previous) ? stored : { ...updated, lastProbeTime: formatTime(clock.now()) };
  });
  for (const event of result.nodeEvents ?? []) events.record(record.object, event);
  announce(before, record.object, events, logger);
  const interval = parseDuration(before.spec.probeInterval) ?? 60_000;
  const { lastTransitionTime = '' } = findCondition(record.status.conditions, 'Ready') ?? {};
  const probesSooner = result.needsCorrection && !isLongWait(clock.now() - Date.parse(lastTransitionTime));
  const delayMs = probesSooner ? Math.min(interval, STALLED_PROBE_INTERVAL_MS) : interval;
  const milliseconds = withJitter(delayMs, PROBE_JITTER, random);
  if (!result.hasFailed) return { kind: 'RequeueAfter', milliseconds };
  // Retry with backoff: most failures are brief, and policies are blocked until a probe succeeds.
  return { kind: 'Retry', withinMs: milliseconds, failure: result.needsCorrection ? 'Stalled' : 'Failed' };
}

async function probe(
  key: string,
  record: ClusterRecord,
  services: Services,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const cluster = record.object;
  const requestTimeoutMs = parseDuration(cluster.spec.requestTimeout);
  if (requestTimeoutMs === undefined) {
    const message = `\`spec.requestTimeout\` is '${cluster.spec.requestTimeout}', it must be a duration such as '35s'`;
    throw new OperatorError('InvalidSpec', message);
  }
  const { unbound, ...connection } = await readConnection(services.client, cluster, signal);
  const request = requestAnnotation(cluster.metadata, REQUESTED_AT);
  const owned = { ...connection, requestTimeoutMs, tenant: cluster.metadata.namespace };
  const proxmox = await services.connections.open(key, owned, request);
  const probe = withConfirmedChange(
    withFingerprints(await proxmox.probe(signal), connection.caCertificates),
    cluster.metadata.annotations?.[SAME_CLUSTER],
  );
  const { identity, identityProven, formerIdentities, version, guests, missingPrivileges, offlineNodes } =
    probe;
  const storedIdentity = cluster.status?.identity ?? services.harmKeeper.identityOfCopies(key);
  if (fateOfRecords(cluster, storedIdentity, probe) === 'Discard') {
    await services.guestWatches.store(key, identity, { lists: () => ({}), history: () => CLEARED_HISTORY });
    // The identity is stored before any work starts, or the next probe would discard that work's records too.
    await record.storeWithRetry((status) => ({ ...status, identity }));
  }
  services.clusters.directory.bootTimes.set(key, probe.bootTimes);
  const offline = offlineNodes.slice(0, MAX_OFFLINE_NODES);
  const nodes = { ...probe.nodes, ...(offline.length > 0 && { offline }) };
  const tokenExpiresAt = await proxmox.readTokenExpiry(probe.proxmoxTime, signal);
  const problem = clusterProblemOf(
    cluster.metadata.name,
    probe,
    olderDuplicate(cluster, probe, services.caches.clusters.list()),
  );
  const { namespace, name, uid, generation = 0 } = cluster.metadata;
  const reachable = { identity, identityProven, formerIdentities, proxmox };
  const { activeEndpoint } = proxmox;
  // Find out which guests are Kubernetes nodes before any policy plans migrations. A guest must not migrate
  // while its Node is not Ready.
  if (!services.kubernetesNodes.has(key)) await findNodes(key, proxmox, services, signal);
  for (const listener of services.probeListeners)
    await listener({ namespace, name, uid, ...reachable }, signal);
  return {
    state: problem
      ? { kind: 'NotReady', uid, generation, ...problem, reachable }
      : { kind: 'Ready', uid, generation, offlineNodes, bootedNodes: probe.bootedNodes, ...reachable },
    conditions: probedConditions(probe, problem, {
      unverified: skipsVerification(cluster),
      unbound,
      tokenExpiresAt,
    }),
    statusFields: {
      identity,
      version,
      nodes,
      nodesOnline: `${nodes.online}/${nodes.total}`,
      guests,
      missingPrivileges,
      ...(activeEndpoint !== undefined && { activeEndpoint }),
      ...(tokenExpiresAt !== undefined && { tokenExpirationTime: formatTime(tokenExpiresAt) }),
    },
    needsCorrection: problem?.reason === 'Forbidden',
    nodeEvents: await findNodeEvents(
      cluster,
      { ...probe, offlineNodes: offline },
      { proxmox, caches: services.caches },
      signal,
    ),
  };
}

function failedProbeResult(error: unknown, cluster: StoredCluster, now: number): ProbeResult {
  const { reason, message, stalled } = outcomeOfError(error);
  const { uid, generation = 0 } = cluster.metadata;
  const { activeEndpoint } = cluster.status ?? {};
  // An endpoint that rejects the credentials is still reachable.
  const hasResponded = isOperatorError(error, 'Unauthorized', 'Forbidden');
  const failed = failedProbeConditions(error, skipsVerification(cluster));
  const isLate = reason === 'CredentialsNotFound' && mayDependencyArrive(cluster, now);
  return {
    state: { kind: 'NotReady', uid, generation, reason, message },
    conditions: isLate ? asProgress(failed, message) : failed,
    statusFields: {
      ...(hasResponded && activeEndpoint !== undefined && { activeEndpoint }),
      ...(error instanceof MissingPrivilegesError && { missingPrivileges: error.missing }),
    },
    needsCorrection: stalled,
    hasFailed: true,
  };
}

/**
 * Whether certificate verification is skipped. A CA or fingerprints override `insecureSkipVerify`, although
 * the API server normally rejects that combination.
 */
function skipsVerification({ spec }: StoredCluster): boolean {
  const { caRef, fingerprints = [], insecureSkipVerify = false } = spec.tls ?? {};
  return insecureSkipVerify && caRef === undefined && fingerprints.length === 0;
}

/**
 * Records an Event and logs a line when `Ready` changes its status or reason, or when a risk appears.
 */
function announce(before: StoredCluster, after: StoredCluster, events: EventRecorder, logger: Logger): void {
  const changeOf = (type: 'Ready' | 'Reachable' | 'Authorized') => {
    const previous = findCondition(before.status?.conditions, type);
    const current = findCondition(after.status?.conditions, type);
    return previous?.status === current?.status && previous?.reason === current?.reason ? undefined : current;
  };
  for (const risk of [changeOf('Reachable'), changeOf('Authorized')]) {
    if (!risk || !RISKS.includes(risk.reason)) continue;
    const { reason, message } = risk;
    events.record(after, { type: 'Warning', reason, action: 'Probe', message });
    // The Proxmox client logs CertificateUnverified itself.
    if (reason === 'SecretUnbound')
      logger.warn({ reason, detail: message }, 'Credentials are not bound to certificates');
    if (reason === 'TokenExpiring') logger.warn({ reason, detail: message }, 'Token expires soon');
  }
  const ready = changeOf('Ready');
  if (!ready) return;
  const { reason, message } = ready;
  const isReady = ready.status === 'True';
  const type = isReady ? 'Normal' : 'Warning';
  events.record(after, { type, reason: isReady ? 'Ready' : reason, action: 'Probe', message });
  if (isReady) logger.info({ reason, detail: message }, 'Cluster is ready');
  else logger.warn({ reason, detail: message }, 'Cluster is not ready');
}
