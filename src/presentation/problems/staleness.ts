import { findCondition } from '../../api/condition-updates.ts';
import { waitingGate } from '../../api/gates.ts';
import { isInProgress } from '../../api/node-states.ts';
import { isSuspended } from '../../api/suspension.ts';
import { parseDuration } from '../../lib/duration.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import type { ProblemView } from '../cluster-view.ts';
import { notReconciledMessage } from '../readiness.ts';

/** How late an evaluation may be. This leaves time for an operator restart and a slow plan. */
const MAX_DELAY_MS = 180_000;
/** How long a new object may go without a status. */
const FIRST_STATUS_TIMEOUT_MS = 30_000;
/** How long an operator may still write after its last Lease renewal. */
const LEASE_GRACE_MS = 30_000;
/**
 * How long a maintenance may make no progress before its status is reported as possibly stale. This applies
 * only if there is no other evidence that the operator is running.
 */
const MAX_SILENCE_MS = 900_000;

const ADVICE = "Check the operator's pod and its log.";

/** Returns the problems that suggest that no operator is updating the cluster's status. */
export function stalenessProblems(facts: ClusterFacts, now: number): readonly ProblemView[] {
  const problem = expiredLease(facts) ?? overdueEvaluation(facts, now) ?? silentMaintenance(facts, now);
  return problem ? [problem] : unreconciledObjects(facts, now);
}

/**
 * Appends a caveat to a message if the Lease's state is unknown, because a dead operator then goes unnoticed
 * until an evaluation is overdue. Without a policy nothing becomes overdue, so a missing Lease counts too.
 */
export function withLeaseCaveat(message: string, { policy, lease }: ClusterFacts): string {
  const isUnknown = lease === undefined ? policy === undefined : lease.kind === 'Unknown';
  if (!isUnknown) return message;
  return `${message} It is unknown whether the operator is running, so this may be stale.`.trimStart();
}

function expiredLease({ lease, policy, cluster }: ClusterFacts): ProblemView | undefined {
  if (lease?.kind !== 'Expired') return undefined;
  const writtenAt = latest([policy?.status?.lastEvaluationTime, cluster?.status?.lastProbeTime]);
  // Ignore the expired Lease if a status was written after it expired. An operator is then running, and the
  // Lease is a leftover from another installation.
  if (writtenAt > Date.parse(lease.renewTime) + LEASE_GRACE_MS) return undefined;
  return {
    kind: 'Stale',
    severity: 'Critical',
    title: 'The operator is not running',
    message: `Its Lease has expired, so this status is stale. ${ADVICE}`,
    since: lease.renewTime,
  };
}

function overdueEvaluation(
  { policy, lease, statusChangedAt = 0 }: ClusterFacts,
  now: number,
): ProblemView | undefined {
  if (policy?.status?.nextEvaluationTime === undefined) return undefined;
  const { nextEvaluationTime, lastEvaluationTime, activity, migrations = [], history = [] } = policy.status;
  const times = [lastEvaluationTime, history[0]?.endTime, ...migrations.map(({ intentTime }) => intentTime)];
  const activeAt = Math.max(statusChangedAt, latest(times));
  const delayMs = now - Math.max(activeAt, Date.parse(nextEvaluationTime));
  if (delayMs <= MAX_DELAY_MS) return undefined;
  const stale = { kind: 'Stale', since: activeAt > 0 ? formatTime(activeAt) : nextEvaluationTime } as const;
  if (activity !== 'Migrating' && migrations.length === 0) {
    return {
      ...stale,
      severity: 'Critical',
      title: 'The status is stale',
      message: `An evaluation is overdue. ${ADVICE}`,
    };
  }
  // The operator does not evaluate a policy while its migrations run. Only the Lease can then distinguish a
  // slow migration from a dead operator.
  const timeoutMs = parseDuration(policy.spec.migration.timeout) ?? 0;
  const isTracked = delayMs <= timeoutMs || migrations.some(({ state }) => state === 'Overdue');
  if (lease?.kind === 'Live' && isTracked) return undefined;
  return {
    ...stale,
    severity: 'Warning',
    title: 'The status may be stale',
    message: `Either a migration is slow, or the operator has stopped. ${ADVICE}`,
  };
}

/**
 * Reports a maintenance that has made no progress for too long. Without a policy or a live Lease, nothing
 * else shows whether the operator is running.
 */
function silentMaintenance(
  { policy, lease, maintenances }: ClusterFacts,
  now: number,
): ProblemView | undefined {
  if (policy || lease?.kind === 'Live') return undefined;
  const times = maintenances.flatMap((maintenance) => {
    const { nodes = [], migrations = [], history = [] } = maintenance.status ?? {};
    const active = nodes.find(isInProgress);
    if (!active || waitingGate(maintenance) || (isSuspended(maintenance) && active.state === 'Draining'))
      return [];
    return [active.since, history[0]?.endTime, ...migrations.map(({ intentTime }) => intentTime)];
  });
  const activeAt = latest(times);
  if (activeAt === 0 || now - activeAt <= MAX_SILENCE_MS) return undefined;
  return {
    kind: 'Stale',
    severity: 'Warning',
    title: 'The status may be stale',
    message: `Either a maintenance is slow, or the operator has stopped. ${ADVICE}`,
    since: formatTime(activeAt),
  };
}

function unreconciledObjects(
  { policy, cluster, maintenances }: ClusterFacts,
  now: number,
): readonly ProblemView[] {
  const objects = [
    policy ? { object: policy, subject: 'this policy' } : { object: cluster, subject: 'this cluster' },
    ...maintenances.map((object) => ({ object, subject: `maintenance ${object.metadata.name}` })),
  ];
  const found = objects.find(
    ({ object }) =>
      object !== undefined &&
      findCondition(object.status?.conditions, 'Ready') === undefined &&
      now - latest([object.metadata?.creationTimestamp]) > FIRST_STATUS_TIMEOUT_MS,
  );
  if (!found) return [];
  const message = notReconciledMessage(found.subject);
  return [{ kind: 'NoOperator', severity: 'Critical', title: 'No operator responds', message }];
}

/** Returns the latest of some RFC 3339 times in milliseconds since the epoch, or 0 if there is none. */
function latest(times: readonly (string | undefined)[]): number {
  return Math.max(0, ...times.map((time = '') => Date.parse(time) || 0));
}
