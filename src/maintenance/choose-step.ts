import { type GateName, isGateAhead, isPassing, waitingGate } from '../api/gates.ts';
import type { GateStatus, MaintainedNode } from '../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../api/maintenance-actions.ts';
import { isBeforeReboot, isRebooting } from '../api/node-states.ts';
import type { Wait } from '../api/wait.ts';
import { matchesAnyGlob } from '../lib/text/glob.ts';
import { notQuorate } from '../migrations/quorum.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { needsHold } from './hold/hold.ts';
import type { TurnFinding } from './reboot/follow-turn.ts';
import type { Maintenance } from './state/maintenance.ts';
import { activeNode, awaitsGuests, isBeingReleased, nodeIn } from './state/node-entries.ts';
import { isAllowedOffline } from './state/offline-nodes.ts';

/** The state machine of a whole maintenance. It is pure, and leaves one node's states to `state/before-reboot.ts`. */

/** What one reconcile has found out so far. */
export interface Observations {
  /** Why the PveCluster is not ready. */
  readonly notReady: Error | undefined;
  readonly migrations: 'None' | 'Unchecked' | 'InFlight';
  /** Undefined until the cluster has been read. */
  readonly inventory?: Inventory;
  /** Undefined until the cluster has been read. */
  readonly turn?: TurnFinding;
  /** Undefined until the release of the lock and the cordons has been tried. */
  readonly release?: { readonly failure: Wait | undefined };
}

/** A step that adds to the observations. The state machine is then asked again. */
type Observation =
  | { readonly kind: 'FollowMigrations'; readonly node: MaintainedNode | undefined }
  /** Reads the inventory, and finds a reboot that the status does not record. */
  | { readonly kind: 'ReadCluster' }
  | { readonly kind: 'ReleaseHold'; readonly inventory: Inventory };

/** A step that ends the reconcile. */
export type MaintenanceStep =
  | { readonly kind: 'FollowReboot'; readonly node: MaintainedNode }
  | { readonly kind: 'AwaitMigrations'; readonly node: MaintainedNode | undefined }
  /** The node may be on its way to a boot that the maintenance has not requested. */
  | { readonly kind: 'AwaitBoot'; readonly node: MaintainedNode; readonly why: Wait }
  | { readonly kind: 'AwaitRelease'; readonly why: Wait }
  | { readonly kind: 'AwaitRecovery'; readonly why: Wait | undefined }
  /** The failed node resumes if it has recovered. If not, the maintenance takes the step `otherwise`. */
  | {
      readonly kind: 'Recover';
      readonly node: MaintainedNode;
      readonly inventory: Inventory;
      readonly otherwise: MaintenanceStep;
    }
  | { readonly kind: 'Abort'; readonly error: Error }
  /** The node waits again. Its guests are not restarted, because they may be running elsewhere by now. */
  | { readonly kind: 'SkipOffline'; readonly node: MaintainedNode }
  /** The node leaves `status.nodes`. */
  | { readonly kind: 'RemoveNode'; readonly node: MaintainedNode }
  | { readonly kind: 'StartNextNode'; readonly inventory: Inventory }
  | { readonly kind: 'ContinueNode'; readonly node: MaintainedNode; readonly inventory: Inventory }
  | {
      readonly kind: 'ReachGate';
      readonly name: GateName;
      readonly node: MaintainedNode;
      readonly inventory: Inventory;
    }
  | {
      readonly kind: 'FollowGate';
      readonly gate: GateStatus;
      readonly node: MaintainedNode;
      readonly inventory: Inventory;
    }
  /** The action is `Return`, and the node is still in a state of its drain. */
  | { readonly kind: 'StartReturn'; readonly node: MaintainedNode }
  /** The action is `Drain`, and the node is still in a state of its return. */
  | { readonly kind: 'RevertReturn'; readonly node: MaintainedNode }
  | { readonly kind: 'FollowReturnAction'; readonly inventory: Inventory }
  | { readonly kind: 'ReturnGuests'; readonly node: MaintainedNode; readonly inventory: Inventory };

