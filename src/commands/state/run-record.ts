import { randomUUID } from 'node:crypto';
import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import type { PastReboot } from '../../api/generated/pve-cluster.ts';
import { readStatus } from '../../api/validation/validate-manifest.ts';
import { statusEquals } from '../../kubernetes/runtime/status-writer.ts';
import { invalidInput } from '../../lib/errors.ts';
import { parseFields } from '../../lib/fields.ts';
import { withPastWork } from '../../maintenance/status/owner-histories.ts';
import { historyRecordOf } from '../../migrations/record/cluster-history.ts';
import { withRootDepartures } from '../../migrations/record/foreign-moves.ts';
import type { WatchContext } from '../../migrations/watch/watch-guests.ts';
import { type WatchRecord, watchRecordOf } from '../../migrations/watch/watch-record.ts';
import { type Policy, type PolicyStore, withInFlightCount } from '../../policy/policy.ts';
import {
  changeOfIdentity,
  describeChangeOfIdentity,
  isIdentityOf,
  type KnownCluster,
} from '../../proxmox/access/identity.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { balanceCommand, createRunWatch, type RunWatch } from './run-watch.ts';

/** Storage for the state that `cslb balance` keeps between runs. */
export interface StateFile {
  /** The store's name in messages. */
  readonly name: string;
  /** The file that the cluster would get, if this file was found under another cluster's name. */
  readonly unusedName?: string;
  /** Returns the stored text, or undefined before the first write. */
  read(): Promise<string | undefined>;
  /** Replaces the stored text atomically and durably. */
  write(text: string): Promise<void>;
}

interface RunRecordOptions extends Pick<Policy, 'statedMode'>, KnownCluster {
  readonly store: StateFile;
  readonly spec: BalancePolicySpec;
  /** The run's command line. */
  readonly args?: readonly string[];
  /** Whether the run stores nothing. By default, the spec's mode decides. */
  readonly isDryRun?: boolean;
  /** Whether the user has asked to retry the nodes that accept no guests. */
  readonly retriesNodes?: boolean;
}

export interface RunRecord extends PolicyStore {
  /** Approves a plan, as the annotation of a BalancePolicy does. */
  approve(planId: string): void;
  readonly watch: RunWatch & Pick<WatchContext, 'isFromBalancing'>;
  /** Returns the reboots that `cslb reboot` has finished, newest first. */
  reboots(): readonly PastReboot[];
  /** What `cslb drain` or `cslb reboot` has stored. `cslb balance` keeps it as it is. */
  readonly maintenance: unknown;
  /** Replaces `maintenance`, or removes it if given undefined. It removes `endedMaintenance`. */
  storeMaintenance(maintenance: StoredMaintenance | undefined): Promise<void>;
  /** A maintenance that `--end` has ended while guests were away from their nodes. */
  readonly endedMaintenance: unknown;
  /** Replaces `endedMaintenance`, or removes it if given undefined. It removes `maintenance`. */
  storeEndedMaintenance(endedMaintenance: StoredMaintenance | undefined): Promise<void>;
}

/**
 * Creates the policy store for one run, starting from the status that the previous run saved. Every run
 * increments the policy's generation, which forces a new evaluation of the cluster.
 * @throws OperatorError `InvalidInput` if the stored state is invalid or about another cluster
 */
