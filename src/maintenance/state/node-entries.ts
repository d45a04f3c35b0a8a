import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { entryState, isActiveNode, isRebooting } from '../../api/node-states.ts';
import { describeWait, type Wait } from '../../api/wait.ts';
import { compareNames } from '../../balancing/model/order.ts';
import { shorten, shortenMessage } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { NodeFailure } from './before-reboot.ts';
import type { Maintenance } from './maintenance.ts';

/** Reads and updates the entries of a maintenance's `status.nodes`. */

export const MAX_NODES = MAINTENANCE_LIMITS.nodes;

export function entryOf(
  { nodes = [] }: NodeMaintenanceStatus,
  node: string | undefined,
): MaintainedNode | undefined {
  return nodes.find(({ name }) => name === node);
}

export function nodeIn(
  { nodes = [] }: NodeMaintenanceStatus,
  wanted: MaintainedNode['state'],
): MaintainedNode | undefined {
  return nodes.find(({ state }) => state === wanted);
}

/** Returns the node that is in progress, if any. */
export function activeNode({ nodes = [] }: NodeMaintenanceStatus): MaintainedNode | undefined {
  return nodes.find(isActiveNode);
}

/** Returns the node whose reboot was requested and that is not back yet, if any. */
export function rebootingNode({ nodes = [] }: NodeMaintenanceStatus): MaintainedNode | undefined {
  return nodes.find(isRebooting);
}

/**
 * How long the operator waits for a failed node to come back, so that it can restart the node's guests. After
 * this time, an admin has to start them.
 */
export const MAX_FAILED_NODE_WAIT_MS = 86_400_000;

/** Returns the node that has failed during a reboot that shuts guests down, if any. */
export function failedWithGuests(status: NodeMaintenanceStatus): MaintainedNode | undefined {
  const node = entryOf(status, status.reboot?.node);
  return node?.state === 'Failed' && status.reboot?.guests?.length ? node : undefined;
}

/** Whether a node is still rebooting, or its guests still have to be started. */
export function isRebootUnfinished(status: NodeMaintenanceStatus, now: number): boolean {
  const failedNode = failedWithGuests(status);
  if (failedNode) return now - Date.parse(failedNode.since) < MAX_FAILED_NODE_WAIT_MS;
  return status.reboot !== undefined && rebootingNode(status)?.name === status.reboot.node;
}

/** The reason of a node that has failed during its reboot, and must not be skipped until a user confirms it. */
export const AWAITS_GUESTS = 'GuestsLeft';

export function awaitsGuests(
  { reboot }: NodeMaintenanceStatus,
  { name, state, reason }: MaintainedNode,
): boolean {
  return state === 'Failed' && reason === AWAITS_GUESTS && reboot?.node === name;
}

/** Returns the rebooted node whose guests have yet to return. */
export function interruptedReturn({
  nodes = [],
}: Pick<NodeMaintenanceStatus, 'nodes'>): MaintainedNode | undefined {
  return nodes.find((node) => entryState(node) === 'Interrupted');
}

/** Whether a reboot brings tied guests back to a node that it has drained in part, and could not reboot in the window. */
export function isBeingReleased(
  { spec, status = {} }: Pick<Maintenance, 'spec' | 'status'>,
  { name, state }: MaintainedNode,
): boolean {
  const { turn } = status;
  return rebootsNodes(spec.action) && state === 'Returning' && turn?.node === name && !turn.hasBooted;
}

/** Returns the status with the node's entry added or replaced. */
export function withNode(status: NodeMaintenanceStatus, node: MaintainedNode): NodeMaintenanceStatus {
  const otherNodes = (status.nodes ?? []).filter(({ name }) => name !== node.name);
  // If the list is full, drop another entry, so that the updated node is always kept.
  const nodes = [node, ...otherNodes.slice(0, MAX_NODES - 1)];
  return { ...status, nodes: nodes.sort((one, other) => compareNames(one.name, other.name)) };
}

/** The observations to store in a node's entry. */
interface Findings {
  /** What the node waits for, or why it has failed. */
  readonly why?: Wait | NodeFailure | undefined;
  /** The guests that have to leave the node, or that could not return to it. */
  readonly guests?: readonly {
    readonly vmid: number;
    readonly name: string;
    readonly why: { readonly message: string } | undefined;
  }[];
  /** The messages to store if there is no `why`. */
  readonly notes?: readonly string[];
}

/** Returns the entry in the given state, with its reason, message and guest list replaced. */
export function inState(
  node: MaintainedNode,
  state: MaintainedNode['state'],
  now: number,
  { why, guests = [], notes = [] }: Findings = {},
): MaintainedNode {
  const { reason: _, message: __, guests: ___, guestsLeft: ____, ...rest } = node;
  const message = why && 'cause' in why ? describeWait(why) : (why?.message ?? notes.join(' '));
  return {
    ...rest,
    ...(why && { reason: why.reason }),
    ...(message !== '' && { message: shortenMessage(message, MAINTENANCE_LIMITS['nodes[].message']) }),
    ...(guests.length > 0 && {
      guestsLeft: guests.length,
      guests: guests.slice(0, MAINTENANCE_LIMITS['nodes[].guests']).map((guest) => ({
        vmid: guest.vmid,
        name: shorten(guest.name, MAINTENANCE_LIMITS['nodes[].guests[].name']),
        ...(guest.why && {
          reason: shortenMessage(guest.why.message, MAINTENANCE_LIMITS['nodes[].guests[].reason']),
        }),
      })),
    }),
    state,
    since: node.state === state ? node.since : formatTime(now),
  };
}

/** Returns the entry's fields that list the remaining guests. */
export function guestsOf({ guests, guestsLeft }: MaintainedNode): Partial<MaintainedNode> {
  return { ...(guests && { guests }), ...(guestsLeft && { guestsLeft }) };
}
