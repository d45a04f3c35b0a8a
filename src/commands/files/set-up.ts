import { existsSync } from 'node:fs';
import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import {
  BALANCE_OPTIONS,
  type BalanceValues,
  DEFAULT_CONNECTION,
  namesLogin,
  readConfigFile,
} from '../balance/balance-options.ts';
import { balancePolicy } from '../balance/balance-spec.ts';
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
import { configFileOf, defaultConfigFiles } from './config-directory.ts';
import { nameOf } from './manifest-file.ts';
import { readPolicyFile } from './policy-file.ts';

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
  };

/** The cluster and the policy of a command that only reads. */
export interface SetUp {
  readonly connection: ConnectionSettings;
  /** The configuration file in use, if any. */
  readonly configFile: string | undefined;
  /** What that file says about balancing. */
  readonly fileSettings: BalanceValues | undefined;
  /** The policy that `cslb balance` follows with that file. Undefined if `--policy` replaces it. */
  readonly configuredPolicy: BalancePolicy | undefined;
  /** Where the settings of `configuredPolicy` come from. */
  readonly configuredSources?: SettingSources;
}

/**
 * Combines the options with a configuration file. A file that the command line does not name is used only if
 * neither options nor variables select a cluster, so that its token and exclusions never apply to another.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export async function readSetUp(options: SetUpOptions, io: CommandIo): Promise<SetUp> {
  const hasCluster = options.snapshot !== undefined || namesCluster(options, io.env);
  const configFile =
    options['config-file'] ??
    (hasCluster ? undefined : (configFileOf(io.env) ?? defaultConfigFiles(io.env).find(existsSync)));
  const bare = { configFile, fileSettings: undefined, configuredPolicy: undefined };
  if (configFile === undefined) return { ...bare, connection: connectionSettings(options, io) };
  const file = await readConfigFile(configFile, io, !hasCluster && !namesLogin(options, io.env));
  const tokenId = options['token-id'] ?? optionsInEnvironment(CONNECTION_OPTIONS, io.env)['token-id'];
  const connection = connectionSettings(options, io, DEFAULT_CONNECTION, withoutOtherSecret(file, tokenId));
  const setUp = { ...bare, connection, fileSettings: file };
  return options.policy === undefined ? withConfiguredPolicy(setUp, io) : setUp;
}

/** Adds the policy of the configuration file, if there is such a file and its policy has not been read yet. */
export async function withConfiguredPolicy(setUp: SetUp, io: CommandIo): Promise<SetUp> {
  if (setUp.fileSettings === undefined || setUp.configuredPolicy !== undefined) return setUp;
  const file = setUp.fileSettings;
  const environment = optionsInEnvironment(BALANCE_OPTIONS, io.env);
  const sources = [file, environment];
  const { policy } = mergeOptions(BALANCE_OPTIONS, ...sources);
  const base = policy === undefined ? undefined : await readPolicyFile(policy, io);
  const configuredSources = { hasPolicy: base !== undefined, file, environment };
  return { ...setUp, configuredPolicy: balancePolicy({ sources }, base?.spec), configuredSources };
}

/** Drops the secret of a token that `tokenId` replaces. */
function withoutOtherSecret(settings: ConnectionSettings, tokenId: string | undefined): ConnectionSettings {
  const { 'token-secret': _secret, 'token-secret-file': _file, ...others } = settings;
  return tokenId === undefined || (settings['token-id'] ?? tokenId) === tokenId ? settings : others;
}

/** Like `withLiveCluster`, but also says which cluster a configuration file has selected. */
export async function withSetUpCluster<T>(
  { connection, configFile }: SetUp,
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
