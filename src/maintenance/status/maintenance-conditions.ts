import { type ConditionUpdate, MAX_CONDITION_MESSAGE_LENGTH } from '../../api/condition-updates.ts';
import { failedGate } from '../../api/gates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { ACTIONS } from '../../api/maintenance-actions.ts';
import { entryState, isRebooting } from '../../api/node-states.ts';
import type { Reason } from '../../api/reasons.ts';
import { outlastsWait, REMEDIES, type Remedy } from '../../api/remedies.ts';
import { describeWait, quoteObstacle, type Wait } from '../../api/wait.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { partition } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { shortenBefore } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { startCommand } from '../hold/foreign-lock.ts';
import { describeUnreturnedGuests } from '../homes/unreturned-guests.ts';
import { advise } from '../state/advice.ts';
import { rebootTimeoutOf } from '../state/after-reboot.ts';
import { type Maintenance, type MaintenanceTerms, retryPhrase } from '../state/maintenance.ts';
import { describeKernels, whyDefective } from '../state/node-defects.ts';
import { interruptedReturn, isBeingReleased, nodeIn } from '../state/node-entries.ts';
import { gateCondition } from './gate-condition.ts';
import { tableCells } from './table-cells.ts';

/** The wait reasons that are part of normal operation and keep `Ready` True. */
export const EXPECTED_REASONS: readonly Reason[] = [
  'Suspended',
  'OutsideWindow',
  'Drained',
  'Maintaining',
  'AwaitingNode',
  'AtGate',
];

/** The remedies of the blockers that name no guest. */
const CLUSTER_REMEDIES: readonly string[] = ['GrantPrivileges', 'FixCluster'] satisfies Remedy[];

interface SummarizedMaintenance extends Pick<Maintenance, 'spec'> {
  readonly terms: MaintenanceTerms;
  readonly result?: string | undefined;
  readonly isSuspended?: boolean;
}

/**
 * Returns a status's conditions, and the fields that `kubectl get` shows.
 *
 * @param why What the maintenance waits for, if anything.
 * @param warning A message to append to `Ready` and `Stalled`, whatever their reason.
 */
export function summarizeStatus(
  { spec, terms, result, isSuspended }: SummarizedMaintenance,
  status: NodeMaintenanceStatus,
  why: Wait | undefined,
  warning: string | undefined,
): Pick<NodeMaintenanceStatus, 'progress' | 'currentNode'> & {
  readonly conditions: readonly ConditionUpdate[];
} {
  const { node, preview } = status;
  const { finalState, completeReason } = ACTIONS[spec.action];
  const [offNodes, onNodes] = partition(status.nodes ?? [], (node) => entryState(node) === 'SkippedOffline');
  // Skipped nodes do not count, nor do finished ones that the spec no longer selects.
  const nodes = onNodes.filter(({ name, state }) => state !== 'Done' || matchesAnyGlob(spec.nodes, name));
  const stall =
    (why?.reason === 'GuestHarmed' ? why : undefined) ??
    whyFailed(terms, status, why) ??
    whyDefective({ spec, status }, terms) ??
    (why?.stalled ? why : undefined);
  const workNode = nodes.find(({ name }) => name === node);
  const returnNode = interruptedReturn(status);
  const doneCount = nodes.filter((each) => each.state === finalState && each !== returnNode).length;
  const message =
    result ??
    present([
      `${doneCount} of ${nodes.length} nodes are done.`,
      describeMissedGates(nodes),
      describeUnreturnedGuests({ spec, status }),
    ]).join(' ');
  const readyState: { readonly reason: Reason; readonly message: string } = workNode
    ? {
        reason: 'Maintaining',
        message: present([describeWork(workNode, spec, status), describeAhead(preview, nodes, terms)]).join(
          ' ',
        ),
      }
    : { reason: 'Complete', message: [message, ...offNodes.map((each) => each.message)].join(' ') };
  const isReady = !stall && (!why || EXPECTED_REASONS.includes(why.reason));
  const wait = stall ?? why;
  const current = wait ? { reason: wait.reason, message: describeWait(wait) } : readyState;
  // This advice comes last, because it ends with a command that can be pasted.
  const wayBack = current.reason === 'Drained' && terms.howToReturn?.();
  const resume = current.reason === 'Suspended' && terms.howToResume?.();
  const outlook = current.reason === 'OutsideWindow' && describeAhead(preview, nodes, terms);
  const halt = isSuspended && current.reason !== 'Suspended' && describeHalt(workNode, status);
  const facts = present([halt, current.message, outlook, warning]).join(' ');
  const shownState = {
    reason: current.reason,
    message: shortenBefore(facts, resume || wayBack, MAX_CONDITION_MESSAGE_LENGTH),
  };
  // The maintenance is not complete while `status.node` is set, because the operator has yet to check whether
  // more nodes need maintenance.
  const isWorking = node !== undefined || why?.reason === 'Maintaining';
  const isComplete = isReady && !isWorking && nodes.length > 0 && doneCount === nodes.length;
  const conditions: readonly ConditionUpdate[] = [
    { type: 'Ready', status: isReady ? 'True' : 'False', ...shownState },
    { type: 'Reconciling', status: 'Absent' },
    stall ? { type: 'Stalled', status: 'True', ...shownState } : { type: 'Stalled', status: 'Absent' },
    isComplete
      ? { type: 'Complete', status: 'True', reason: completeReason, message }
      : { type: 'Complete', status: 'False', reason: 'NodesLeft', message },
    gateCondition({ spec, status }),
  ];
  return { ...tableCells({ node, nodes, done: doneCount, isComplete }), conditions };
}

