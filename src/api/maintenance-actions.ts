import type { MaintainedNode, NodeMaintenanceSpec } from './generated/node-maintenance.ts';
import type { Reason } from './reasons.ts';

export type MaintenanceAction = NodeMaintenanceSpec['action'];

interface ActionTraits {
  /** The step after the drain. `Reboot` also requires the power privileges and the `onboot` check. */
  readonly afterDrain: 'Reboot' | 'KeepEmpty';
  /** The state in which a node counts as done. */
  readonly finalState: MaintainedNode['state'];
  /** The reason of the `Complete` condition once every node is done. */
  readonly completeReason: Reason;
  readonly movesStoppedGuests: boolean;
  /**
   * Whether a drained node stays closed to policies while the maintenance is suspended or between windows.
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
};

/** Whether this version supports the action. After a rollback, the CRD may still allow newer actions. */
export function isKnownAction(action: string): boolean {
  return Object.hasOwn(ACTIONS, action);
}

export function rebootsNodes(action: MaintenanceAction): boolean {
  return isKnownAction(action) && ACTIONS[action].afterDrain === 'Reboot';
}
