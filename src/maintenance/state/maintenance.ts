import type { NodeMaintenance } from '../../api/generated/node-maintenance.ts';

/** What the steps read of a maintenance. It is stored as a NodeMaintenance, or in a command's state file. */
export interface Maintenance extends Pick<NodeMaintenance, 'spec' | 'status'> {
  readonly metadata: {
    readonly uid: string;
    readonly generation?: number;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    /** The requests of users, such as `pve-cslb.io/retry-nodes`. */
    readonly annotations?: Readonly<Record<string, string>>;
  };
}

/** The commands that messages recommend. They depend on where the maintenance is stored. */
export interface MaintenanceTerms {
  readonly program: 'kubectl cslb' | 'cslb';
  /** The command with which a user has the maintenance try its failed and defective nodes again. */
  readonly retryCommand: string;
  /** Returns the command that passes the gate with this ID. Absent if the program itself takes the user's steps. */
  passCommand?(id: string): string;
}
