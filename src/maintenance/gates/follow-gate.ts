import { isIP } from 'node:net';
import { GATES, type GateName } from '../../api/gates.ts';
import type {
  GateStatus,
  MaintainedNode,
  NodeMaintenanceStatus,
} from '../../api/generated/node-maintenance.ts';
import { untilTime, type Wait } from '../../api/wait.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { digestOf } from '../../policy/spec-digest.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { releaseCordons } from '../hold/hold-parts.ts';
import { holdLock } from '../hold/reboot-lock.ts';
import { guestsDueToReturn } from '../homes/guest-homes.ts';
import {
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  REBOOT_POLL_MS,
  WAITING_POLL_MS,
} from '../state/maintenance-context.ts';
import { inState } from '../state/node-entries.ts';
import { describeGate } from '../status/gate-condition.ts';
import { report, reportWork } from '../status/report.ts';
import { gateDeadline, gateOutcome } from './gate-outcome.ts';

/** Starts a node's wait at a gate. Returns the requeue delay. */
export async function reachGate(
  context: MaintenanceContext,
  name: GateName,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const { record, clock, announce, proxmox } = context;
  await holdLock(context, node.name, inventory);
  const cordonWait = GATES[name].releasesCordons && (await releaseCordons(context, proxmox, inventory));
  if (cordonWait)
    return await report(context, { node: node.name, why: cordonWait, requeueMs: REBOOT_POLL_MS });
  const now = clock.now();
  const address = inventory.corosync.nodes.find((each) => each.name === node.name)?.ip ?? '';
  const gate: GateStatus = {
    name,
    node: node.name,
    ...(isIP(address) !== 0 && { address }),
    id: `${node.name}-${digestOf({ uid: record.object.metadata.uid, name, now })}`,
    state: 'Waiting',
    since: formatTime(now),
  };
  const why = whyAtGate(context, gate);
  // A reason is left over from an earlier wait. A message without one is a notice, which stays.
  const entry = node.reason === undefined ? node : inState(node, node.state, now);
  const change = withGate(gate);
  const requeueMs = await report(context, {
    node: node.name,
    why,
    entry,
    change,
    requeueMs: WAITING_POLL_MS,
  });
  announce.waiting(why);
  return requeueMs;
}

/**
 * Waits for the answer at a gate. Returns the requeue delay. The user's hook may be running, so the node is not
 * read, no guest moves, and neither a suspension nor the end of a window gives the node back.
 */
export async function followGate(
  context: MaintenanceContext,
  gate: GateStatus,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const state = gateOutcome(context.record.object, gate, context.clock.now());
  const { phrase } = GATES[gate.name];
  switch (state) {
    case 'Waiting': {
      // A lost lock does not end the hook. The checks before the reboot ask for the lock again.
      await holdLock(context, node.name, inventory);
      const why = whyAtGate(context, gate);
      return await report(context, { node: node.name, why, requeueMs: WAITING_POLL_MS });
    }
    case 'Passed':
      return await pass(context, { ...gate, state }, node);
    case 'Failed':
      return await fail(
        context,
        { ...gate, state },
        node,
        `The step for ${node.name} at ${phrase} has failed.`,
      );
    case 'TimedOut':
      return await fail(context, { ...gate, state }, node, `Nobody let ${node.name} pass ${phrase} in time.`);
  }
}

function pass(context: MaintenanceContext, gate: GateStatus, node: MaintainedNode): Promise<number> {
  const { scratch, record, clock } = context;
  // The hook may have installed or removed kernels, and changed the network.
  scratch.kernels.delete(node.name);
  scratch.bridgeNames = undefined;
  const isDone = node.state === 'Returning' && guestsDueToReturn(record.object).size === 0;
  // The timeouts of what follows start now.
  const entry: MaintainedNode = {
    ...node,
    state: isDone ? 'Done' : node.state,
    since: formatTime(clock.now()),
  };
  const event = `${node.name} has passed ${GATES[gate.name].phrase}.`;
  return reportWork(context, {
    node: node.name,
    entry,
    event,
    change: withGate(gate),
    requeueMs: IMMEDIATE_REQUEUE_MS,
  });
}

function fail(
  context: MaintenanceContext,
  gate: GateStatus,
  node: MaintainedNode,
  message: string,
): Promise<number> {
  const entry = inState(node, 'Failed', context.clock.now(), { why: { reason: 'GateFailed', message } });
  return reportWork(context, {
    entry,
    event: message,
    change: withGate(gate),
    requeueMs: IMMEDIATE_REQUEUE_MS,
  });
}

function withGate(gate: GateStatus) {
  return (status: NodeMaintenanceStatus): NodeMaintenanceStatus => ({ ...status, gate });
}

function whyAtGate({ record, host }: MaintenanceContext, gate: GateStatus): Wait {
  const command = host.terms.passCommand?.(gate.id);
  return {
    reason: 'AtGate',
    cause: describeGate(gate),
    until: untilTime(gateDeadline(record.object, gate), (time) => `It fails at ${time}.`),
    advice: command && `To let it go on: \`${command}\`.`,
  };
}
