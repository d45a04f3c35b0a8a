import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MigrationContext } from '../migration-context.ts';
import type { GuestHarm } from './harm-messages.ts';

/** What one look at a listed guest needs, and what it can find. All times are on the Proxmox clock. */

export interface LookContext extends Pick<MigrationContext, 'proxmox' | 'signal'> {
  /** Reads the cluster, at most once for all guests. Only a guest that is absent or looks harmed needs it. */
  readInventory(): Promise<Inventory>;
}

export function createLookContext({ proxmox, signal }: Omit<LookContext, 'readInventory'>): LookContext {
  let inventory: Promise<Inventory> | undefined;
  return { proxmox, signal, readInventory: () => (inventory ??= proxmox.readInventory(signal)) };
}

export type GuestFinding =
  /** `hasHeartbeat` says that the VM's balloon driver reports, and `wasRestarted` that a user has restarted the guest. */
  | { readonly kind: 'Well'; readonly hasHeartbeat: boolean; readonly wasRestarted: boolean }
  /** The guest is deleted or has become a template, or a user has taken it or its node down. */
  | { readonly kind: 'Released' }
  /**
   * A start on the new node after `leftTime` is not the guest's arrival, so it follows a crash. `failedArrival` is set
   * for a container that a user has taken off a target which did not start it.
   */
  | {
      readonly kind: 'Moved';
      readonly node: string;
      readonly leftTime: number;
      readonly failedArrival?: GuestHarm;
    }
  /** Another task or HA is working on the guest, or it is still booting. `stoppedSince` is set if a user may be repairing it. */
  | { readonly kind: 'Busy'; readonly stoppedSince?: number }
  | { readonly kind: 'Unreadable' }
  | SuspectFinding;

/** It is harm once the guest has looked like this for `confirmMs`. */
export interface SuspectFinding {
  readonly kind: 'Suspect';
  readonly harm: GuestHarm;
  readonly confirmMs: number;
  readonly isHaManaged: boolean;
  readonly nodeWentDown?: boolean;
  /** Whether the node in question is a target that the guest has not reached. */
  readonly lostTarget?: boolean;
  /** The node on which HA has recovered the guest, if it has. */
  readonly node?: string;
}

export interface Look {
  readonly finding: GuestFinding;
  readonly heartbeatTime: number | undefined;
  /** When the guest's process started, if the guest is well. */
  readonly wellProcessStart?: number | undefined;
  readonly proxmoxTime: number;
}

/** How long a guest has to look harmed. Each time outlasts what looks the same without being harm. */
export const CONFIRM_MS = {
  /** A user's reboot stops a guest between two tasks. */
  usual: 20_000,
  /** HA starts a stopped guest within a few of its rounds, and its tasks then show whether that was a crash. */
  awaitsHa: 60_000,
  /** A VM that reboots itself has no heartbeat until its balloon driver is loaded again. */
  frozen: 120_000,
  /** A node whose Corosync restarts is offline for a moment, while its guests run. */
  nodeOffline: 120_000,
  /** A backup in stop mode removes its lock before it starts the guest again. */
  backup: 300_000,
} as const;
