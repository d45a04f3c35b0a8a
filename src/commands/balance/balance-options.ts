import { TIE_KINDS } from '../../balancing/model/guest-examination.ts';
import type { Environment } from '../../lib/environment.ts';
import { invalidInput } from '../../lib/errors.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { expiresSoon } from '../../proxmox/access/token-expiry.ts';
import type { CommandIo } from '../command.ts';
import {
  CONNECTION_OPTIONS,
  type ConnectionSettings,
  connectionSettings,
  namesCluster,
} from '../connection/connection-options.ts';
import { configFileOf, findConfigFile } from '../files/config-directory.ts';
import { nameOf } from '../files/manifest-file.ts';
import { PROXLB_OPTION } from '../files/policy-file.ts';
import {
  mergeOptions,
  type OptionFormat,
  type OptionValues,
  oneOf,
  optionsInEnvironment,
  parseOptions,
  variableOf,
  variablesOfTable,
  variableText,
} from '../option-table.ts';
import { FRACTION } from '../option-values.ts';
import { printable } from '../terminal/table.ts';
import { optionsInFile } from './config-file.ts';
import { intendedVariable } from './misspelled-variables.ts';

function wholeNumber(min: number, max: number): OptionFormat {
  return {
    name: `a whole number from ${min} to ${max}`,
    matches: (text) => /^\d{1,9}$/.test(text) && Number(text) >= min && Number(text) <= max,
  };
}

function includeOption(kind: 'node' | 'vmid' | 'type') {
  return {
    variables: [variableOf(`include-${kind}`), variableOf(`include-${kind}s`)],
    help: `cancels --exclude-${kind} of the file or the environment, and what a policy excludes`,
  };
}

const VMIDS = { value: 'VMID', form: wholeNumber(100, 999_999_999), many: true } as const;
const TYPES = { value: 'TYPE', ...oneOf('qemu', 'lxc'), many: true } as const;

/**
 * The options that specify what to balance, and how. Each option can be set in the configuration file, in the
 * environment and on the command line. The names are compatible with versions 1.4.0 and 1.5.0 of pve-cslb,
 * the tool that this command replaces. The two `CLSB_` variables are accepted because pve-cslb's README
 * misspells them that way.
 */
export const BALANCE_OPTIONS = {
  'dry-run': { short: 'd', help: 'print the plan without migrating' },
  policy: {
    value: 'FILE',
    help: 'YAML or JSON with a BalancePolicy: other options override its spec',
  },
  'shared-state': {
    value: 'DIR',
    help: '/etc/pve on a node: share the state and the lock with all nodes. If another run holds the lock, exit with 0',
  },
  strategy: {
    value: 'NAME',
    ...oneOf('Cslb', 'Optimize'),
    help: 'Cslb (the default) or Optimize',
  },
  'max-migrations': {
    value: 'NUMBER',
    short: 'm',
    form: wholeNumber(1, 1_000),
    variables: ['CSLB_MAX_MIGRATIONS', 'CLSB_MAX_MIGRATIONS'],
    help: 'the maximum number of migrations per run; default 5',
  },
  tolerance: {
    value: 'FRACTION',
    form: FRACTION,
    help: 'how uneven the load may be, from 0 to 1 or as a percentage; default 0.2',
  },
  'percent-cpu': {
    value: 'FRACTION',
    form: FRACTION,
    help: 'the weight of CPU load, from 0 to 1; default 0.4',
  },
  'percent-mem': {
    value: 'FRACTION',
    form: FRACTION,
    variables: ['CSLB_PERCENT_MEM', 'CLSB_PERCENT_MEM'],
    help: 'the weight of memory load, from 0 to 1; default 0.6. One of the two is enough, since they add up to 1',
  },
  containers: {
    value: 'NAME',
    ...oneOf('never', 'restart'),
    help: 'never (the default) or restart: migrate running containers by stopping and starting them',
  },
  'ignore-tie': {
    value: 'KIND',
    many: true,
    ...oneOf(...TIE_KINDS),
    variables: ['CSLB_IGNORE_TIE', 'CSLB_IGNORE_TIES'],
    help: `migrate guests despite this tie to their node: ${TIE_KINDS.join(', ')}`,
  },
  ...PROXLB_OPTION,
  'exclude-node': {
    value: 'NODE',
    many: true,
    variables: ['CSLB_EXCLUDE_NODE', 'CSLB_EXCLUDE_NODES'],
    help: 'migrate nothing to or from this node; a name or a pattern such as pve-test*',
  },
  'exclude-vmid': {
    ...VMIDS,
    variables: ['CSLB_EXCLUDE_VMID', 'CSLB_EXCLUDE_VMIDS'],
    help: 'never migrate this guest',
  },
  'exclude-type': {
    ...TYPES,
    variables: ['CSLB_EXCLUDE_TYPE', 'CSLB_EXCLUDE_TYPES'],
    help: 'never migrate guests of this type, qemu or lxc',
  },
  'include-node': { value: 'NODE', many: true, ...includeOption('node') },
  'include-vmid': { ...VMIDS, ...includeOption('vmid') },
  'include-type': { ...TYPES, ...includeOption('type') },
} as const;

