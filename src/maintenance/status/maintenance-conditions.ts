import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { ACTIONS, type MaintenanceAction } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import { needsPerson } from '../../api/remedies.ts';
import { RETRY_NODES } from '../../api/resource.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { startCommand } from '../state/foreign-lock.ts';
import type { WaitReason } from '../state/obstacles.ts';

/** Builds the conditions of a NodeMaintenance. */

/** The wait reasons that are part of normal operation and keep `Ready` True. */
export const EXPECTED_REASONS: readonly Reason[] = ['Suspended', 'OutsideWindow', 'Drained', 'Maintaining'];

/**
 * Returns the conditions for a status.
 *
 * @param why What the maintenance waits for, if anything.
 * @param notes Additional messages for a complete maintenance.
 * @param warning A message to append to `Ready` and `Stalled`, whatever their reason.
 */
export function conditionsOf(
  { spec: { action }, metadata }: StoredMaintenance,
  { nodes = [], node, reboot, preview }: NodeMaintenanceStatus,
  why: WaitReason | undefined,
  notes: readonly string[],
  warning: string | undefined,
): readonly ConditionUpdate[] {
  const failed = nodes.find(({ state }) => state === 'Failed');
  const stalled: WaitReason | undefined = failed
    ? {
        reason: 'NodeFailed',
        message: present([
          asSentence(failed.message ?? failed.name),
          howToStart(reboot),
          why?.message,
          `No other node starts until it has recovered. To retry now: \`${retryCommand(metadata)}\`.`,
        ]).join(' '),
      }
    : why?.stalled
      ? why
      : undefined;
  const obstacle = stalled ?? why;
  const working = nodes.find(({ name }) => name === node);
  const done = countDone(action, nodes);
  const message = `${done} of ${nodes.length} nodes are done.`;
  const ready: WaitReason = working
    ? {
        reason: 'Maintaining',
        message: present([describeWork(working), describeLater(preview, nodes)]).join(' '),
      }
    : { reason: 'Complete', message: [message, ...notes].join(' ') };
  const isReady = !stalled && (!why || EXPECTED_REASONS.includes(why.reason));
  const current = obstacle ?? ready;
  const shown = { reason: current.reason, message: present([current.message, warning]).join(' ') };
  // The maintenance is not complete while `status.node` is set, because the operator has yet to check whether
  // more nodes need maintenance.
  const isComplete = isReady && node === undefined && nodes.length > 0 && done === nodes.length;
  return [
    { type: 'Ready', status: isReady ? 'True' : 'False', ...shown },
    { type: 'Reconciling', status: 'Absent' },
    stalled ? { type: 'Stalled', status: 'True', ...shown } : { type: 'Stalled', status: 'Absent' },
    isComplete
      ? { type: 'Complete', status: 'True', reason: ACTIONS[action].completeReason, message }
      : { type: 'Complete', status: 'False', reason: 'NodesLeft', message },
  ];
}

/** Explains how to start the guests that a reboot has shut down. Undefined if there are none. */
export function howToStart(reboot: NodeMaintenanceStatus['reboot']): string | undefined {
  if (!reboot?.guests?.length) return undefined;
  return `To start the guests of ${reboot.node} by hand: ${startCommand(reboot.node, reboot.guests)}.`;
}

export function retryCommand({ namespace, name }: StoredMaintenance['metadata']): string {
  return `kubectl annotate --overwrite -n ${namespace} nmaint ${name} ${RETRY_NODES}="$(date)"`;
}

function describeWork({ name, state, guestsLeft = 0, message = '' }: MaintainedNode): string {
  switch (state) {
    case 'Draining':
      return `${name} is being drained, guests left: ${guestsLeft}. ${message}`.trimEnd();
    case 'Rebooting':
      return `${name} reboots.`;
    case 'Settling':
      return `${name} has booted. ${message}`.trimEnd();
    case 'Returning':
      return `${name} is back, and its guests return to it.`;
    case 'Done':
      return `${name} is done.`;
    default:
      return `${name} is next.`;
  }
}

/** Warns of the blockers that the maintenance will meet after the node in progress. */
function describeLater(
  preview: NodeMaintenanceStatus['preview'],
  nodes: readonly MaintainedNode[],
): string | undefined {
  const isLater = (name: string) => nodes.some((each) => each.name === name && each.state === 'Waiting');
  const blocked = preview?.guests.filter(({ node, outcome }) => outcome === 'Blocked' && isLater(node)) ?? [];
  if (blocked.length === 0 || !preview?.blockers.some(needsPerson)) return undefined;
  const named = blocked.map(({ vmid, name, node }) => `${vmid} ${name} on ${node}`);
  return `Later nodes are blocked by ${abbreviateList(named, 3)}: see status.preview.blockers.`;
}

function countDone(action: MaintenanceAction, nodes: readonly MaintainedNode[]): number {
  return nodes.filter(({ state }) => state === ACTIONS[action].finalState).length;
}

/** Formats the number of finished nodes, such as `2/5`. */
export function progressOf(action: MaintenanceAction, nodes: readonly MaintainedNode[]): string {
  return `${countDone(action, nodes)}/${nodes.length}`;
}
