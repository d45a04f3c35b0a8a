import { failedConditions } from '../../../api/condition-updates.ts';
import { outcomeOfError, withWayOut } from '../../../api/error-outcomes.ts';
import { handledRequest } from '../../../api/request-annotation.ts';
import { isSuspended } from '../../../api/suspension.ts';
import { describeWait } from '../../../api/wait.ts';
import type { ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { isOperatorError, messageOf } from '../../../lib/errors.ts';
import { isLongWait, LONG_POLL_MS } from '../../../lib/long-wait.ts';
import { present } from '../../../lib/text/listing.ts';
import { asSentence } from '../../../lib/text/sentence.ts';
import { releaseHold } from '../../../maintenance/hold/hold-parts.ts';
import { dropPendingMoves } from '../../../maintenance/moves/give-up-timer.ts';
import { REBOOT_POLL_MS, timeoutOf } from '../../../maintenance/state/maintenance-context.ts';
import { activeNode, rebootingNode } from '../../../maintenance/state/node-entries.ts';
import { howToStart } from '../../../maintenance/status/maintenance-conditions.ts';
import { stopCommand } from '../../../resources/suspension-status.ts';
import { peerKey } from '../../coordination/peers.ts';
import { clusterOfReboot } from '../../maintenance-lifecycle/clean-up.ts';
import type { ObjectContext } from '../../maintenance-lifecycle/maintenance-services.ts';
import { storeFailure } from '../shared/run-reconcile.ts';

/**
 * Stores the error that ended a reconcile in the status. The regular timeout checks do not run while
 * reconciles fail. This function therefore sets `Stalled` if a node is in progress and reconciles have been
 * failing for longer than `timeouts.reboot`.
 */
export async function storeFailedReconcile(context: ObjectContext, error: unknown): Promise<ReconcileResult> {
  const { record, scratch, clock, announce, clusters, graceSignal } = context;
  const { spec, metadata } = record.object;
  const runScratch = context.scratches.of(record.object);
  const rebooting = rebootingNode(record.status);
  dropPendingMoves({ scratch, migrations: { scratch: runScratch, announce } }, messageOf(error));
  if (!rebooting) context.clusterLocks.release(peerKey(record.object));
  scratch.failingSince ??= clock.monotonic();
  const shouldRelease = isSuspended(record.object) || isOperatorError(error, 'ClusterNotFound');
  // Release the reboot lock and cordons with `graceSignal`, because the reconcile's own signal is already
  // aborted if the reconcile timed out.
  const releaseFailure =
    shouldRelease && !rebooting && record.status.hold
      ? await releaseHold(
          { ...context, signal: graceSignal },
          clusterOfReboot(record.object, clusters)?.proxmox,
        )
      : undefined;
  const { hold, reboot, nodes = [] } = record.status;
  const isHolding = hold !== undefined || rebooting !== undefined;
  const isOverdue = isHolding && clock.monotonic() - scratch.failingSince > timeoutOf(spec, 'reboot');
  const needsUser =
    isOverdue || releaseFailure?.stalled === true || nodes.some(({ state }) => state === 'Failed');
  const howToRelease =
    isOverdue &&
    !rebooting &&
    !shouldRelease &&
    `To release the lock and any cordons meanwhile: \`${stopCommand(record.object)}\`.`;
  const failure = withWayOut(outcomeOfError(error));
  const stalled = failure.stalled || needsUser;
  const advice = present([
    releaseFailure && describeWait(releaseFailure),
    stalled && howToStart(reboot),
    howToRelease,
  ]).join(' ');
  const message = advice ? describeWait({ cause: asSentence(failure.message), advice }) : failure.message;
  const isLong = isLongWait(clock.monotonic() - scratch.failingSince);
  const retry = await storeFailure({ ...context, scratch: runScratch }, error, {
    logMessage: 'Could not maintain nodes',
    conditions: failedConditions({ ...failure, stalled, message }, ['Complete']),
    change: ({ node: _, ...status }) => ({
      ...status,
      ...handledRequest(metadata),
      observedGeneration: metadata.generation ?? 0,
      // Clear `status.node` unless a node is rebooting, so that policies do not wait for a failing
      // maintenance.
      ...(rebooting && { node: rebooting.name }),
    }),
    withinMs: isHolding || activeNode(record.status) ? REBOOT_POLL_MS : undefined,
  });
  if (!isLong) return retry;
  return {
    kind: 'RequeueAfter',
    milliseconds: LONG_POLL_MS.failingWork,
    failure: failure.stalled ? 'Stalled' : 'Failed',
  };
}
