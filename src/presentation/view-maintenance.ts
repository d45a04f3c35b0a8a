import { findCondition, isComplete } from '../api/condition-updates.ts';
import { GATES, isGateAhead, waitingGate } from '../api/gates.ts';
import type {
  MaintainedNode,
  NodeMaintenanceSpec,
  PreviewStatus,
} from '../api/generated/node-maintenance.ts';
import {
  ACTIONS,
  endsDrain,
  isKnownAction,
  rebootsNodes,
  returnsAllGuests,
} from '../api/maintenance-actions.ts';
import { entryState, isInMaintenance, isInProgress } from '../api/node-states.ts';
import { needsPerson, outlastsWait } from '../api/remedies.ts';
import { isDraft, isResumable, isSuspended } from '../api/suspension.ts';
import { unique } from '../lib/collections.ts';
import { countOf } from '../lib/text/listing.ts';
import { areAllNodesDone } from '../maintenance/homes/last-round.ts';
import { EXPECTED_REASONS } from '../maintenance/status/maintenance-conditions.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import {
  type Indicator,
  type MaintainedNodeView,
  type MaintenanceView,
  SEVERITY_INDICATORS,
} from './cluster-view.ts';
import { activityOf, type MaintenanceActivity } from './maintenance-activity.ts';
import { describeKernelChange, describePosition, downGuests } from './maintenance-progress.ts';
import { maintenanceProblems } from './problems/condition-problems.ts';
import { describePause, maintenanceMessage, readyOf } from './readiness.ts';
import { maintenancePlan } from './view-migrations.ts';
import { viewPreview } from './view-preview.ts';

const PURPOSES = {
  Reboot: 'reboots nodes',
  KeepEmpty: 'keeps a node empty',
  ReturnGuests: 'brings guests back',
} as const;

export function viewMaintenance(maintenance: StoredMaintenance): MaintenanceView {
  const { metadata, spec, status = {} } = maintenance;
  const gate = waitingGate(maintenance);
  const preview = currentPreview(maintenance);
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    purpose: isKnownAction(spec.action) ? PURPOSES[ACTIONS[spec.action].afterDrain] : 'has an unknown action',
    ...(isSuspended(maintenance) && { pause: describePause(maintenance) }),
    indicator: indicatorOf(maintenance),
    message: maintenanceMessage(maintenance),
    nodes: (status.nodes ?? []).map((node) => ({
      ...viewNode(node, spec, activityAt(node, maintenance)),
      ...(node.state === 'Returning' &&
        isGateAhead(maintenance, 'AfterReboot', node.name) && { state: 'is back' }),
      ...(gate?.node === node.name && {
        state: `waits at ${GATES[gate.name].phrase}`,
        isActive: false,
        since: node.since,
      }),
      ...((isQuotedByReady(node, maintenance) || isBlockedIn(preview, node)) && { isMessageQuoted: true }),
    })),
    ...(preview && { preview: viewPreview(preview, spec, remedyInReady(maintenance, preview)) }),
    ...(isRunning(maintenance) && {
      isRunning: true,
      position: describePosition(maintenance),
      down: downGuests(maintenance),
      plan: maintenancePlan(maintenance),
    }),
    ...(isFinished(maintenance) && !isResumable(maintenance) && { isFinished: true }),
    ...(rebootsNodes(spec.action) && !isOpen(maintenance) && { isIdle: true }),
  };
}

/** Returns the maintenance's activity, but without the end of a wait that is about another node. */
function activityAt(node: MaintainedNode, maintenance: StoredMaintenance): MaintenanceActivity {
  const activity = activityOf(maintenance);
  const isOwnWait = isInProgress(node) || node.reason === readyOf(maintenance).reason;
  return activity.kind === 'Waiting' && !isOwnWait ? { ...activity, until: undefined } : activity;
}

/** Whether a node has its turn. A node that is only kept empty has none. */
export function isRunning({ status = {} }: StoredMaintenance): boolean {
  return (
    status.node !== undefined ||
    (status.nodes ?? []).some((node) => isInProgress(node) || node.state === 'Failed')
  );
}

/** Whether a node of the cluster has its turn in any maintenance. The policy's advice is then left out. */
export function isMaintaining({
  maintenances,
}: {
  readonly maintenances: readonly StoredMaintenance[];
}): boolean {
  return maintenances.some(isRunning);
}

