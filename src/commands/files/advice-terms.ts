import { type SettingTerms, SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { present } from '../../lib/text/listing.ts';
import type { BalanceValues } from '../balance/balance-options.ts';

/** Chooses the spelling of advice by where this user keeps each setting. */

/** The places from which a command takes its settings. A later place overrides an earlier one. */
export interface SettingSources {
  readonly hasPolicy: boolean;
  /** The file that the policy was read from, unless that is standard input. */
  readonly policyFile?: string | undefined;
  readonly isPolicyDryRun?: boolean;
  /** The settings of the configuration file. Undefined if no such file is in use. */
  readonly file?: BalanceValues | undefined;
  readonly environment?: BalanceValues;
  readonly flags?: BalanceValues;
}

type Place = 'File' | 'Environment' | 'Flag';

const IN_FILE = 'in the configuration file';

/** The terms of each place other than a policy. */
const TERMS = {
  File: {
    chooseOptimize: `set \`strategy: Optimize\` ${IN_FILE}`,
    honourProxlbTags: `set \`proxlb_tags: true\` ${IN_FILE}`,
    containersNever: 'the configuration file does not allow (containers: restart)',
    restartContainers: `\`containers: restart\` ${IN_FILE}`,
    ignoreTie: `\`ignore_ties: [KIND]\` ${IN_FILE}`,
    kindSeparator: ', ',
  },
  Environment: {
    chooseOptimize: 'set CSLB_STRATEGY=Optimize',
    honourProxlbTags: 'set CSLB_PROXLB_TAGS=true',
    containersNever: 'the environment forbids (CSLB_CONTAINERS=never)',
    restartContainers: 'CSLB_CONTAINERS=restart',
    ignoreTie: 'KIND in CSLB_IGNORE_TIES',
    kindSeparator: ',',
  },
  Flag: {
    chooseOptimize: 'try --strategy Optimize',
    honourProxlbTags: 'use --proxlb-tags',
    containersNever: 'the policy forbids (--containers never)',
    restartContainers: '--containers restart',
    ignoreTie: '--ignore-tie KIND',
    kindSeparator: ',',
  },
} as const satisfies Record<Place, Partial<SettingTerms>>;

/** Returns the place whose value of an option is in force, if any sets it. */
function overridingPlace({ file, environment, flags }: SettingSources, name: keyof BalanceValues) {
  if (flags?.[name] !== undefined) return 'Flag';
  if (environment?.[name] !== undefined) return 'Environment';
  return file?.[name] === undefined ? undefined : 'File';
}

/** Returns the terms of the place where an option is set, or else where this user keeps settings. */
function termsFor(sources: SettingSources, name: keyof BalanceValues) {
  const usual = sources.file === undefined ? 'Flag' : 'File';
  const place = overridingPlace(sources, name);
  return place === undefined && sources.hasPolicy ? policyTerms(sources) : TERMS[place ?? usual];
}

/** Returns the terms of a policy. If its file is known, the advice for a strategy names that file. */
function policyTerms({ policyFile }: SettingSources): SettingTerms {
  if (policyFile === undefined) return SPEC_TERMS;
  return {
    ...SPEC_TERMS,
    chooseOptimize: `set \`strategy: Optimize\` under \`spec\` in ${policyFile}`,
  };
}

/** The ties of a policy and of the options add up. So a user who types `--policy` may edit either. */
function tieTerms(sources: SettingSources): Pick<SettingTerms, 'ignoreTie' | 'kindSeparator'> {
  if (sources.flags?.policy === undefined) return termsFor(sources, 'ignore-tie');
  return { ...TERMS.Flag, ignoreTie: `${SPEC_TERMS.ignoreTie} or ${TERMS.Flag.ignoreTie}` };
}

/** Returns how `cslb balance` names settings. */
export function balanceTerms(sources: SettingSources): SettingTerms {
  const { containersNever, restartContainers } = termsFor(sources, 'containers');
  const { ignoreTie, kindSeparator } = tieTerms(sources);
  // A relative path in the configuration file starts at the working directory, so it works only from there.
  const howToNamePolicy =
    sources.file === undefined
      ? 'pass its file with --policy FILE'
      : `write its absolute path as \`policy: FILE\` ${IN_FILE}`;
  return {
    containersNever,
    restartContainers,
    ignoreTie,
    kindSeparator,
    overridesContainers: overridingPlace(sources, 'containers') !== undefined,
    chooseOptimize: termsFor(sources, 'strategy').chooseOptimize,
    honourProxlbTags: termsFor(sources, 'proxlb-tags').honourProxlbTags,
    enableMigrations: howToEndDryRun(sources),
    exclusions: 'the exclusions',
    policyFile: sources.policyFile,
    cooldowns: '`cooldowns` in the file of --state',
    avoidBackupJob:
      'This run migrates nothing because of the backup job: schedule it at another time, unless later runs follow.',
    ...(!sources.hasPolicy && { addPolicy: `Such settings belong in a policy: ${howToNamePolicy}.` }),
  };
}

/** Returns how the commands that only read name settings. They have flags for the strategy and ProxLB's tags only. */
export function readingTerms(sources: SettingSources): SettingTerms {
  const { avoidBackupJob: _, ...terms } = balanceTerms(sources);
  const { exclusions, cooldowns } = SPEC_TERMS;
  if (sources.file !== undefined || sources.hasPolicy) {
    const isFlag = terms.chooseOptimize === TERMS.Flag.chooseOptimize;
    const chooseOptimize = `${terms.chooseOptimize}${isFlag ? '' : ' (preview it with --strategy Optimize)'}`;
    return { ...terms, chooseOptimize, ...(sources.hasPolicy && { exclusions }), cooldowns };
  }
  const { chooseOptimize, honourProxlbTags } = terms;
  if (sources.environment === undefined) return { ...SPEC_TERMS, chooseOptimize, honourProxlbTags };
  // The advice names variables, because `--policy` would replace the exclusions in the environment.
  const { restartContainers, ignoreTie, kindSeparator } = TERMS.Environment;
  return {
    ...terms,
    restartContainers,
    ignoreTie,
    kindSeparator,
    cooldowns,
    containersNever: `the environment does not allow (${restartContainers})`,
    addPolicy: 'Such settings belong in a policy: name its file in CSLB_POLICY.',
  };
}

/** Names everything that asks for a dry run, because each place alone prevents migrations. */
function howToEndDryRun({ isPolicyDryRun, file, environment, flags }: SettingSources): string {
  return present([
    flags?.['dry-run'] && 'remove --dry-run',
    environment?.['dry-run'] && 'unset CSLB_DRY_RUN',
    file?.['dry-run'] && 'remove dry_run from the configuration file',
    isPolicyDryRun && "set a policy's mode to Automatic",
  ]).join(', and ');
}
