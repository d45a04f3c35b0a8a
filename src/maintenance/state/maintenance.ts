import type { NodeMaintenance } from '../../api/generated/node-maintenance.ts';
import type { SettingTerms } from '../../balancing/model/setting-terms.ts';
import type { MaintenanceProgram } from './advice.ts';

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

/** Returns the retry command for use in a sentence. */
export function retryPhrase({ retryCommand, retryOptions }: MaintenanceTerms): string {
  return `\`${retryCommand}\`${retryOptions === undefined ? '' : ` with ${retryOptions}`}`;
}

/** The commands that messages recommend. They depend on where the maintenance is stored. */
export interface MaintenanceTerms {
  readonly program: MaintenanceProgram;
  /** The command with which a user has the maintenance try its failed and defective nodes again. */
  readonly retryCommand: string;
  /** A phrase that names the options which the user has to add to `retryCommand`, if there are any. */
  readonly retryOptions?: string | undefined;
  /** Returns the command that drains a node of the same cluster. */
  drainCommand(node: string): string;
  /** How messages name the settings that the maintenance inherits. */
  readonly settings?: Pick<SettingTerms, 'ignoreTie' | 'kindSeparator'> | undefined;
  /** Returns a sentence that says how to resume the suspended maintenance. A command that is stopped says that itself. */
  howToResume?(): string;
  /** Returns a sentence that says how to bring back the guests of a drain. A command says that itself. */
  howToReturn?(): string;
  /** Returns the command that passes the gate with this ID. Absent if the program itself runs the user's hooks. */
  passCommand?(id: string): string;
}