const TIME: OptionFormat = {
  name: 'a time such as 2030-01-31T12:00:00Z',
  matches: (text) => !Number.isNaN(Date.parse(text)),
};

/** Options that exist only on the command line. */
export const RUN_OPTIONS = {
  'config-file': {
    value: 'FILE',
    short: 'c',
    help: 'YAML with any of the options below, as in pve-cslb; also CSLB_CONFIG_FILE. If you name no file and no login, `cslb balance` uses the file of `cslb init`, and asks before it migrates',
  },
  wait: {
    excludes: ['no-wait'],
    help: 'wait until all migrations have ended (the default); shows a live table on a terminal',
  },
  'no-wait': { help: 'start the migrations that can start now, and leave the rest to the next run' },
  state: {
    value: 'FILE',
    help: 'the file with cooldowns, harmed guests and migrations in flight; default: a file for each cluster in ~/.local/state/cslb',
  },
  'accept-harm': {
    value: 'TIME',
    form: TIME,
    help: 'accept the guests that were found harmed until this time, so that later runs migrate again; balances nothing',
  },
  'same-cluster': {
    value: 'CHANGE',
    help: 'keep the state file for a cluster that has a new CA; the error message has the value; balances nothing',
  },
  'retry-nodes': {
    help: 'use the nodes again that are often powered off, that somebody has emptied, or to which migrations failed',
  },
  output: { value: 'FORM', choices: ['text', 'json'], short: 'o', help: 'text (the default) or json' },
  quiet: {
    short: 'q',
    help: 'print only warnings, errors, and at most daily a lasting overload or a plan to approve',
  },
  'no-color': { help: 'no colours on a terminal; the variable NO_COLOR does the same' },
} as const;

export type BalanceValues = OptionValues<typeof BALANCE_OPTIONS>;

export type BalanceOptions = Awaited<ReturnType<typeof readBalanceOptions>>;

/** The default connection, which is the same as pve-cslb's. */
export const DEFAULT_CONNECTION: ConnectionSettings = {
  'proxmox-node': ['localhost'],
  'proxmox-user': 'root@pam',
};

const SETTINGS = { ...BALANCE_OPTIONS, ...CONNECTION_OPTIONS };

export type Variables = ReturnType<typeof readVariables>;

/** Returns what the environment says about balancing, and warns of misspelled variables. A command calls it once. */
export function readVariables(io: Pick<CommandIo, 'env' | 'stderr'>) {
  warnOfMisspelledVariables(io);
  const { 'dry-run': _, 'shared-state': sharedState, ...policyOptions } = BALANCE_OPTIONS;
  return {
    /** The names of the variables that are set and change the policy. */
    policyNames: variablesOfTable(policyOptions).filter((name) => variableText(io.env, name)),
    sharedState: optionsInEnvironment({ 'shared-state': sharedState }, io.env)['shared-state'],
    /**
     * Parses the values on demand, so that an invalid variable stops only a command that obeys it.
     * @throws OperatorError `Usage`
     */
    values: (): BalanceValues => optionsInEnvironment(BALANCE_OPTIONS, io.env),
  };
}

/** Names each variable that resembles one of ours. It never prints a value, which may be a secret. */
export function warnOfMisspelledVariables({ env, stderr }: Pick<CommandIo, 'env' | 'stderr'>): void {
  const known = [...variablesOfTable(SETTINGS), variableOf('config-file')];
  for (const name of Object.keys(env).filter((each) => variableText(env, each))) {
    const intended = intendedVariable(name, known);
    if (intended === undefined) continue;
    stderr.write(
      `cslb: warning: ${printable(name)} is unknown and has no effect: did you mean ${intended}?\n`,
    );
  }
}

/** What `cslb init` records in a file beside the settings. */
const RECORDED = {
  'token-expires': {
    value: 'TIME',
    form: TIME,
    help: 'when the token expires',
  },
} as const;

interface ConfigFileUse {
  /**
   * Whether nothing else says where to connect, or as whom. An empty file is then an error. Otherwise it is a
   * warning, because scripts may pass one on purpose.
   */
  readonly needsFile: boolean;
  /** Whether `--policy` replaces every policy that the file names. */
  readonly hasOwnPolicy: boolean;
  readonly isQuiet?: boolean;
}