export function nextMaintenanceStep(
  maintenance: Maintenance,
  { notReady, migrations, inventory, turn, release }: Observations,
): MaintenanceStep | Observation {
  const { spec, status = {} } = maintenance;
  const node = activeNode(status);
  if (node && isRebooting(node)) return { kind: 'FollowReboot', node };
  const turnaround = stepOfChangedAction(maintenance);
  if (turnaround) return turnaround;
  if (migrations === 'Unchecked') return { kind: 'FollowMigrations', node };
  if (migrations === 'InFlight') return { kind: 'AwaitMigrations', node };

  const failedNode = nodeIn(status, 'Failed');
  // The guests of a node that failed during its reboot may still be down. The node therefore stays listed,
  // and goes before a pending release: Kubernetes nodes among them stay cordoned until they run again.
  const hasFailedReboot = failedNode !== undefined && status.reboot?.node === failedNode.name;
  const awaitRecovery = (each: MaintainedNode): MaintenanceStep =>
    hasFailedReboot || matchesAnyGlob(spec.nodes, each.name)
      ? { kind: 'AwaitRecovery', why: release?.failure }
      : { kind: 'RemoveNode', node: each };
  const abort = (error: Error): MaintenanceStep =>
    failedNode ? awaitRecovery(failedNode) : { kind: 'Abort', error };
  if (notReady) return abort(notReady);
  if (!inventory) return { kind: 'ReadCluster' };
  if (!release && !needsHold(maintenance)) return { kind: 'ReleaseHold', inventory };
  if (release?.failure && !hasFailedReboot) return { kind: 'AwaitRelease', why: release.failure };
  if (!inventory.quorate) return abort(notQuorate());

  const startedNode = node ?? failedNode;
  if (!startedNode || endsDrain(spec.action)) return stepWithoutTurn(maintenance, turn, inventory);
  const isMember = ({ name }: MaintainedNode) => inventory.cluster.nodes.some((each) => each.name === name);
  if (isAllowedOffline(spec, startedNode.name, inventory) && !awaitsGuests(status, startedNode))
    return { kind: 'SkipOffline', node: startedNode };
  if (failedNode && isMember(failedNode))
    return { kind: 'Recover', node: failedNode, inventory, otherwise: awaitRecovery(failedNode) };
  if (!isMember(startedNode)) return { kind: 'RemoveNode', node: startedNode };
  return awaitBoot(maintenance, turn) ?? stepOfActiveNode(maintenance, startedNode, inventory);
}

/** Returns the step that follows a change of the action from `Drain` to `Return`, or back. */
function stepOfChangedAction({ spec, status = {} }: Maintenance): MaintenanceStep | undefined {
  if (rebootsNodes(spec.action)) return undefined;
  if (endsDrain(spec.action)) {
    const drainedNode = status.nodes?.find(isBeforeReboot) ?? nodeIn(status, 'Failed');
    return drainedNode && { kind: 'StartReturn', node: drainedNode };
  }
  const awaitedNode = status.nodes?.find(({ reason }) => reason === 'AwaitingNode');
  const returnedNode = nodeIn(status, 'Returning') ?? nodeIn(status, 'Done') ?? awaitedNode;
  return returnedNode && { kind: 'RevertReturn', node: returnedNode };
}

/** Starts no further node, and returns no guest, while a node is shutting down. */
function stepWithoutTurn(
  { spec }: Maintenance,
  turn: TurnFinding | undefined,
  inventory: Inventory,
): MaintenanceStep {
  if (turn?.kind === 'ShuttingDown') return { ...turn, kind: 'AwaitBoot' };
  return { kind: endsDrain(spec.action) ? 'FollowReturnAction' : 'StartNextNode', inventory };
}

/** Keeps the active node from going on, and above all from finishing, while its guests are going down. */
function awaitBoot(maintenance: Maintenance, turn: TurnFinding | undefined): MaintenanceStep | undefined {
  if (turn?.kind !== 'ShuttingDown' && turn?.kind !== 'Unreadable') return undefined;
  const gate = waitingGate(maintenance);
  // A gate may still fail or time out, and passing the first one starts nothing by itself.
  if (gate && (gate.name === 'BeforeReboot' || !isPassing(maintenance, gate))) return undefined;
  // Before the reboot, the node's own checks wait for a node that does not respond.
  const hasGuestsToStart =
    turn.node.state === 'Returning' && Boolean(maintenance.status?.turn?.guests?.length);
  return turn.kind === 'ShuttingDown' || hasGuestsToStart ? { ...turn, kind: 'AwaitBoot' } : undefined;
}

function stepOfActiveNode(
  maintenance: Maintenance,
  node: MaintainedNode,
  inventory: Inventory,
): MaintenanceStep {
  const gate = waitingGate(maintenance);
  const isDropped = isBeforeReboot(node) && !matchesAnyGlob(maintenance.spec.nodes, node.name);
  if (gate && !isDropped) return { kind: 'FollowGate', gate, node, inventory };
  if (node.state !== 'Returning') return { kind: 'ContinueNode', node, inventory };
  return isGateAhead(maintenance, 'AfterReboot', node.name) && !isBeingReleased(maintenance, node)
    ? { kind: 'ReachGate', name: 'AfterReboot', node, inventory }
    : { kind: 'ReturnGuests', node, inventory };
}
