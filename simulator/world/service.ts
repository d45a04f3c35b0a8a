import type { HaResource } from '../scenario/ha-document.ts';
import type { Task } from './tasks/task.ts';

/** The HA manager's state for one guest (docs/development/proxmox-api.md §4.11). */
export interface Service {
  resource: HaResource;
  state: string;
  /** The node that the manager has recorded for the guest. It is updated when a move ends. */
  node: string;
  /** The target of the move in progress, if any. */
  target: string | undefined;
  /** A requested move that waits for the manager's next round. */
  request: MoveRequest | undefined;
  /** Whether a request to stop the guest waits for the manager's next round. */
  isStopQueued: boolean;
  /** The node that the guest left when that node entered maintenance. The guest returns there afterwards. */
  maintenanceNode: string | undefined;
  /** The latest task that the HA agent has started since `state` last changed. */
  worker: Task | undefined;
  /** The number of failed starts on the current node since the guest last ran. */
  failedStarts: number;
  /**
   * The nodes on which all start attempts have failed since the guest last ran. The HA manager avoids these
   * nodes.
   */
  failedNodes: readonly string[];
  /** When `state` last changed. */
  since: number;
}

export interface MoveRequest {
  readonly command: 'migrate' | 'relocate';
  readonly target: string;
}

export function createService(resource: HaResource, state: string, node: string): Service {
  return {
    resource,
    state,
    node,
    target: undefined,
    request: undefined,
    isStopQueued: false,
    maintenanceNode: undefined,
    worker: undefined,
    failedStarts: 0,
    failedNodes: [],
    since: Number.NEGATIVE_INFINITY,
  };
}