/** Whether it is under way, waits, or keeps a node empty. */
export function isOpen(maintenance: StoredMaintenance): boolean {
  const { status = {} } = maintenance;
  // While the cluster cannot be read, only the nodes' entries say whether work is left.
  const isUnknown = findCondition(status.conditions, 'Complete')?.status === 'Unknown';
  const isOver = isUnknown ? areAllNodesDone(status) : isComplete(status);
  return !isDraft(maintenance) && (!isOver || (status.nodes ?? []).some(isInMaintenance));
}

/** Whether it is a draft, or its return or its round of reboots is over. A maintenance for new kernels starts again, and a drain keeps its node. */
export function isFinished(maintenance: StoredMaintenance): boolean {
  const { action, onlyIf = 'KernelOutdated' } = maintenance.spec;
  const runsOnce = endsDrain(action) || (rebootsNodes(action) && onlyIf !== 'KernelOutdated');
  return isDraft(maintenance) || (runsOnce && !isOpen(maintenance));
}

/** Whether the entry of a drained node names what its power-off would stop, such as the quorum or a storage. */
export function hasPowerOffRisk({ state, reason }: MaintainedNode): boolean {
  return (
    state === 'Drained' && reason !== undefined && !EXPECTED_REASONS.some((expected) => expected === reason)
  );
}

/** Returns the preview of the nodes that have yet to start, unless it was made for an earlier spec. */
function currentPreview({ metadata, status = {} }: StoredMaintenance): PreviewStatus | undefined {
  const { preview, nodes = [] } = status;
  if (preview === undefined || preview.observedGeneration !== metadata.generation) return undefined;
  const waiting = preview.nodes.filter(({ name }) =>
    nodes.some((node) => node.name === name && node.state === 'Waiting'),
  );
  return waiting.length === 0 ? undefined : { ...preview, nodes: waiting };
}

/** Whether the node waits, and the preview names guests that cannot leave it. */
function isBlockedIn(preview: PreviewStatus | undefined, { name, state, guests }: MaintainedNode): boolean {
  const isListed =
    preview?.guests.some(({ node, outcome }) => node === name && outcome === 'Blocked') ?? false;
  return state === 'Waiting' && guests !== undefined && isListed;
}

/** Returns the remedy of the preview for which the Ready condition has the advice too, if that is known. */
function remedyInReady(maintenance: StoredMaintenance, preview: PreviewStatus): string | undefined {
  const { reason } = readyOf(maintenance);
  if (reason === 'HaTakesBack' && preview.advice) return preview.advice.remedy;
  const remedies = unique(preview.blockers.filter(needsPerson).map(({ remedy }) => remedy));
  // A node lists its guests during any wait, such as that for another node's boot, whose advice is not for them.
  const isStalledByGuests =
    (reason === 'GuestsLeft' || reason === 'NoRoom') &&
    maintenance.status?.nodes?.some((node) => node.reason === reason && isBlockedIn(preview, node));
  return isStalledByGuests && !isRunning(maintenance) && remedies.length === 1 ? remedies[0] : undefined;
}

/** Whether the maintenance waits for a window in which it could not finish. Its Ready condition then says why. */
export function isBlockedAhead(maintenance: StoredMaintenance): boolean {
  const blockers = currentPreview(maintenance)?.blockers ?? [];
  return readyOf(maintenance).reason === 'OutsideWindow' && blockers.some(outlastsWait);
}

/** Whether the message of the Ready condition contains the node's message. */
function isQuotedByReady(node: MaintainedNode, maintenance: StoredMaintenance): boolean {
  const { reason } = readyOf(maintenance);
  const { nodes = [], node: active } = maintenance.status ?? {};
  if (reason === 'NodeFailed') return node === nodes.find(({ state }) => state === 'Failed');
  if (reason === 'Suspended' && node.reason === reason) return true;
  if (node.name !== active) return endsDrain(maintenance.spec.action) || reason === 'Drained';
  const isAtWork = node.state === 'Draining' || node.state === 'Settling';
  return reason === node.reason || (reason === 'Maintaining' && isAtWork);
}

/** Returns the icon of a maintenance in which a node has its turn. A wait within a turn is part of the work. */
export function turnIndicator(maintenance: StoredMaintenance): Indicator {
  const isAtRest = activityOf(maintenance).kind === 'Paused' && !maintenance.status?.migrations?.length;
  return isAtRest ? 'Paused' : 'Working';
}

