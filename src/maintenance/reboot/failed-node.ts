import { failedGate } from '../../api/gates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { requestAnnotation } from '../../api/request-annotation.ts';
import { RETRY_NODES } from '../../api/resource.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { withRetriedNodes } from '../../migrations/watch/node-trust.ts';
import { windowState } from '../../policy/windows.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { readPreRebootFacts, whyPaused } from '../drain/node-facts.ts';
import { RETRIED_GATE, withGateRetried } from '../gates/gate-outcome.ts';
import { withoutCordons } from '../hold/hold-parts.ts';
import { hasAbsentTiedGuests, homesOf, unfinishedReturn } from '../homes/guest-homes.ts';
import { forgiveFailures } from '../moves/failure-wait.ts';
import { REPEATED_RETURN } from '../return/requested-return.ts';
import { bootedOldKernel } from '../select/candidates.ts';
import { nextStep } from '../state/before-reboot.ts';
import { type MaintenanceContext, timeoutOf, WAITING_POLL_MS } from '../state/maintenance-context.ts';
import { mayBeDegraded, withoutDefect } from '../state/node-defects.ts';
import { activeNode, awaitsGuests, inState, nodeIn, withNode } from '../state/node-entries.ts';
import { readLosses } from './baseline.ts';
import { readRebooting, readSettling } from './reboot-progress.ts';
import { readStopped } from './restart-guests.ts';

/**
 * Re-evaluates failed nodes. Most failures are temporary: a server boots slowly, a migration ends late, or an
 * admin fixes the cause.
 */

/** How often a failed node is checked. */
export const FAILED_POLL_MS = 300_000;

/** Returns when to look at a failed node again. After a failed hook, its user may reboot it with guests on it. */
export function failedPollMs(status: NodeMaintenanceStatus): number {
  return failedGate(status) && status.turn?.guests?.length ? WAITING_POLL_MS : FAILED_POLL_MS;
}

/** Returns the status change that resumes a failed node, or undefined if the node has not recovered. */
export async function recoveryOf(
  context: MaintenanceContext,
  failed: MaintainedNode,
  inventory: Inventory,
): Promise<StatusUpdate<NodeMaintenanceStatus> | undefined> {
  // Only the user knows whether their own hook can succeed now.
  if (failedGate(context.record.status)) return undefined;
  const { reboot } = context.record.status;
  const now = context.clock.now();
  const waitingEntry = inState(failed, 'Waiting', now);
  const reset = ({ reboot: _, ...status }: NodeMaintenanceStatus) => withNode(status, waitingEntry);
  if (reboot?.node !== failed.name) {
    // This drain failed because guests kept migrating back to the node, or pods repeatedly did not leave. The
    // operator cannot check whether the cause is fixed, so it waits until the next scheduled retry.
    if (failed.reason === 'NodeFailed' && !isRetryDue(context, failed)) return undefined;
    const facts = await readPreRebootFacts(context, waitingEntry, inventory);
    const step = nextStep(waitingEntry, facts, context.clock.now());
    // The node has recovered if nothing blocks its drain any more.
    if (step.kind !== 'Wait') return reset;
    // Tied guests return only to a node that waits, and no window may keep them away.
    const hasTiedAway = hasAbsentTiedGuests(homesOf(context.record.status), failed.name, inventory.cluster);
    return step.why.reason === 'OutsideWindow' && hasTiedAway ? reset : undefined;
  }
  const { power, sinceRequestMs } = await readRebooting(context, failed, reboot);
  if (power === 'Up') return isRetryDue(context, failed) ? reset : undefined;
  if (power !== 'Booted') return undefined;
  const resumedEntry = inState({ ...failed, rebootTime: formatTime(now) }, 'Settling', now);
  // The failure says that the node has not booted, which is no longer true. It gets a new timeout to settle.
  if (failed.watchTime === undefined) return (status) => withNode(status, resumedEntry);
  const { missing, unfinished } = readSettling(context, failed, reboot, inventory);
  if (missing.length + unfinished.length > 0) return undefined;
  const guests = await ifNodeResponds(readStopped(context, reboot, inventory));
  if (guests === undefined || guests.unfinished.length > 0) return undefined;
  // Proxmox may have just rejected the request to start the guests, so do not repeat it immediately.
  if (guests.toStart.length > 0 && now - Date.parse(failed.since) < FAILED_POLL_MS) return undefined;
  // Keep the node Failed if guests have to be started but the credentials lack the privilege to start them.
  const isForbidden =
    guests.toStart.length > 0 &&
    (await context.proxmox.missingPowerPrivileges(context.signal, true)).length > 0;
  if (isForbidden) return undefined;
  // A node resumes despite losses if its guests have yet to start.
  const mayHaveLosses = guests.toStart.length > 0 || mayBeDegraded(context.record.object.spec, failed.name);
  if (!mayHaveLosses && (await readLosses(context, reboot, inventory.cluster)).length > 0) return undefined;
  context.logger.info(
    { node: failed.name, sinceRequestMs },
    'A failed node is back; resuming its maintenance',
  );
  return (status) => withNode(status, resumedEntry);
}

