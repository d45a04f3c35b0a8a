import { isGateAhead } from '../../api/gates.ts';
import type { MaintainedNode, NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../../api/maintenance-actions.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { holdLock, recoverFromLock } from '../hold/reboot-lock.ts';
import { guestsDueToReturn } from '../homes/guest-homes.ts';
import { bootedOldKernel } from '../select/candidates.ts';
import { type RebootStep, whileRebooting, whileSettling } from '../state/after-reboot.ts';
import {
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  REBOOT_POLL_MS,
} from '../state/maintenance-context.ts';
import { mayBeDegraded } from '../state/node-defects.ts';
import { AWAITS_GUESTS, entryOf, inState, withNode } from '../state/node-entries.ts';
import { isAllowedOffline } from '../state/offline-nodes.ts';
import { adviseOnOldKernel } from '../state/tried-kernels.ts';
import { advance, failNode, report, reportWork, storeRefusal } from '../status/report.ts';
import { hasLostCpuFlags, readLosses } from './baseline.ts';
import { reportUnstarted } from './drain-boot.ts';
import { newFailedStarts, withFailedStarts } from './failed-starts.ts';
import { findNodeDefects } from './find-defects.ts';
import { followTurn } from './follow-turn.ts';
import { recordInterruptedGuests } from './interrupted-guests.ts';
import { readRebooting, readSettling } from './reboot-progress.ts';
import { readStopped, requestStart, withoutStartTime } from './restart-guests.ts';
import { withRunningGuests } from './running-guests.ts';
import { turnAfter, turnBefore, withTurn } from './turn-record.ts';
import { watchStartedGuests } from './watch-started-guests.ts';

/** Tracks a node from its reboot request until it is back in service. Returns the requeue delay. */
export async function followReboot(context: MaintenanceContext, node: MaintainedNode): Promise<number> {
  const { record, proxmox, signal, clock } = context;
  await recoverFromLock(context);
  const { reboot } = record.status;
  if (node.state === 'Rebooting' && reboot) {
    const facts = await readRebooting(context, node, reboot);
    const step = whileRebooting(node, facts, clock.now());
    return await takeRebootStep(
      context,
      node,
      facts.power === 'Down' ? keepingGuests(context, node, step) : step,
    );
  }
  const inventory = await proxmox.readInventory(signal, context.ended);
  const turn = await followTurn(context, inventory);
  if (turn.kind === 'Booted') return IMMEDIATE_REQUEUE_MS;
  if (turn.kind === 'ShuttingDown')
    return await report(context, { node: node.name, why: turn.why, requeueMs: REBOOT_POLL_MS });
  await findNodeDefects(context, inventory);
  return await followSettling(context, entryOf(record.status, node.name) ?? node, inventory);
}

async function followSettling(
  context: MaintenanceContext,
  stored: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const { record, clock } = context;
  const { spec } = record.object;
  const { reboot } = record.status;
  // A node that had failed before its boot gets here without the step `Booted`.
  let node = stored.watchTime === undefined ? await asBooted(context, stored) : stored;
  if (reboot) {
    const seenReboot = withRunningGuests(node, reboot, inventory);
    node = seenReboot.node;
    await record.store((status) => ({ ...withNode(status, seenReboot.node), reboot: seenReboot.reboot }));
  }
  let facts = readSettling(context, node, reboot, inventory);
  if (facts.missing.length === 0 && reboot) {
    const { toStart, unfinished, started } = await readStopped(context, reboot, inventory);
    // Guests start as soon as the node can run them, but its daemons and networks get more time to come up.
    const isSettled = facts.unfinished.length === 0;
    // A node that cannot start its guests is a reason for a drain, and must not stop it.
    await watchStartedGuests(context, reboot, inventory, rebootsNodes(spec.action) ? started : []);
    const losses = isSettled ? await readLosses(context, reboot, inventory.cluster) : [];
    const isAccepted = losses.length > 0 && mayBeDegraded(spec, node.name);
    if (isAccepted || (isSettled && hasLostCpuFlags(reboot, inventory.cluster)))
      node = { ...node, isDegraded: true };
    facts = {
      ...facts,
      toStart,
      unfinished: [...facts.unfinished, ...unfinished],
      losses: isAccepted ? [] : losses,
      ...(reboot.startTime !== undefined && {
        sinceStartMs: inventory.proxmoxTime - Date.parse(reboot.startTime),
      }),
    };
  } else if (reboot) await watchStartedGuests(context, reboot, inventory, []);
  const step = whileSettling(node, facts, clock.now());
  if (step.kind === 'Finish') node = withFailedStarts(node, newFailedStarts(context, node, inventory));
  const isOff = isAllowedOffline(spec, node.name, inventory);
  return await takeRebootStep(context, node, isOff ? keepingGuests(context, node, step) : step);
}

/**
 * Keeps an offline node from being skipped when it fails, if its reboot has shut guests down. A user who
 * listed the node in `nodesThatMayBeOff` before that has not agreed to lose these guests.
 */
function keepingGuests(
  { record }: MaintenanceContext,
  { name }: MaintainedNode,
  step: RebootStep,
): RebootStep {
  const isListed = matchesAnyGlob(record.object.spec.nodesThatMayBeOff ?? [], name);
  if (step.kind !== 'Fail' || !isListed || !record.status.reboot?.guests?.length) return step;
  const message = `${name} did not return from its reboot in time. Check its console. Although spec.nodesThatMayBeOff lists the node, it is skipped only after a retry, because its guests would stay down.`;
  return { kind: 'Fail', why: { reason: AWAITS_GUESTS, message } };
}

async function takeRebootStep(
  context: MaintenanceContext,
  node: MaintainedNode,
  step: RebootStep,
): Promise<number> {
  const { clock, record } = context;
  const { name } = node;
  const now = clock.now();
  const isDrain = !rebootsNodes(record.object.spec.action);
  switch (step.kind) {
    case 'NotReceived': {
      // Clear the kernel fields. Otherwise `isDue` would assume that the node was already rebooted for the
      // new kernel.
      const { rebootTime: _, kernelBefore: __, kernelInstalled: ___, ...entry } = node;
      return await advance(
        context,
        inState(entry, 'Drained', now),
        `${name} did not receive the request to reboot.`,
        (status) => (status.reboot ? withTurn(status, turnBefore(status.reboot)) : status),
      );
    }
    case 'Booted': {
      await recordInterruptedGuests(context);
      context.scratch.timedOutNode = undefined;
      context.scratch.bridgeNames = undefined;
      context.scratch.handovers = [];
      const entry = inState(await asBooted(context, node), 'Settling', now);
      return await advance(context, entry, `${name} has booted.`);
    }
    case 'StartGuests': {
      const refusal = await requestStart(context, node, step.vmids);
      if (refusal !== undefined && isDrain) return await resumeDrain(context, node, refusal);
      if (refusal !== undefined) await storeRefusal(context, node, refusal, withoutStartTime);
      return await reportWork(context, { node: name, requeueMs: REBOOT_POLL_MS });
    }
    case 'Finish': {
      if (isDrain) return await resumeDrain(context, node, 'They have stopped again.');
      const doneEntry = { ...(await withKernelAfter(context, node)), doneTime: formatTime(now) };
      const { kernelAfter } = doneEntry;
      const notes = present([
        bootedOldKernel(doneEntry) && describeOldKernel(doneEntry, record.object.spec),
        doneEntry.isDegraded &&
          'It has lost CPU flags, or something else whose loss you have accepted, so some guests may be unable to migrate to it.',
      ]);
      const hasMoreSteps =
        guestsDueToReturn(record.object).size > 0 || isGateAhead(record.object, 'AfterReboot', name);
      const state = hasMoreSteps ? 'Returning' : 'Done';
      const backMessage = `${name} is back${kernelAfter ? `, with the kernel ${kernelAfter}` : ''}.`;
      const entry = inState(doneEntry, state, now, { notes });
      return await advance(context, entry, [backMessage, ...notes].join(' '), ({ reboot, ...status }) =>
        reboot && doneEntry.watchTime ? withTurn(status, turnAfter(reboot, doneEntry.watchTime)) : status,
      );
    }
    case 'Fail':
      if (isDrain) return await resumeDrain(context, node, step.why.message);
      return await failNode(context, node, step.why);
    case 'Follow': {
      // While the node is down, its entry keeps the notes of the request.
      const entry = step.notes || step.why ? inState(node, node.state, now, step) : node;
      return await reportWork(context, { node: name, entry, requeueMs: REBOOT_POLL_MS });
    }
  }
}

/**
 * Goes on with a drain that a boot has interrupted. The node may be powered off later, so no defect is looked for.
 *
 * @param cause Why guests are still down, if any are.
 */
async function resumeDrain(
  context: MaintenanceContext,
  { name }: MaintainedNode,
  cause: string,
): Promise<number> {
  const { proxmox, signal, clock, record, ended } = context;
  const inventory = await proxmox.readInventory(signal, ended);
  if (record.status.reboot) await reportUnstarted(context, record.status.reboot, cause, inventory);
  const time = formatTime(inventory.proxmoxTime);
  // A lock that still recorded the reboot would have it followed again.
  await holdLock(context, name, inventory);
  const entry: MaintainedNode = { name, state: 'Draining', since: formatTime(clock.now()) };
  const work = endsDrain(record.object.spec.action) ? 'return to' : 'drain of';
  return await advance(context, entry, `The ${work} ${name} goes on.`, ({ reboot, ...status }) =>
    reboot ? withTurn(status, { ...turnBefore(reboot), time }) : status,
  );
}

/** Returns the entry of a node that has just been seen to run again. From now on, it is checked for defects. */
async function asBooted(context: MaintenanceContext, node: MaintainedNode): Promise<MaintainedNode> {
  const watchTime = formatTime(await context.proxmox.readTime(context.signal));
  return { ...(await withKernelAfter(context, node)), watchTime };
}

/** Returns the entry with the kernel that the node runs now. It is unchanged if the node does not respond. */
async function withKernelAfter(
  { proxmox, signal }: MaintenanceContext,
  node: MaintainedNode,
): Promise<MaintainedNode> {
  const kernelAfter = (await ifNodeResponds(proxmox.readKernels(node.name, signal)))?.running;
  return kernelAfter ? { ...node, kernelAfter } : node;
}

function describeOldKernel(
  { name, kernelAfter, kernelInstalled }: MaintainedNode,
  { onlyIf }: NodeMaintenanceSpec,
): string {
  const fact = `It booted ${kernelAfter} again although ${kernelInstalled} is installed`;
  // A command stores its round with `BootedBefore`.
  if (onlyIf === 'BootedBefore') return `${fact}. ${adviseOnOldKernel(name)}`;
  return `${fact}, so this maintenance does not reboot it for that kernel again. ${adviseOnOldKernel(name, 'reboot it yourself or set the annotation pve-cslb.io/retry-nodes')}`;
}