function indicatorOf(maintenance: StoredMaintenance): Indicator {
  const { status = {} } = maintenance;
  const [problem] = maintenanceProblems(maintenance);
  if (problem) return SEVERITY_INDICATORS[problem.severity];
  if (status.node !== undefined) return turnIndicator(maintenance);
  if (isSuspended(maintenance)) return 'Paused';
  if (!isComplete(maintenance.status)) return 'Paused';
  const needsAttention = (node: MaintainedNode) => node.guestsLeft !== undefined || hasPowerOffRisk(node);
  return status.nodes?.some(needsAttention) ? 'Warning' : 'Good';
}

/**
 * The label of each node state, and the number of stages completed in that state. The four stages are: drain
 * the node, reboot it, wait for it to settle, and move its guests back.
 */
const STATES: Readonly<Record<MaintainedNode['state'], { readonly label: string; readonly done: number }>> = {
  Waiting: { label: 'is waiting', done: 0 },
  Draining: { label: 'is draining', done: 0 },
  Drained: { label: 'is drained', done: 1 },
  Rebooting: { label: 'is rebooting', done: 1 },
  Settling: { label: 'has booted', done: 2 },
  Returning: { label: 'is getting its guests back', done: 3 },
  Done: { label: 'was rebooted', done: 4 },
  Failed: { label: 'has failed', done: 0 },
};

/** Returns the label of a node's state, which says so if the node's drain or return does not go on at present. */
function describeState({ state }: MaintainedNode, activity: MaintenanceActivity): string {
  if (activity.kind === 'Waiting') {
    const waits = activity.until === undefined ? 'waits' : `waits until ${activity.until}`;
    if (state === 'Draining') return `${waits} to go on draining`;
    if (state === 'Returning') return `${waits} to get its guests back`;
    if (state === 'Waiting' && activity.until !== undefined) return waits;
  }
  if (activity.kind === 'Paused' && state === 'Waiting') return 'is on hold';
  if (activity.kind === 'Paused' && state === 'Draining') return `has ${activity.pause} draining`;
  if (activity.kind === 'Paused' && state === 'Returning')
    return `has ${activity.pause} getting its guests back`;
  return STATES[state].label;
}

function viewNode(
  node: MaintainedNode,
  spec: NodeMaintenanceSpec,
  activity: MaintenanceActivity,
): MaintainedNodeView {
  const { name, state, since, message, guestsLeft, doneTime } = node;
  const view = { name, message, isFailed: state === 'Failed', isActive: false };
  const isAtWork = isInProgress(node) && activity.kind === 'Working';
  // The age of a stage that does not go on would look like a running clock.
  const showsAge = state !== 'Waiting' && (isAtWork || !isInProgress(node));
  if (endsDrain(spec.action) && state === 'Done')
    return {
      ...view,
      state: `is back in service${guestsLeft ? ` without ${countOf(guestsLeft, 'guest')}` : ''}`,
      done: 1,
      stages: 1,
      since,
    };
  if (endsDrain(spec.action))
    return {
      ...view,
      state: describeState(node, activity),
      done: 0,
      stages: 1,
      isActive: isAtWork,
      ...(showsAge && { since }),
    };
  if (state === 'Done' && doneTime === undefined)
    return { ...view, state: 'needs no reboot', done: 0, stages: 0 };
  const stages = stageCount(spec);
  const isInterrupted = entryState(node) === 'Interrupted';
  const { done } = STATES[isInterrupted ? 'Returning' : state];
  // Guests that the reboot shuts down still run on a node that no guest has to leave.
  const stage =
    state === 'Drained' && rebootsNodes(spec.action)
      ? 'is ready for its reboot'
      : describeState(node, activity);
  const label = isInterrupted ? `${stage}, and its guests have yet to return` : stage;
  const kernels = describeKernelChange(node);
  return {
    ...view,
    state: state === 'Draining' && guestsLeft !== undefined ? `${label}, guests left: ${guestsLeft}` : label,
    done: Math.min(stages, done),
    stages,
    ...(kernels !== undefined && { kernels }),
    isActive: done < stages && isAtWork,
    ...(showsAge && { since: state === 'Done' ? doneTime : since }),
  };
}

function stageCount(spec: NodeMaintenanceSpec): number {
  if (!rebootsNodes(spec.action)) return 1;
  return returnsAllGuests(spec) ? 4 : 3;
}