/**
 * Reads a configuration file, and warns if its token expires soon.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export async function readConfigFile(
  file: string,
  io: CommandIo,
  { needsFile, hasOwnPolicy, isQuiet }: ConfigFileUse,
): Promise<OptionValues<typeof SETTINGS>> {
  const isPolicyReplaced = hasOwnPolicy || Boolean(variableText(io.env, variableOf('policy')));
  const { 'token-expires': expiry, ...settings } = await optionsInFile(
    { ...SETTINGS, ...RECORDED },
    file,
    io,
    !isQuiet && !isPolicyReplaced,
  );
  if (Object.keys(settings).length === 0) {
    if (needsFile)
      throw invalidInput(
        `${nameOf(file)} has no settings: restore it, or delete it and run \`cslb init HOST\`.`,
      );
    io.stderr.write(
      `cslb: warning: ${nameOf(file)} has no settings, so it excludes no guest and asks for no dry run.\n`,
    );
  }
  if (expiry !== undefined && expiresSoon(Date.parse(expiry), io.clock.now())) {
    io.stderr.write(
      `cslb: warning: the token is valid only until ${formatTime(Date.parse(expiry))}: run \`cslb init HOST --replace-token --config-file ${shellQuote(file)}\`.\n`,
    );
  }
  return settings;
}

/** The name under which the command runs. `pve-cslb` keeps the defaults of the tool that it replaces. */
export type BalanceProgram = 'cslb' | 'pve-cslb';

/** How a run knows its cluster: the user has named a file or a login, a set-up was found, or neither. */
type ClusterOrigin = 'Named' | 'Found' | 'Missing';

/**
 * Returns the configuration file of a run. A command that names any part of a login gets no file that it has not named,
 * because a cron job with only a password or a token means localhost.
 */
export function chooseBalanceFile(
  commandLine: ConnectionSettings & Pick<OptionValues<typeof RUN_OPTIONS>, 'config-file'>,
  env: Environment,
  program: BalanceProgram,
): { readonly configFile: string | undefined; readonly origin: ClusterOrigin } {
  const namedFile = commandLine['config-file'] ?? configFileOf(env);
  if (namedFile !== undefined || namesLogin(commandLine, env))
    return { configFile: namedFile, origin: 'Named' };
  const configFile = program === 'cslb' ? findConfigFile(env) : undefined;
  return { configFile, origin: configFile === undefined ? 'Missing' : 'Found' };
}

/**
 * Reads the options from the configuration file, the environment and the command line.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export async function readBalanceOptions(
  args: readonly string[],
  io: CommandIo,
  program: BalanceProgram = 'cslb',
) {
  const { values } = parseOptions(args, { ...RUN_OPTIONS, ...SETTINGS });
  const run = mergeOptions(RUN_OPTIONS, values);
  const environment = readVariables(io).values();
  const { configFile, origin } = chooseBalanceFile(values, io.env, program);
  const needsFile = !namesLogin(values, io.env);
  const use = { needsFile, hasOwnPolicy: values.policy !== undefined, isQuiet: run.quiet === true };
  const file = configFile === undefined ? {} : await readConfigFile(configFile, io, use);
  const namedFile = configFile === undefined ? undefined : { name: nameOf(configFile), settings: file };
  const sources: readonly BalanceValues[] = [file, environment, values];
  // The printed command is `cslb balance`, and has no secret. Without a host, it might find another cluster's set-up.
  const impliesLocalhost = configFile === undefined && !namesCluster(values, io.env);
  return {
    connection: connectionSettings(values, io, DEFAULT_CONNECTION, namedFile),
    run,
    configFile,
    origin,
    /** The arguments with which a printed command reaches the same cluster. */
    repeatedArgs: impliesLocalhost ? [...args, '--proxmox-node', 'localhost'] : args,
    /** Whether `--dry-run` is on the command line, where a person rather than a timer has put it. */
    isPreview: values['dry-run'] === true,
    /** The balancing options of the file, the environment and the command line. Later sources win. */
    sources,
    /** The same options by their place, for advice. */
    places: { file: configFile === undefined ? undefined : file, environment, flags: values },
  };
}

const OPTIONS_THAT_NAME_A_LOGIN = [
  'proxmox-node',
  'proxmox-backend',
  'token-id',
  'proxmox-user',
  'proxmox-pass',
  'password-file',
] as const;

/** Whether the command line or the environment says where to connect, or as whom. */
export function namesLogin(commandLine: ConnectionSettings, env: Environment): boolean {
  const given = mergeOptions(CONNECTION_OPTIONS, optionsInEnvironment(CONNECTION_OPTIONS, env), commandLine);
  return OPTIONS_THAT_NAME_A_LOGIN.some((name) => given[name] !== undefined);
}
