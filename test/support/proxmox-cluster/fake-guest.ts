import type { GuestType } from '../../../src/balancing/model/cluster.ts';

export interface FakeGuest {
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  node: string;
  lock: string | undefined;
  status: string;
  /** What the cluster's statistics still say of it after a migration: they follow the guest, and its new node tells them late. */
  late?: { readonly status: string; readonly until: number };
  /** When its process began, Proxmox time. */
  startTime: number;
  haManaged: boolean;
  /** What HA has made of it when it is at rest. */
  haState: string;
  memoryBytes?: number;
  template?: boolean;
}
