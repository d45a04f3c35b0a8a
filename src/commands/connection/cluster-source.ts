import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import { findUnhonouredTags } from '../../balancing/diagnostics/unhonoured-tags.ts';
import type { StrategyName } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { NEVER_ABORTED } from '../../lib/abort.ts';
import { usageError } from '../../lib/errors.ts';
import { strategyOf } from '../balance/balance-spec.ts';
import type { CommandIo, Help } from '../command.ts';
import { readingTerms } from '../files/advice-terms.ts';
import {
  editableFile,
  PROXLB_OPTION,
  readPolicyFile,
  rejectMisspelledExclusions,
} from '../files/policy-file.ts';
import {
  readSetUp,
  SET_UP_OPTION,
  type SetUp,
  type SetUpOptions,
  withSetUpCluster,
} from '../files/set-up.ts';
import type { OptionTable, OptionValues } from '../option-table.ts';
import { placeArguments } from '../state/place-options.ts';
import { createSearchProgress } from '../terminal/progress.ts';
import { printable } from '../terminal/table.ts';
import { CONNECTION_OPTIONS, namesCluster } from './connection-options.ts';
import { type LoadedCluster, readLiveCluster, readSnapshot, settingsOf } from './loaded-cluster.ts';

/** The options that select the cluster, the policy and the strategy. */
export const PLANNED_CLUSTER_OPTIONS = {
  ...SET_UP_OPTION,
  snapshot: { value: 'FILE', help: 'plan for a cluster that `cslb snapshot` has recorded' },
  policy: {
    value: 'FILE',
    help:
      'YAML or JSON with one BalancePolicy; other documents in it are ignored, and its PveCluster need not exist. Default: ' +
      'that of the configuration file or the snapshot, or else one that sets nothing',
  },
  strategy: {
    value: 'NAME',
    choices: ['Cslb', 'Optimize'],
    help: 'Cslb or Optimize, whatever the policy says',
  },
  ...PROXLB_OPTION,
} as const;

/**
 * Returns the cluster and policy options for a command that makes no plan.
 * @param parts The parts of the policy that the command uses, for the help text.
 */
export function inspectionOptions(parts: string) {
  const source = 'Default: that of the configuration file or the snapshot';
  return {
    ...SET_UP_OPTION,
    snapshot: { value: 'FILE', help: 'use a cluster that `cslb snapshot` has recorded' },
    policy: { value: 'FILE', help: `YAML or JSON with one BalancePolicy, whose ${parts} count. ${source}` },
    ...PROXLB_OPTION,
  } as const;
}

/** Returns the help for a command's own options and the connection options. */
export function describeClusterOptions(own: OptionTable): Help['body'] {
  return [
    { title: 'Options', options: own },
    { title: 'A live cluster', options: CONNECTION_OPTIONS },
    'Each option of a live cluster can be set in the environment, --token-id as CSLB_TOKEN_ID.',
  ];
}

/**
 * Resolves the options that select a cluster and a policy. `snapshot` is undefined for a live cluster.
 * @param command The command's name, for error messages.
 * @param hasOwnPolicy As for `readSetUp`.
 * @param alternatives What the user may give instead of a set-up, for error messages.
 * @throws OperatorError `Usage` unless the options select exactly one cluster
 */
export async function clusterSource(
  command: string,
  options: SetUpOptions & OptionValues<typeof PROXLB_OPTION>,
  io: CommandIo,
  hasOwnPolicy?: boolean,
  alternatives = '--proxmox-node HOST or --snapshot FILE',
) {
  const { snapshot, policy } = options;
  const setUp = await readSetUp(options, io, hasOwnPolicy);
  if (snapshot === undefined && setUp.configFile === undefined && !namesCluster(options, io.env)) {
    throw usageError(`${command} needs a cluster: run \`cslb init HOST\` once, or give ${alternatives}.`);
  }
  const live = (['proxmox-node', 'proxmox-backend'] as const).find((name) => options[name] !== undefined);
  if (snapshot !== undefined && live !== undefined) {
    throw usageError(`--snapshot and --${live} exclude each other: give only one of them.`);
  }
  rejectSharedStdin(options);
  return { ...setUp, snapshot, policy, placeArgs: placeArguments(options) };
}

