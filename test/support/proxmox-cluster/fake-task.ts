import type { GuestType } from '../../../src/balancing/model/cluster.ts';

/** The fault to inject into a guest's next migrate request. */
export type StartFault =
  /** The request is lost before it reaches the node. */
  | { readonly kind: 'LostBefore' }
  /** The task starts after `lateMs`, but the response is lost. */
  | { readonly kind: 'LostAfter'; readonly lateMs?: number }
  | { readonly kind: 'Refused'; readonly message: string };

/** How a task ends; by default OK after 20 s. */
export interface TaskScript {
  readonly milliseconds?: number;
  readonly exitStatus?: string;
  readonly errorText?: string;
  /** Whether the guest is on the target at the end; by default when the exit status is OK or a warning. */
  readonly moves?: boolean;
}

/**
 * How HA handles a guest's requests. By default, it starts a task as root one manager round later, which
 * follows the guest's `TaskScript`.
 */
export type HaScript =
  | 'Moves'
  /** HA silently drops the request. */
  | 'Drops'
  /** `ha-manager migrate` itself fails. */
  | 'RefusesAtOnce'
  /** The handover task is killed after HA has received the request. */
  | 'IsKilled'
  /** An HA rule moves the guest back to its source. */
  | 'MovesBack'
  /** The migration ends, and the service is in the state `error`. */
  | 'Errs';

export interface FakeTask {
  readonly upid: string;
  readonly taskType: 'qmigrate' | 'vzmigrate' | 'hamigrate';
  /** The request that HA works on with this task. */
  readonly request: string | undefined;
  readonly vmid: number;
  readonly type: GuestType;
  readonly source: string;
  readonly target: string;
  readonly user: string;
  /** Proxmox time, milliseconds. */
  readonly startTime: number;
  readonly endTime: number;
  readonly exitStatus: string;
  readonly errorText: string | undefined;
  readonly moves: boolean;
}
