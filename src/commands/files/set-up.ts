import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { Environment } from '../../lib/environment.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import {
  BALANCE_OPTIONS,
  type BalanceValues,
  chooseBalanceFile,
  DEFAULT_CONNECTION,
  namesLogin,
  readConfigFile,
  readVariables,
  type Variables,
} from '../balance/balance-options.ts';
import { balancePolicy } from '../balance/balance-spec.ts';
import { warnOfOverrides } from '../balance/overridden-settings.ts';
import type { CommandIo } from '../command.ts';
import {
  CONNECTION_OPTIONS,
  type ConnectionSettings,
  connectionSettings,
  namesCluster,
} from '../connection/connection-options.ts';
import { type LiveCluster, type LiveOptions, withLiveCluster } from '../connection/live-cluster.ts';
import { mergeOptions, type OptionValues, optionsInEnvironment } from '../option-table.ts';
import { fitTerminal } from '../terminal/fit-terminal.ts';
import type { SettingSources } from './advice-terms.ts';
import { configFileOf, findConfigFile } from './config-directory.ts';
import { nameOf } from './manifest-file.ts';
import { defaultPolicy, editableFile, loadPolicyFile, type PolicyFile } from './policy-file.ts';

/** The option with which a command that only reads selects a configuration file. */
export const SET_UP_OPTION = {
  'config-file': {
    value: 'FILE',
    short: 'c',
    help: 'take the cluster and the policy from this file of `cslb balance`; default, unless options name a cluster: CSLB_CONFIG_FILE, or the file that `cslb init` wrote',
  },
} as const;

export type SetUpOptions = ConnectionSettings &
  OptionValues<typeof SET_UP_OPTION> & {
    readonly snapshot?: string | undefined;
    readonly policy?: string | undefined;
    readonly strategy?: string | undefined;
  };

/** The cluster and the policy of a command that only reads. */
export interface SetUp {
  readonly connection: ConnectionSettings;
  /** The configuration file in use, if any. */
  readonly configFile: string | undefined;
  /** What that file says about balancing. */
  readonly fileSettings: BalanceValues | undefined;
  readonly variables: Variables;
  /**
   * The policy of that file, or else the default policy, with the variables. Undefined if they describe none, or if
   * another policy replaces it.
   */
  readonly configuredPolicy: BalancePolicy | undefined;
  /** Where the settings of `configuredPolicy` come from. */
  readonly configuredSources?: SettingSources;
  /** The file of `configuredPolicy`, if it has one. */
  readonly policySource?: PolicyFile | undefined;
}

/**
 * Combines the options with the variables and a configuration file. A file that the command line does not name is used
 * only if neither options nor variables select a cluster, so that its token and exclusions never apply to another.
 * @param hasOwnPolicy Whether `--policy` gives a BalancePolicy, which replaces the configured policy.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export async function readSetUp(
  options: SetUpOptions,
  io: CommandIo,
  hasOwnPolicy = options.policy !== undefined,
): Promise<SetUp> {
  const variables = readVariables(io);
  const setUp = {
    ...(await readConnection(options, io, hasOwnPolicy)),
    variables,
    configuredPolicy: undefined,
  };
  const { policyNames } = variables;
  if (hasOwnPolicy) {
    warnOfIgnored(policyNames, 'beside --policy: put the settings into that policy', io);
    return setUp;
  }
  if (setUp.configFile !== undefined) return withConfiguredPolicy(setUp, options, io);
  if (options.snapshot !== undefined) {
    warnOfIgnored(policyNames, 'beside --snapshot: give the settings with --policy or --config-file', io);
    return setUp;
  }
  return policyNames.length === 0 ? setUp : withConfiguredPolicy(setUp, options, io);
}

/** Names the variables that `cslb balance` obeys and this command does not. `rest` says when, and what to do. */
export function warnOfIgnored(names: readonly string[], rest: string, { stderr }: CommandIo): void {
  if (names.length > 0) stderr.write(`cslb: warning: this command ignores ${names.join(', ')} ${rest}.\n`);
}

function chooseSetUpFile(options: SetUpOptions, env: Environment): string | undefined {
  const isSelected = selectsCluster(options, env);
  return options['config-file'] ?? (isSelected ? undefined : (configFileOf(env) ?? findConfigFile(env)));
}

