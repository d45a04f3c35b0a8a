import type { GuestType } from '../../../src/balancing/model/cluster.ts';

export interface FakeGuest {
  /** The busy fraction of the guest's four CPUs; half by default. */
  cpuUsedShare?: number;
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  node: string;
  lock: string | undefined;
  status: string;
  /** The stale status that the cluster's statistics show after a migration, until the new node reports. */
  late?: { readonly status: string; readonly until: number };
  /** When the guest's process started, in Proxmox time. */
  startTime: number;
  haManaged: boolean;
  /** The guest's HA state while it is not migrating. */
  haState: string;
  memoryBytes?: number;
  template?: boolean;
}
