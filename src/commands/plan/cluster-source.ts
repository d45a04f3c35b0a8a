import { basename } from 'node:path';
import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import { findUnhonouredTags } from '../../balancing/diagnostics/unhonoured-tags.ts';
import type { FailoverFacts } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { BalanceSettings, StrategyName } from '../../balancing/model/plan.ts';
import { type SettingTerms, SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { invalidInput, isOperatorError, orInvalidInput, usageError } from '../../lib/errors.ts';
import { printableJson } from '../../lib/text/untrusted-text.ts';
import { balanceSettings } from '../../policy/settings.ts';
import { type AllowanceTerms, POLICY_ALLOWANCES } from '../../presentation/movability-summary.ts';
import { createReadOnlyUser } from '../../proxmox/access/read-only-user.ts';
import { examineGuest } from '../../proxmox/guests/examine-guest.ts';
import { createTargetChecks } from '../../proxmox/guests/target-checks.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { readInventoryOnce } from '../../proxmox/loads/node-history.ts';
import { readFailoverFacts } from '../../proxmox/nodes/failover-facts.ts';
import { type GuestOnNode, guestPath } from '../../proxmox/responses/guest-responses.ts';
import { bind, type ProxmoxReader } from '../../proxmox/responses/reader.ts';
import { createSnapshotReader } from '../../proxmox/snapshots/snapshot.ts';
import type { CommandIo } from '../command.ts';
import { CONNECTION_OPTIONS, namesCluster } from '../connection/connection-options.ts';
import type { LiveCluster } from '../connection/live-cluster.ts';
import { nameOf, readText } from '../files/manifest-file.ts';
import {
  checkPolicy,
  defaultPolicy,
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
import { snapshotLimit } from '../files/snapshot-limit.ts';
import { describeOptions, type OptionTable, type OptionValues } from '../option-table.ts';
import { createSearchProgress } from '../terminal/progress.ts';
import { printable } from '../terminal/table.ts';
import { type RebootFacts, readRebootFacts } from './reboot-facts.ts';

/**
 * The phrases with which messages refer to settings: by flag if the setting has one, and otherwise by policy
 * field.
 */
export const PLAN_TERMS: SettingTerms = {
  ...SPEC_TERMS,
  chooseOptimize: 'try --strategy Optimize',
  honourProxlbTags: 'use --proxlb-tags',
};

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

/** Formats the help text for a command's own options and the connection options. */
export function describeClusterOptions(own: OptionTable): string {
  return `Options:
${describeOptions(own)}

A live cluster:
${describeOptions(CONNECTION_OPTIONS)}

Each option of a live cluster can be set in the environment, --token-id as CSLB_TOKEN_ID.`;
}

/**
 * Resolves the options that select a cluster and a policy. `snapshot` is undefined for a live cluster.
 * @param command The command's name, for error messages.
 * @throws OperatorError `Usage` unless the options select exactly one cluster
 */
export async function clusterSource(
  command: string,
  options: SetUpOptions & OptionValues<typeof PROXLB_OPTION>,
  io: CommandIo,
) {
  const { snapshot, policy } = options;
  const setUp = await readSetUp(options, io);
  if (snapshot === undefined && setUp.configFile === undefined && !namesCluster(options, io.env)) {
    throw usageError(
      `${command} needs a cluster: run \`cslb init HOST\` once, or give --proxmox-node HOST or --snapshot FILE.`,
    );
  }
  const live = (['proxmox-node', 'proxmox-backend'] as const).find((name) => options[name] !== undefined);
  if (snapshot !== undefined && live !== undefined) {
    throw usageError(`--snapshot and --${live} exclude each other: give only one of them.`);
  }
  if (snapshot === '-' && policy === '-') {
    throw usageError('only one of --snapshot and --policy can be read from standard input.');
  }
  return { ...setUp, snapshot, policy };
}

/** A cluster as a command has read it, live or from a snapshot. */
export interface LoadedCluster {
  /** The cluster's name, or the name of the snapshot file. */
  readonly name: string;
  readonly inventory: Inventory;
  /** The policy of the configuration file or the snapshot, or else the default policy. */
  readonly policy: BalancePolicy;
  /** Whether the guest's configuration and migration preconditions are available. */
  hasExamination(guest: GuestOnNode): boolean;
  /**
   * Reads the guest's configuration and migration preconditions, which show whether the guest can leave its
   * node.
   */
  examine(guest: GuestOnNode): Promise<GuestExamination>;
  /**
   * Like `examine`, but for a locked guest. Reads only the configuration, which is enough to determine the
   * nodes on which the guest can restart.
   */
  examineLocked(guest: GuestOnNode): Promise<GuestExamination>;
  /**
   * Reads the quorum votes, the Ceph state and the user's privileges. If a snapshot lacks this data, defaults
   * are returned and `assumption` holds a warning.
   */
  failoverFacts(): Promise<{ readonly facts: FailoverFacts; readonly assumption?: string }>;
  /** Reads what a NodeMaintenance needs to know besides the failover facts. */
  rebootFacts(): Promise<RebootFacts>;
  /**
   * Returns a note that lists the API paths missing from the snapshot. Harmless defaults were used for those
   * paths.
   */
  assumed(): string | undefined;
  /** Returns notes about data that the credentials may not read. */
  unseen(): readonly string[];
  /** How the user allows restarts and copies, if not in a BalancePolicy. */
  readonly allowanceTerms?: AllowanceTerms;
  /** Is called often while a plan is searched for. */
  readonly onSearching?: () => void;
}

/**
 * Loads the cluster from a snapshot or from the API, and passes it to `use`.
 * @throws OperatorError `InvalidInput` if the file is not a snapshot, or any error from reading a live
 *   cluster
 */
export async function withLoadedCluster<T>(
  source: SetUp & { readonly snapshot: string | undefined },
  io: CommandIo,
  use: (cluster: LoadedCluster, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const onSearching = createSearchProgress(io);
  const useLoaded = (cluster: LoadedCluster, signal: AbortSignal) =>
    use({ ...withSetUp(cluster, source), onSearching }, signal);
  if (source.snapshot !== undefined)
    return useLoaded(await readSnapshot(source.snapshot, io), new AbortController().signal);
  return withSetUpCluster(source, io, async (cluster, signal) =>
    useLoaded(await readLiveCluster(cluster, signal), signal),
  );
}

/** A configuration file has a setting only for restarts, but can name a policy. */
const CONFIG_FILE_ALLOWANCES: AllowanceTerms = {
  Restart: '`containers: restart`',
  LocalDisks: `a policy with ${POLICY_ALLOWANCES.LocalDisks}`,
  Replicas: `a policy with ${POLICY_ALLOWANCES.Replicas}`,
};

/**
 * Gives the cluster the policy of the configuration file, if there is one.
 * @throws OperatorError `InvalidInput` for misspelled exclusions
 */
export function withSetUp(cluster: LoadedCluster, { configuredPolicy: policy }: SetUp): LoadedCluster {
  if (policy === undefined) return cluster;
  rejectMisspelledExclusions(cluster.inventory.cluster, policy.spec.exclusions);
  return { ...cluster, policy, allowanceTerms: CONFIG_FILE_ALLOWANCES };
}

/** Loads the cluster and the policy that the options select, and passes them to `use`. */
export async function withClusterAndSettings<T>(
  command: string,
  options: Parameters<typeof clusterSource>[1],
  io: CommandIo,
  use: (cluster: LoadedCluster, settings: BalanceSettings) => Promise<T>,
): Promise<T> {
  const source = await clusterSource(command, options, io);
  const policy = source.policy === undefined ? undefined : await readPolicyFile(source.policy, io);
  return withLoadedCluster(source, io, (cluster) => {
    const settings = settingsFor(chosenPolicy(cluster, { policy, proxlbTags: options['proxlb-tags'] }));
    for (const { subject, reason } of findUnhonouredTags(indexCluster(cluster.inventory.cluster, settings))) {
      io.stderr.write(`${printable(`In placement, ${subject} ${reason}.`)}\n`);
    }
    return use(cluster, settings);
  });
}

/** What the options change about the policy of a loaded cluster. */
export interface PlanOptions {
  /** Replaces `LoadedCluster.policy`. */
  readonly policy?: BalancePolicy | undefined;
  readonly strategy?: StrategyName | undefined;
  readonly proxlbTags?: boolean | undefined;
}

/**
 * Returns the policy that a command follows.
 * @throws OperatorError `InvalidInput` for misspelled exclusions. A policy from a snapshot is not checked,
 *   because the user cannot correct it.
 */
export function chosenPolicy(
  cluster: LoadedCluster,
  { policy = cluster.policy, ...flags }: PlanOptions,
): BalancePolicy {
  if (policy !== cluster.policy)
    rejectMisspelledExclusions(cluster.inventory.cluster, policy.spec.exclusions);
  return withFlags(policy, flags);
}

export function withFlags(
  policy: BalancePolicy,
  { strategy, proxlbTags }: Omit<PlanOptions, 'policy'>,
): BalancePolicy {
  const placement = { ...policy.spec.placement, ...(proxlbTags && { proxlbTags }) };
  return { ...policy, spec: { ...policy.spec, ...(strategy && { strategy }), placement } };
}

export function settingsFor({ spec }: BalancePolicy): BalanceSettings {
  return { ...balanceSettings(spec), terms: PLAN_TERMS };
}

export async function readLiveCluster(
  { name, client }: LiveCluster,
  signal: AbortSignal,
): Promise<LoadedCluster> {
  const inventory = await readInventoryOnce(client, signal);
  return {
    name,
    inventory,
    policy: defaultPolicy(),
    hasExamination: () => true,
    failoverFacts: async () => ({ facts: await readFailoverFacts(bind(client, signal), inventory) }),
    rebootFacts: () => readRebootFacts(bind(client, signal), inventory.cluster),
    assumed: () => undefined,
    ...examinations(inventory, client, signal),
  };
}

/**
 * Loads a cluster from a snapshot file; `-` is standard input.
 * @throws OperatorError `InvalidInput` if the file is not a snapshot
 */
export async function readSnapshot(file: string, io: CommandIo): Promise<LoadedCluster> {
  const text = await readText(file, io, snapshotLimit());
  const parse = async (): Promise<unknown> => JSON.parse(printableJson(text));
  const json = await orInvalidInput(parse(), (why) => `${nameOf(file)}: is not valid JSON: ${why}.`);
  const { inventory, reader } = await readInventoryIn(json, file);
  return {
    name: file === '-' ? 'cluster' : basename(file, '.json'),
    inventory,
    policy: reader.policy === undefined ? defaultPolicy() : checkPolicy(nameOf(file), reader.policy),
    // A container needs only its configuration, because Proxmox VE 8 has no migration precondition endpoint
    // for containers.
    hasExamination: (guest) =>
      reader.has(guestPath(guest, 'config')) &&
      (guest.type === 'lxc' ||
        reader.has(guestPath(guest, 'migrate')) ||
        reader.wasLocked(guestPath(guest, 'migrate'))),
    async failoverFacts() {
      const isRecorded = ['/cluster/config/nodes', '/cluster/config/qdevice', '/access/permissions'].some(
        reader.has,
      );
      if (!isRecorded) return assumeFailoverFacts(inventory);
      return {
        facts: await readFailoverFacts(bind(reader, new AbortController().signal), inventory),
      };
    },
    rebootFacts: () => readRebootFacts(bind(reader, new AbortController().signal), inventory.cluster),
    assumed() {
      const paths = reader.assumed().join(', ');
      return paths === '' ? undefined : `Not in the snapshot and assumed to be harmless: ${paths}.`;
    },
    ...examinations(inventory, reader, new AbortController().signal),
  };
}

/**
 * Returns default quorum, Ceph and privilege data for a snapshot from an earlier release that did not record
 * this data.
 */
function assumeFailoverFacts({
  cluster: { nodes },
  quorate,
}: Inventory): Awaited<ReturnType<LoadedCluster['failoverFacts']>> {
  const members = nodes.map(({ name, availability }) => ({
    node: name,
    votes: 1,
    isOnline: availability !== 'Offline',
  }));
  return {
    facts: {
      quorum: { kind: 'Read', value: { members, qdevice: undefined, ...(!quorate && { isLost: true }) } },
      ceph: { kind: 'Read', value: undefined },
      seesAllGuests: true,
    },
    assumption: 'This ignores Ceph, a QDevice and hidden guests, which the snapshot lacks: record it again.',
  };
}

async function readInventoryIn(json: unknown, file: string) {
  try {
    const reader = createSnapshotReader(json);
    return { inventory: await readInventoryOnce(reader), reader };
  } catch (error) {
    // The responses come from the file, so any error in them means that the file is invalid.
    throw isOperatorError(error) ? invalidInput(`${nameOf(file)}: ${error.message}`, error) : error;
  }
}

function examinations(inventory: Inventory, given: ProxmoxReader, signal: AbortSignal) {
  const { reader, configReader, notes } = createReadOnlyUser(given);
  const targetChecks = createTargetChecks(reader);
  targetChecks.setCluster(inventory.cluster);
  return {
    examine: (guest: GuestOnNode) => examineGuest(reader, guest, signal, targetChecks),
    examineLocked: (guest: GuestOnNode) => examineGuest(configReader, guest, signal, targetChecks),
    unseen: notes,
  };
}
