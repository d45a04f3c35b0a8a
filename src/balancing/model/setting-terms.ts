/**
 * The phrases with which messages refer to a policy's settings and status. They follow the place that the user
 * edits: a BalancePolicy, a configuration file, the environment or the command line.
 */
export interface SettingTerms {
  /** An instruction to select the Optimize strategy. */
  readonly chooseOptimize: string;
  /** How to turn a dry run into real migrations. The phrase completes "To migrate guests, ...". */
  readonly enableMigrations: string;
  /** How to switch `placement.proxlbTags` on. */
  readonly honourProxlbTags: string;
  /** What forbids migrating running containers. The phrase completes "a restart, which ...". */
  readonly containersNever: string;
  /** The setting that allows those migrations, if the user has to write it elsewhere than in a policy. */
  readonly restartContainers?: string | undefined;
  /** Whether that setting has a value now, which would override a policy's. */
  readonly overridesContainers?: boolean;
  /**
   * The setting that lets a guest migrate despite a dependency on its node (`NodeTie`). `KIND` is a
   * placeholder for the kind of dependency.
   */
  readonly ignoreTie: string;
  /** What stands between several kinds in `ignoreTie`. */
  readonly kindSeparator: string;
  /** Where exclusions are configured. Messages use the phrase as in "In spec.exclusions, ...". */
  readonly exclusions: string;
  /** Where the guests in cooldown are listed. */
  readonly cooldowns: string;
  /** A sentence that says how to use a policy, for advice that needs one. Undefined if the user has a policy. */
  readonly addPolicy?: string | undefined;
  /** The file of a command's policy, if advice can name it. */
  readonly policyFile?: string | undefined;
  /** The remedy for a single run that a backup job leaves nothing to do. Undefined if balancing goes on by itself. */
  readonly avoidBackupJob?: string | undefined;
}

/** The phrases for a BalancePolicy. */
export const SPEC_TERMS: SettingTerms = {
  chooseOptimize: 'set spec.strategy: Optimize',
  enableMigrations: 'set spec.mode to Automatic or Approve',
  honourProxlbTags: 'set it to true',
  containersNever: 'the policy forbids (migration.containers: Never)',
  ignoreTie: 'migration.ignoreTies: [KIND]',
  kindSeparator: ', ',
  exclusions: 'spec.exclusions',
  cooldowns: 'status.cooldowns',
};

export interface HasTerms {
  /** How messages name settings. The default is `SPEC_TERMS`. */
  readonly terms?: SettingTerms | undefined;
}

export function termsOf({ terms = SPEC_TERMS }: HasTerms): SettingTerms {
  return terms;
}

export interface TieTerms extends HasTerms {
  readonly ignoredTies?: readonly string[] | undefined;
}

/**
 * Names the setting that lets a guest migrate despite ties of these kinds. It also lists the kinds that are ignored
 * already, because a user pastes it over the present list.
 */
export function ignoreTiesTerm(settings: TieTerms, ...kinds: readonly string[]): string {
  const { ignoreTie, kindSeparator } = termsOf(settings);
  const listed = new Set([...(settings.ignoredTies ?? []), ...kinds]);
  return ignoreTie.replaceAll('KIND', [...listed].join(kindSeparator));
}