export async function createRunRecord({
  store,
  spec,
  identity,
  formerIdentities,
  isOwnNode,
  args = [],
  isDryRun = spec.mode === 'DryRun',
  retriesNodes = false,
  statedMode,
}: RunRecordOptions): Promise<RunRecord> {
  const known = await readStoredState(store, { identity, formerIdentities, isOwnNode }, args);
  const firstIdentity = known?.identity ?? identity;
  let storedIdentity = known?.latestIdentity ?? identity;
  const runs = (known?.runs ?? 0) + 1;
  const uid = known?.uid ?? randomUUID();
  const { plan, migrations: inFlight, ...last } = known?.status ?? {};
  const status = {
    ...last,
    // A plan is valid for one run only, unless it is a relief that is kept for a window.
    ...(plan?.keptUntil !== undefined && { plan }),
    // A dry run ignores in-flight migrations, so that it never has to wait for another run.
    ...(inFlight && !isDryRun && { migrations: inFlight }),
  };
  const requests = retriesNodes ? { retry: `run ${runs}` } : {};
  let policy: Policy = { uid, generation: runs, spec, status, requests, statedMode };

  let lists = known?.watch ?? {};
  let pastWork = known?.pastWork ?? {};
  let filed: Partial<Pick<RunRecord, 'maintenance' | 'endedMaintenance'>> = {
    maintenance: known?.maintenance,
    endedMaintenance: known?.endedMaintenance,
  };

  async function save(
    status: Policy['status'],
    watch: WatchRecord,
    next = filed,
    past = pastWork,
  ): Promise<void> {
    const isStored =
      statusEquals(status, policy.status) && statusEquals(watch, lists) && statusEquals(next, filed);
    if (isStored && storedIdentity === identity) return;
    // This key has the form of a PveCluster's status, and so also keeps what the maintenances have done.
    const clusterStatus = { ...watch, ...past };
    const stored = {
      version: 1,
      identity: firstIdentity,
      ...(identity !== firstIdentity && { latestIdentity: identity }),
      uid,
      runs,
      status,
      ...(!statusEquals(clusterStatus, {}) && { watch: clusterStatus }),
      ...next,
    };
    await store.write(`${JSON.stringify(stored, undefined, 1)}\n`);
    policy = { ...policy, status };
    storedIdentity = identity;
    lists = watch;
    filed = next;
    pastWork = past;
  }
  const saveMaintenance = (key: keyof typeof filed, next: StoredMaintenance | undefined) =>
    save(
      withRootDepartures(policy.status, next?.status),
      lists,
      { [key]: next },
      withPastWork(pastWork, next),
    );
  const write: PolicyStore['store'] = (change) => save(withInFlightCount(change(policy.status)), lists);

  return {
    get policy() {
      return policy;
    },
    get status() {
      return policy.status;
    },
    store: write,
    storeWithRetry: write,
    watch: {
      ...createRunWatch(
        { lists: () => lists, store: (change) => save(policy.status, watchRecordOf(change(lists))) },
        args,
      ),
      isFromBalancing: ({ migration }) => (policy.status.history ?? []).some(({ id }) => id === migration),
    },
    reboots: () => pastWork.reboots ?? [],
    get maintenance() {
      return filed.maintenance;
    },
    storeMaintenance: (next) => saveMaintenance('maintenance', next),
    get endedMaintenance() {
      return filed.endedMaintenance;
    },
    storeEndedMaintenance: (next) => saveMaintenance('endedMaintenance', next),
    approve(approval) {
      policy = { ...policy, requests: { approval } };
    },
  };
}

export type StoredState = NonNullable<ReturnType<typeof parseStateFile>>;

/**
 * Returns what earlier runs have stored about the cluster, if anything.
 * @param args The arguments with which `cslb balance` reaches the cluster and the file.
 * @throws OperatorError `InvalidInput` if the stored state is invalid or about another cluster
 */
export async function readStoredState(
  { name, unusedName, read }: StateFile,
  cluster: KnownCluster,
  args: readonly string[],
): Promise<StoredState | undefined> {
  const state = parseStateFile(await read(), name);
  if (!state || isIdentityOf(state.latestIdentity, cluster)) return state;
  const confirm = balanceCommand([
    ...args,
    '--same-cluster',
    changeOfIdentity(state.latestIdentity, cluster.identity),
  ]);
  const startAfresh = unusedName
    ? `give it a state file of its own with \`${commandLine('touch', unusedName)}\``
    : `give it its own --state, or set this file aside with \`${commandLine('mv', name, `${name}.${state.uid}`)}\``;
  throw invalidInput(
    `${describeChangeOfIdentity(state.latestIdentity, cluster.identity)}, so ${name} may be another cluster's state, and nothing migrates. ` +
      `If it is the same cluster, and only its name or CA has changed, run \`${confirm}\`. If it is another cluster, ${startAfresh}.`,
  );
}

/**
 * Parses a cluster's state file. `runs` counts the runs so far. `identity` is what the file was created for and named
 * after, and `latestIdentity` is what the cluster has reported last.
 */
function parseStateFile(text: string | undefined, name: string) {
  if (!text) return undefined;
  const {
    version,
    identity,
    latestIdentity = identity,
    uid,
    runs,
    status: stored,
    watch: lists = {},
    maintenance,
    endedMaintenance,
  } = parseFields(text);
  const watch = readStatus('PveCluster', lists);
  const status = readStatus('BalancePolicy', stored);
  const isRecord = version === 1 && typeof identity === 'string' && typeof uid === 'string';
  if (isRecord && typeof latestIdentity === 'string' && typeof runs === 'number' && status && watch)
    return {
      version,
      identity,
      latestIdentity,
      uid,
      runs,
      status,
      watch: watchRecordOf(watch),
      pastWork: historyRecordOf(watch),
      maintenance,
      endedMaintenance,
    };
  const message = `${name}: is not a valid cslb state file. If a newer cslb wrote it, use that one. Otherwise move the file away, which forgets its history, harmed guests and unfinished work.`;
  throw invalidInput(message);
}
