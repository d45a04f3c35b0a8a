import type { MaintainedNode, NodeMaintenanceSpec } from './generated/node-maintenance.ts';
import type { Reason } from './reasons.ts';

export type MaintenanceAction = NodeMaintenanceSpec['action'];

interface ActionTraits {
  /**
   * What happens to a node after it is drained. `Reboot` requires the Proxmox privilege to reboot nodes, and
   * enables the check of the guests' `onboot` setting.
   */
  readonly afterDrain: 'Reboot' | 'KeepEmpty' | 'ReturnGuests';
  /** The state in which a node counts as done. */
  readonly finalState: MaintainedNode['state'];
  /** The reason of the `Complete` condition once every node is done. */
  readonly completeReason: Reason;
  readonly movesStoppedGuests: boolean;
  /**
   * Whether BalancePolicies must keep guests off a drained node even while the NodeMaintenance is suspended
   * or outside its windows.
   */
  readonly keepsNodeWhilePaused: boolean;
}

/** What each `spec.action` of a NodeMaintenance does. No other code compares action names. */
export const ACTIONS: Readonly<Record<MaintenanceAction, ActionTraits>> = {
  Reboot: {
    afterDrain: 'Reboot',
    finalState: 'Done',
    completeReason: 'Complete',
    movesStoppedGuests: false,
    keepsNodeWhilePaused: false,
  },
  Drain: {
    afterDrain: 'KeepEmpty',
    finalState: 'Drained',
    completeReason: 'Drained',
    movesStoppedGuests: true,
    keepsNodeWhilePaused: true,
  },
  Return: {
    afterDrain: 'ReturnGuests',
    finalState: 'Done',
    completeReason: 'Complete',
    movesStoppedGuests: true,
    keepsNodeWhilePaused: true,
  },
};

/** Whether this version supports the action. After a rollback, the CRD may still allow newer actions. */
export function isKnownAction(action: string): boolean {
  return Object.hasOwn(ACTIONS, action);
}

/** Whether the action ends a drain, and brings its guests home. */
export function endsDrain(action: MaintenanceAction): boolean {
  return isKnownAction(action) && ACTIONS[action].afterDrain === 'ReturnGuests';
}

export function keepsNodeEmpty(action: MaintenanceAction): boolean {
  return isKnownAction(action) && ACTIONS[action].afterDrain === 'KeepEmpty';
}

export function rebootsNodes(action: MaintenanceAction): boolean {
  return isKnownAction(action) && ACTIONS[action].afterDrain === 'Reboot';
}

/** Whether a reboot brings back every guest that it moves. The CRD has no default, so that stored objects stay unchanged. */
export function returnsAllGuests(spec: Pick<NodeMaintenanceSpec, 'action' | 'afterwards'>): boolean {
  return rebootsNodes(spec.action) && spec.afterwards !== 'Stay';
}
