import type { ConditionUpdate } from '../../../api/condition-updates.ts';
import { type ErrorOutcome, outcomeOfError, withWayOut } from '../../../api/error-outcomes.ts';
import type { StatusUpdate } from '../../../api/status-store.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { statusEquals } from '../../../kubernetes/runtime/status-writer.ts';
import { WORK_ENDED } from '../../../lib/abort.ts';
import type { Clock } from '../../../lib/clock.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { type Logger, logIfUnexpected } from '../../../lib/logger.ts';
import { clusterKeyOf, type StoredMaintenance, type StoredPolicy } from '../../../resources/kinds.ts';
import type { Status, StatusRecord } from '../../../resources/status-record.ts';
import type { Suspension } from '../../../resources/suspension-status.ts';
import type { ClusterSource } from '../../coordination/find-cluster.ts';
import type { ObjectScratch } from '../../coordination/object-scratch.ts';
import type { StopKeeper } from '../../coordination/stop-keeper.ts';
import { asProgress, LATE_DEPENDENCY_POLL_MS, mayDependencyArrive } from './late-dependency.ts';

/** The kind-specific parts of a reconcile. */
interface ReconcileHandlers {
  /** The conditions to store before an object's first reconcile. */
  readonly initialConditions: readonly ConditionUpdate[];
  /**
   * Reconciles the object. Errors that concern the object are passed to `fail`.
   *
   * @param ended Aborted when the reconcile has ended and no longer needs the data that it read.
   */
  reconcile(ended: AbortSignal): Promise<ReconcileResult>;
  /** Stores the error in the status and returns when to retry. */
  fail(error: unknown): Promise<ReconcileResult>;
}

/**
 * The errors that the API server or the operator itself causes. They are not stored in the object's status,
 * but rethrown so that the work queue retries.
 */
const REQUEUED_ERRORS = [
  'Conflict',
  'ObjectGone',
  'ApiServerUnavailable',
  'ApiServerRefused',
  'MemoryShort',
] as const;

/** Whether the work queue retries after this error, which the status does not report. */
export function isRequeued(error: unknown): boolean {
  return isOperatorError(error, ...REQUEUED_ERRORS);
}

/** Runs a reconcile with the initial conditions and error handling that all kinds share. */
export async function runReconcile(
  { signal, stopSignal, logger }: ReconcileContext,
  { status, storeConditions }: Pick<StatusRecord<object, Status>, 'status' | 'storeConditions'>,
  { initialConditions, reconcile, fail }: ReconcileHandlers,
): Promise<ReconcileResult> {
  const ended = new AbortController();
  try {
    if (status.conditions === undefined) await storeConditions(initialConditions);
    return await reconcile(ended.signal);
  } catch (error) {
    if (stopSignal.aborted || isRequeued(error)) throw error;
    const cause = signal.aborted ? signal.reason : error;
    logIfUnexpected(logger, cause);
    return await fail(cause);
  } finally {
    ended.abort(WORK_ENDED);
  }
}

/**
 * Stores `status.suspension` if a stop or `spec.suspend` was set or cleared, or a stop is inherited. Commands wait
 * for that, so it comes before any request to Proxmox.
 */
export async function confirmSuspension<S extends { readonly suspension?: Suspension }>(
  record: Pick<StatusRecord<StoredPolicy | StoredMaintenance, S>, 'object' | 'store'>,
  stopKeeper: StopKeeper,
  signal: AbortSignal,
): Promise<void> {
  const suspension = await stopKeeper.keep(record.object, signal);
  // The record removes an ended suspension from every status that it writes.
  if (!statusEquals(suspension, record.object.status?.suspension))
    await record.store((status) => (suspension?.inheritedFrom ? { ...status, suspension } : status));
}

interface FailureContext<S> {
  readonly clock: Pick<Clock, 'now'>;
  readonly record: Pick<StatusRecord<StoredPolicy | StoredMaintenance, S>, 'object' | 'storeConditions'>;
  readonly scratch: Pick<ObjectScratch, 'announcedFailure'>;
  readonly announce: { failed(failure: ErrorOutcome): void };
  readonly clusters: ClusterSource;
  readonly logger: Logger;
}

interface FailureReport<S> {
  /** The log message, such as `Could not evaluate policy`. */
  readonly logMessage: string;
  readonly conditions: readonly ConditionUpdate[];
  readonly change: StatusUpdate<S>;
  /** The maximum delay before the retry. If undefined, only the queue's exponential backoff applies. */
  readonly withinMs: number | undefined;
}

/**
 * Stores a failed reconcile in the status of a policy or a maintenance. Records an Event and a log line
 * unless the failure is a repeat. Requests a probe after a connection error.
 */
export async function storeFailure<S>(
  { record, scratch, announce, clusters, clock, logger }: FailureContext<S>,
  error: unknown,
  { logMessage, conditions, change, withinMs }: FailureReport<S>,
): Promise<ReconcileResult> {
  const failure = outcomeOfError(error);
  const { reason, message, level, stalled } = failure;
  const { object } = record;
  if (isOperatorError(error, 'Unreachable', 'CertificateUntrusted', 'Unauthorized'))
    clusters.directory.requestProbe(clusterKeyOf(object));
  const cluster = clusters.directory.get(clusterKeyOf(object));
  const lacksSecret = cluster?.kind === 'NotReady' && cluster.reason === 'CredentialsNotFound';
  const isMissing = reason === 'ClusterNotFound' || (reason === 'ClusterNotReady' && lacksSecret);
  // A maintenance that has listed its nodes has had its cluster, and may have guests to start by hand.
  const hasBegun = object.kind === 'NodeMaintenance' && object.status?.nodes !== undefined;
  const isLate = isMissing && !hasBegun && mayDependencyArrive(object, clock.now());
  await record.storeConditions(isLate ? asProgress(conditions, message) : conditions, change);
  const announced = `${reason}: ${message}`;
  if (scratch.announcedFailure !== announced) {
    scratch.announcedFailure = announced;
    announce.failed(withWayOut(failure));
    logger[level]({ reason, detail: message }, logMessage);
  }
  if (isLate) return { kind: 'Retry', failure: 'Failed', withinMs: LATE_DEPENDENCY_POLL_MS };
  return {
    kind: 'Retry',
    failure: stalled ? 'Stalled' : 'Failed',
    ...(withinMs !== undefined && { withinMs }),
  };
}