const DAY_MS = 86_400_000;

/**
 * Whether a failed node may be retried now. A retry is allowed in the next maintenance window. If the window
 * never closes, a retry is allowed one day after the failure.
 */
function isRetryDue({ record, clock }: MaintenanceContext, { since }: MaintainedNode): boolean {
  const { spec } = record.object;
  const now = clock.now();
  if (whyPaused(record.object, now, timeoutOf(spec, 'reboot'))) return false;
  const failureTime = Date.parse(since);
  const window = windowState(spec.windows, failureTime);
  return now >= (window.kind === 'Closed' ? window.opens : (window.closes ?? failureTime + DAY_MS));
}

/** Retries the failed node, the failed migrations and an unfinished return if a user has set the retry annotation. */
export async function retryIfRequested(context: MaintenanceContext): Promise<void> {
  const { record, clock, migrations } = context;
  const lastHandledRetry = requestAnnotation(record.object.metadata, RETRY_NODES);
  if (lastHandledRetry === undefined || lastHandledRetry === record.status.lastHandledRetry) return;
  const now = clock.now();
  // The retry of a gate accepts no defect, because the user has only been told of the gate.
  const retriedStatus = withGateRetried(record.status, now);
  if (retriedStatus)
    return await record.storeConditions(RETRIED_GATE, () => ({ ...retriedStatus, lastHandledRetry }));
  forgiveFailures(context);
  context.proxmox.forgetExaminations(homesOf(context.record.status).keys());
  await migrations.guestWatch.store(withRetriedNodes);
  const returnNode = unfinishedReturn(record.object);
  await record.storeConditions(returnNode ? REPEATED_RETURN : [], (status) => {
    const failedNode = nodeIn(status, 'Failed');
    const handledStatus = {
      // Forget the recorded cordons if no node is in progress. By requesting a retry, the user confirms that
      // any Kubernetes Nodes that the operator cannot reach were uncordoned manually.
      ...(activeNode(status) || status.reboot ? status : withoutCordons(status)),
      lastHandledRetry,
      failingTargets: [],
      ...(status.cooldowns && { cooldowns: [] }),
      ...(status.nodes && { nodes: status.nodes.map(withoutKernels).map(withoutDefect) }),
    };
    if (returnNode) return withNode(handledStatus, inState(returnNode, 'Waiting', now));
    if (!failedNode) return handledStatus;
    if (status.reboot?.node !== failedNode.name)
      return withNode(handledStatus, inState(failedNode, 'Waiting', now));
    if (awaitsGuests(status, failedNode))
      return withNode(handledStatus, { ...failedNode, reason: 'NodeFailed' });
    // Resume tracking the existing reboot, because the node may have come back long ago. Another reboot
    // request is sent only if the first request never arrived.
    const rebootEntry = inState({ ...failedNode, rebootTime: formatTime(now) }, 'Rebooting', now);
    const { startTime: _, ...reboot } = status.reboot;
    return withNode({ ...handledStatus, reboot: { ...reboot, requests: 1 } }, rebootEntry);
  });
}

/** Forgets that the node did not boot its new kernel, so that the reboot is tried again. */
function withoutKernels(node: MaintainedNode): MaintainedNode {
  if (!bootedOldKernel(node)) return node;
  const { kernelBefore: _, kernelAfter: __, kernelInstalled: ___, message: ____, ...rest } = node;
  return rest;
}