/** @throws OperatorError `Usage` */
export function rejectSharedStdin({ snapshot, policy }: SetUpOptions): void {
  if (snapshot === '-' && policy === '-') {
    throw usageError('only one of --snapshot and --policy can be read from standard input.');
  }
}

/** What the options change about the policy of a loaded cluster. */
export interface PolicyOptions {
  /** Replaces the policy of the configuration file or the snapshot. */
  readonly policy?: BalancePolicy | undefined;
  /** The file that `policy` was read from. */
  readonly policyFile?: string | undefined;
  readonly strategy?: StrategyName | undefined;
  readonly proxlbTags?: boolean | undefined;
}

/** @throws OperatorError `Usage` or `InvalidInput` */
export async function readPolicyOptions(
  { policy, strategy, 'proxlb-tags': proxlbTags }: OptionValues<typeof PLANNED_CLUSTER_OPTIONS>,
  io: CommandIo,
): Promise<PolicyOptions> {
  return {
    proxlbTags,
    policyFile: policy,
    strategy: strategy === undefined ? undefined : strategyOf(strategy),
    policy: policy === undefined ? undefined : await readPolicyFile(policy, io),
  };
}

/**
 * Gives the cluster the policy that the command follows.
 * @throws OperatorError `InvalidInput` for misspelled exclusions. A policy from a snapshot is not checked,
 *   because the user cannot correct it.
 */
export function withPolicy(
  cluster: LoadedCluster,
  { configuredPolicy, configuredSources, policySource, placeArgs }: SetUp & Pick<LoadedCluster, 'placeArgs'>,
  options: PolicyOptions,
): LoadedCluster {
  const given = options.policy ?? configuredPolicy;
  if (given) rejectMisspelledExclusions(cluster.inventory.cluster, given.spec.exclusions);
  const policy = withFlags(given ?? cluster.policy, options);
  // `--policy` replaces all that the configuration file says about balancing.
  const sources = options.policy
    ? { hasPolicy: true, policyFile: editableFile(options.policyFile) }
    : configuredSources;
  return {
    ...cluster,
    policy,
    policySource,
    placeArgs,
    terms: readingTerms(sources ?? { hasPolicy: false }),
  };
}

export function withFlags(policy: BalancePolicy, { strategy, proxlbTags }: PolicyOptions): BalancePolicy {
  const placement = { ...policy.spec.placement, ...(proxlbTags && { proxlbTags }) };
  return { ...policy, spec: { ...policy.spec, ...(strategy && { strategy }), placement } };
}

/**
 * Loads the cluster from a snapshot or from the API, and passes it to `use` with its policy.
 * @throws OperatorError `InvalidInput` if the file is not a snapshot, or any error from reading a live
 *   cluster
 */
export async function withLoadedCluster<T>(
  source: SetUp & { readonly snapshot: string | undefined },
  options: PolicyOptions,
  io: CommandIo,
  use: (cluster: LoadedCluster) => Promise<T>,
): Promise<T> {
  const useLoaded = (cluster: LoadedCluster) =>
    use({ ...withPolicy(cluster, source, options), onSearching: createSearchProgress(io) });
  if (source.snapshot !== undefined) return useLoaded(await readSnapshot(source.snapshot, io));
  return withSetUpCluster(source, io, async (live) =>
    useLoaded(await readLiveCluster(live, io, NEVER_ABORTED)),
  );
}

/** Like `withLoadedCluster`, for a command that has `inspectionOptions`. It warns about tags that have no effect. */
export async function withInspectedCluster<T>(
  command: string,
  options: Parameters<typeof clusterSource>[1],
  io: CommandIo,
  use: (cluster: LoadedCluster) => Promise<T>,
): Promise<T> {
  const source = await clusterSource(command, options, io);
  return withLoadedCluster(source, await readPolicyOptions(options, io), io, (cluster) => {
    const index = indexCluster(cluster.inventory.cluster, settingsOf(cluster));
    for (const { subject, reason } of findUnhonouredTags(index)) {
      io.stderr.write(`${printable(`In placement, ${subject} ${reason}.`)}
`);
    }
    return use(cluster);
  });
}