function selectsCluster(options: SetUpOptions, env: Environment): boolean {
  return options.snapshot !== undefined || namesCluster(options, env);
}

/** Returns a command that uses this configuration file. It names the file unless the command would choose it anyway. */
export function commandWithFile(
  name: 'plan' | 'balance',
  configFile: string,
  env: Environment,
  flags: readonly string[] = [],
): string {
  const chosenFile =
    name === 'plan' ? chooseSetUpFile({}, env) : chooseBalanceFile({}, env, 'cslb').configFile;
  const fileFlags = chosenFile === configFile ? [] : ['--config-file', configFile];
  return commandLine('cslb', name, ...fileFlags, ...flags);
}

async function readConnection(
  options: SetUpOptions,
  io: CommandIo,
  hasOwnPolicy: boolean,
): Promise<Pick<SetUp, 'connection' | 'configFile' | 'fileSettings'>> {
  const configFile = chooseSetUpFile(options, io.env);
  if (configFile === undefined) {
    if (configFileOf(io.env) !== undefined)
      warnOfIgnored(
        ['CSLB_CONFIG_FILE'],
        'if you name a cluster or a snapshot: name that file with --config-file',
        io,
      );
    return { configFile, fileSettings: undefined, connection: connectionSettings(options, io) };
  }
  const needsFile = !selectsCluster(options, io.env) && !namesLogin(options, io.env);
  const file = await readConfigFile(configFile, io, { needsFile, hasOwnPolicy });
  const tokenId = options['token-id'] ?? optionsInEnvironment(CONNECTION_OPTIONS, io.env)['token-id'];
  const settings = withoutOtherSecret(file, tokenId);
  const connection = connectionSettings(options, io, DEFAULT_CONNECTION, {
    name: nameOf(configFile),
    settings,
  });
  return { configFile, connection, fileSettings: file };
}

async function withConfiguredPolicy(setUp: SetUp, { strategy }: SetUpOptions, io: CommandIo): Promise<SetUp> {
  const { configFile, fileSettings: file } = setUp;
  const environment = setUp.variables.values();
  const sources = [file ?? {}, environment];
  const { policy } = mergeOptions(BALANCE_OPTIONS, ...sources);
  const base = policy === undefined ? undefined : await loadPolicyFile(policy, io);
  const configuredSources = {
    hasPolicy: base !== undefined,
    policyFile: editableFile(policy),
    isPolicyDryRun: base?.object.spec.mode === 'DryRun',
    file,
    environment,
  };
  // A file without a policy has pve-cslb's defaults, so that `cslb plan` shows what `cslb balance` does with it.
  const defaults = file === undefined ? defaultPolicy() : undefined;
  const configuredPolicy = balancePolicy({ sources }, (base?.object ?? defaults)?.spec);
  const flags = strategy === undefined ? {} : { strategy };
  warnOfOverrides(base, configuredPolicy.spec, { configFile, file, environment, flags }, io);
  return { ...setUp, configuredPolicy, configuredSources, policySource: base };
}

/** Drops the secret of a token that `tokenId` replaces. */
function withoutOtherSecret(settings: ConnectionSettings, tokenId: string | undefined): ConnectionSettings {
  const { 'token-secret': _secret, 'token-secret-file': _file, ...others } = settings;
  return tokenId === undefined || (settings['token-id'] ?? tokenId) === tokenId ? settings : others;
}

/** Like `withLiveCluster`, but also says which cluster a configuration file has selected. */
export async function withSetUpCluster<T>(
  { connection, configFile }: Pick<SetUp, 'connection' | 'configFile'>,
  io: CommandIo,
  use: (cluster: LiveCluster) => Promise<T>,
  options?: LiveOptions,
): Promise<T> {
  if (configFile === undefined) return withLiveCluster(connection, io, use, options);
  const announce = (cluster: string) =>
    io.stderr.write(`${fitTerminal(io, 'stderr', `Using ${cluster} from ${nameOf(configFile)}.`)}\n`);
  let isConnected = false;
  try {
    return await withLiveCluster(
      connection,
      io,
      (cluster) => {
        isConnected = true;
        announce(`cluster ${cluster.name}`);
        return use(cluster);
      },
      options,
    );
  } finally {
    if (!isConnected) announce('the connection');
  }
}
