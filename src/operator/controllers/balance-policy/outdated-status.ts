import { isDeepStrictEqual } from 'node:util';
import type { BalancePolicyStatus } from '../../../api/generated/balance-policy.ts';
import { isOperatorError, messageOf } from '../../../lib/errors.ts';
import { readStatisticsDelayMs } from '../../../migrations/outcome/settled-statistics.ts';
import { isBusy } from '../../../migrations/run/run.ts';
import { strayApproval } from '../../../policy/evaluation/approval.ts';
import { refreshLoads } from '../../../policy/evaluation/refresh-loads.ts';
import { refreshStatus } from '../../../policy/evaluation/refresh-status.ts';
import { specDuration } from '../../../policy/settings.ts';
import { SETTLE_SECONDS } from '../../../proxmox/inventory/guest-entry.ts';
import type { Situation } from '../../coordination/object-scratch.ts';
import { isRequeued } from '../shared/run-reconcile.ts';
import type { PolicyContext } from './policy-context.ts';

const FAILED_REFRESH_RETRY_MS = 60_000;

/**
 * Refreshes the status if a run has ended, a node has come or gone, a guest may have been harmed, a maintenance
 * has taken a step, or an approval for another plan was set or removed since the status was written.
 *
 * @returns The milliseconds until the refresh is possible, or undefined if the status is current.
 */
export async function refreshIfOutdated(context: PolicyContext): Promise<number | undefined> {
  const { record, scratch, clock, logger } = context;
  const { activity, nextEvaluationTime = '' } = record.status;
  const situation = context.situation();
  scratch.reportedSituation ??= situationAfterRestart(record.status);
  const { reportedSituation } = scratch;
  const isStrayReported = strayApproval(record.policy) === scratch.discardedApproval;
  if (activity !== 'Settling' && isStrayReported && isDeepStrictEqual(situation, reportedSituation)) {
    scratch.refreshAfter = undefined;
    return undefined;
  }
  // Put off the refresh for a node that has come back online, because it has no statistics yet.
  if (reportedSituation.offlineNodes.some((name) => !situation.offlineNodes.includes(name)))
    scratch.refreshAfter ??= clock.monotonic() + SETTLE_SECONDS * 1_000;
  const waitMs = (scratch.refreshAfter ?? 0) - clock.monotonic();
  if (scratch.refreshAfter !== undefined && waitMs > 0) return waitMs;
  try {
    const statsDelayMs = await readStatisticsDelayMs(context);
    if (statsDelayMs > 0) return statsDelayMs;
    await refreshStatus(context, Date.parse(nextEvaluationTime));
    markCurrent(context, situation);
    return undefined;
  } catch (error) {
    if (!isOperatorError(error) || isRequeued(error)) throw error;
    // A failed reconcile makes an evaluation due at once, so a failed refresh must not fail the reconcile.
    logger.info({ detail: messageOf(error) }, 'Could not refresh the status');
    scratch.refreshAfter = clock.monotonic() + FAILED_REFRESH_RETRY_MS;
    return FAILED_REFRESH_RETRY_MS;
  }
}

/**
 * Refreshes the loads of a policy that a harmed guest has stalled: once per interval, and at once if a user asks
 * or the situation changes. A read that fails leaves the stall as it is reported.
 */
export async function refreshWhileStalled(context: PolicyContext): Promise<void> {
  const { record, scratch, clock, logger } = context;
  if (isBusy(context)) {
    scratch.loadsReadAt = undefined;
    return;
  }
  const { spec, status, requests } = record.policy;
  const situation = context.situation();
  const ageMs = clock.monotonic() - (scratch.loadsReadAt ?? Number.NEGATIVE_INFINITY);
  const isRequested =
    requests.evaluation !== undefined && requests.evaluation !== status.lastHandledReconcileAt;
  const isOutdated =
    ageMs >= specDuration(spec.interval, 'spec.interval') ||
    !isDeepStrictEqual(situation, scratch.reportedSituation);
  if (!isRequested && !isOutdated) return;
  try {
    if ((await readStatisticsDelayMs(context)) > 0) return;
    scratch.fullNodes = await refreshLoads(context);
    scratch.reportedSituation = situation;
    scratch.loadsReadAt = clock.monotonic();
  } catch (error) {
    if (!isOperatorError(error) || isRequeued(error)) throw error;
    logger.info({ detail: messageOf(error) }, 'Could not refresh the status');
  }
}

/** Notes that the status is up to date for `situation`, which the caller must take before it reads the cluster. */
export function markCurrent({ scratch }: PolicyContext, situation: Situation): void {
  scratch.reportedSituation = situation;
  scratch.refreshAfter = undefined;
  scratch.loadsReadAt = undefined;
  scratch.fullNodes = undefined;
}

/** Returns the situation in a status that an earlier process wrote. A status does not show a maintenance's steps. */
function situationAfterRestart({ nodes = [] }: BalancePolicyStatus): Situation {
  const offlineNodes = nodes.filter(({ role }) => role === 'Offline').map(({ name }) => name);
  return { offlineNodes: offlineNodes.toSorted(), maintenanceSteps: [], possiblyHarmed: [] };
}