/** Says that a stopped or suspended maintenance only finishes what it has requested, if anything is unfinished. */
function describeHalt(
  working: MaintainedNode | undefined,
  { migrations = [] }: NodeMaintenanceStatus,
): string | undefined {
  if (working && isRebooting(working))
    return 'The work is stopped, and only this reboot is followed to its end.';
  if (migrations.length === 0) return undefined;
  return 'The work is stopped, and only the migrations in flight are followed to their end.';
}

function describeMissedGates(nodes: readonly MaintainedNode[]): string | undefined {
  const names = nodes.filter(({ missedGate }) => missedGate).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `${abbreviateList(names)} booted before passing the gate BeforeReboot, so your step may be missing there.`;
}

function whyFailed(
  terms: MaintenanceTerms,
  status: NodeMaintenanceStatus,
  why: Wait | undefined,
): Wait | undefined {
  const failedNode = nodeIn(status, 'Failed');
  if (!failedNode) return undefined;
  const retry = failedGate(status)
    ? `It stays as it is, and no other node starts. To wait at that gate again: ${retryPhrase(terms)}.`
    : `No other node starts until it has recovered. To retry now: ${retryPhrase(terms)}.`;
  const hasBooted = status.reboot?.node === failedNode.name && failedNode.watchTime !== undefined;
  const advice = present([
    howToStart(status.reboot),
    hasBooted && describeKernels(failedNode),
    why && quoteObstacle(why),
    retry,
  ]).join(' ');
  return {
    reason: 'NodeFailed',
    cause: asSentence(failedNode.message ?? failedNode.name),
    advice,
    details: hasBooted ? advise(terms.program, 'AcceptLosses') : undefined,
    stalled: true,
  };
}

/** Explains how to start the guests that a reboot has shut down. Undefined if there are none. */
export function howToStart(reboot: NodeMaintenanceStatus['reboot']): string | undefined {
  if (!reboot?.guests?.length) return undefined;
  return `To start the guests of ${reboot.node} by hand: ${startCommand(reboot.node, reboot.guests)}.`;
}

function describeWork(
  node: MaintainedNode,
  spec: Maintenance['spec'],
  status: NodeMaintenanceStatus,
): string {
  const { name, state, guestsLeft = 0, message = '', rebootTime } = node;
  switch (state) {
    case 'Draining':
      return `${name} is being drained, guests left: ${guestsLeft}. ${message}`.trimEnd();
    case 'Rebooting':
      return present([
        `${name} reboots.`,
        status.reboot?.evacuationTime && "The timeout does not include HA's evacuation of the node.",
        rebootTime &&
          `It has until ${formatTime(Date.parse(rebootTime) + rebootTimeoutOf(spec, status.reboot))} to come back.`,
      ]).join(' ');
    case 'Settling':
      return `${name} has booted. ${message}`.trimEnd();
    case 'Returning':
      return present([
        isBeingReleased({ spec, status }, node)
          ? `${name} is not rebooted in this window, so its tied guests return to it.`
          : `${name} is back, and its guests return to it.`,
        describeMigrating(status),
      ]).join(' ');
    case 'Done':
      return `${name} is done.`;
    case 'Drained':
      return `No guest has to leave ${name} any more.`;
    case 'Failed':
      return `${name} has failed.`;
    case 'Waiting':
      return `${name} is next.`;
  }
}

/** Names the guests whose migrations are in flight. Undefined if there are none. */
export function describeMigrating({ migrations = [] }: NodeMaintenanceStatus): string | undefined {
  const names = migrations.flatMap(movedGuests).map(vmidAndName);
  return names.length === 0 ? undefined : `Migrating now: ${abbreviateList(names)}.`;
}

/** Warns of the blockers that the maintenance will meet in its window, or after the node in progress. Its preview may be hours old. */
function describeAhead(
  preview: NodeMaintenanceStatus['preview'],
  nodes: readonly MaintainedNode[],
  { program }: MaintenanceTerms,
): string | undefined {
  if (!preview) return undefined;
  const blockers = preview.blockers.filter(outlastsWait);
  const [ofCluster, ofGuests] = partition(blockers, ({ remedy }) => CLUSTER_REMEDIES.includes(remedy));
  const isWaiting = (name: string) => nodes.some((each) => each.name === name && each.state === 'Waiting');
  const guests = preview.guests
    .filter(({ node, outcome }) => ofGuests.length > 0 && outcome === 'Blocked' && isWaiting(node))
    .map((guest) => `${vmidAndName(guest)} on ${guest.node}`);
  const longTurn = preview.blockers.find(({ remedy }) => remedy === 'ExtendWindow');
  if (guests.length + ofCluster.length === 0)
    return longTurn && `${longTurn.message} ${REMEDIES.ExtendWindow}`;
  return present([
    `As of ${preview.time}, the maintenance cannot finish without help.`,
    guests.length > 0 && `It will be blocked by ${abbreviateList(guests, 3)}.`,
    ofCluster[0]?.message,
    advise(program, 'SeeBlockers'),
  ]).join(' ');
}
