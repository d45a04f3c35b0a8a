import { basename } from 'node:path';
import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import {
  type Cluster,
  type FailoverFacts,
  type Guest,
  withExaminations,
} from '../../balancing/model/cluster.ts';
import type { Commitments } from '../../balancing/model/commitments.ts';
import { startsOnlyByOnboot } from '../../balancing/model/guest-activity.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { byVmid } from '../../balancing/model/order.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import type { SettingTerms } from '../../balancing/model/setting-terms.ts';
import { NEVER_ABORTED } from '../../lib/abort.ts';
import { getOrCreate } from '../../lib/collections.ts';
import { invalidInput, isOperatorError, orInvalidInput } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { type HistorySource, historyFrom, MISSING_HISTORY } from '../../migrations/plan/history-source.ts';
import { balanceSettings } from '../../policy/settings.ts';
import type { KnownCluster } from '../../proxmox/access/identity.ts';
import { type Permissions, readPermissions } from '../../proxmox/access/missing-privileges.ts';
import { createExaminer } from '../../proxmox/access/read-only-user.ts';
import { type BackupSchedule, createBackupSchedule } from '../../proxmox/guests/backup-schedule.ts';
import type { DepartureQuestion } from '../../proxmox/guests/departure.ts';
import { readGuests } from '../../proxmox/guests/read-guests.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { createCommitmentStore } from '../../proxmox/loads/commitment-store.ts';
import { readInventoryOnce } from '../../proxmox/loads/node-history.ts';
import { readPastLoads } from '../../proxmox/loads/past-loads.ts';
import { readFailoverFacts } from '../../proxmox/nodes/failover-facts.ts';
import { type FitnessQuestion, type NodeFitness, readFitness } from '../../proxmox/nodes/node-fitness.ts';
import {
  createOftenOffReader,
  type OftenOffNode,
  type OftenOffQuery,
} from '../../proxmox/nodes/often-off-nodes.ts';
import { readOnbootGuests } from '../../proxmox/nodes/restart.ts';
import { type HaOnReboot, haOnRebootOf } from '../../proxmox/nodes/shutdown-impact.ts';
import { readServedStorages } from '../../proxmox/nodes/storage-servers.ts';
import { datacenterOptions } from '../../proxmox/responses/cluster.ts';
import { type GuestOnNode, guestPath } from '../../proxmox/responses/guest-responses.ts';
import { parseProxmoxJson } from '../../proxmox/responses/parse-json.ts';
import { type BoundReader, bind, ifRecorded, type ProxmoxReader } from '../../proxmox/responses/reader.ts';
import { createSnapshotReader } from '../../proxmox/snapshots/snapshot.ts';
import type { CommandIo } from '../command.ts';
import { nameOf, readText } from '../files/manifest-file.ts';
import { checkPolicy, defaultPolicy, type PolicyFile } from '../files/policy-file.ts';
import { snapshotLimit } from '../files/snapshot-limit.ts';
import { createOwnGuestFinder, identifyMachine, type OwnGuestFinder } from '../maintenance/own-guest.ts';
import { loggerFor } from '../terminal/terminal-logger.ts';
import type { LiveCluster } from './live-cluster.ts';

/** A cluster as a command has read it, live or from a snapshot. */
export interface LoadedCluster {
  /** The cluster's name, or the name of the snapshot file. */
  readonly name: string;
  /** The identity of a live cluster, which selects its state file. */
  readonly identity?: KnownCluster;
  readonly inventory: Inventory;
  /** The Proxmox user that has read the cluster. A snapshot may not name it. */
  readonly user?: string | undefined;
  /** The policy in force: that of the options, the configuration file or the snapshot, or else the default one. */
  readonly policy: BalancePolicy;
  /** The file of the set-up's policy, if that is the policy in force. */
  readonly policySource?: PolicyFile | undefined;
  /** Cancels the reads below, and the search for a plan. */
  readonly signal: AbortSignal;
  /** Gets the programming errors after which the command goes on. */
  readonly logger: Logger;
  readonly historySource: HistorySource;
  /** Whether the guest's configuration and migration preconditions are available. */
  hasExamination(guest: GuestOnNode): boolean;
  /** Reads the guest's configuration and migration preconditions, which show whether it can leave its node. */
  examine(guest: GuestOnNode): Promise<GuestExamination>;
  /**
   * Like `examine`, but for a locked guest. Reads only the configuration, which is enough to determine the
   * nodes on which the guest can restart.
   */
  examineLocked(guest: GuestOnNode): Promise<GuestExamination>;
  /** Completes the examination of a guest that is to leave its node. */
  examineDeparture(departure: DepartureQuestion): Promise<GuestExamination>;
  /**
   * Reads the quorum votes, the Ceph state and the user's privileges. If a snapshot lacks this data, defaults
   * are returned and `assumption` holds a warning.
   */
  failoverFacts(): Promise<{ readonly facts: FailoverFacts; readonly assumption?: string }>;
  /** Reads what the nodes commit memory to, with the history of the stopped guests on `nodes`. */
  oftenOffNodes(question: OftenOffQuery): Promise<readonly OftenOffNode[]>;
  backupSchedule(): Promise<BackupSchedule>;
  commitments(vmids?: readonly number[]): Promise<Commitments>;
  /** Reads what a NodeMaintenance needs to know besides the failover facts. */
  rebootFacts(): Promise<RebootFacts>;
  /** Returns a note that lists the API paths that the snapshot lacks, for which harmless defaults were used. */
  assumed(): string | undefined;
  /** Returns notes about data that the credentials may not read. */
  unseen(): readonly string[];
  /** The arguments with which a printed command reaches the same cluster. */
  readonly placeArgs?: readonly string[] | undefined;
  /** How advice names settings. The default is the spelling of a policy. */
  readonly terms?: SettingTerms;
  /** Finds the guests that this machine may be. A snapshot has none. */
  readonly findOwnGuests?: OwnGuestFinder | undefined;
  /** Is called often while a plan is searched for. */
  readonly onSearching?: () => void;
}

/** What the preview of a maintenance reads from a live cluster or a snapshot, besides the failover facts. */
interface RebootFacts {
  readonly haOnReboot: HaOnReboot;
  /** Undefined if a snapshot lacks them. */
  readonly permissions: Permissions | undefined;
  /** Reads what on the node itself makes its reboot harmful. */
  fitness(node: string, scope: FitnessQuestion['scope']): Promise<NodeFitness>;
  /** Reads which stopped guests the node's boot would start. */
  wouldStart(node: string): Promise<readonly Guest[]>;
}

export function settingsOf({ policy, terms }: LoadedCluster): BalanceSettings {
  return { ...balanceSettings(policy.spec), terms };
}

/** Formats when the cluster was read, such as `2026-01-31 12:00 UTC`. */
export function readTimeOf({ inventory }: LoadedCluster): string {
  return `${new Date(inventory.proxmoxTime).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

/** @param room Remembers the history of stopped guests, for a command that reads the cluster repeatedly. */
export async function readLiveCluster(
  { name, client, probe, missingHistory }: LiveCluster,
  io: CommandIo,
  signal: AbortSignal,
  room = createCommitmentStore(),
): Promise<LoadedCluster> {
  const inventory = await readInventoryOnce(client, signal);
  room.observeRunning(
    inventory.cluster.guests.filter(({ status }) => status === 'running').map(({ vmid }) => vmid),
  );
  return {
    ...readsOf(inventory, client, signal, room),
    name,
    identity: probe,
    user: client.user,
    historySource: missingHistory ?? historyFrom(() => readPastLoads(client, inventory, signal)),
    logger: loggerFor(io),
    findOwnGuests: createOwnGuestFinder(identifyMachine(io), bind(client, signal)),
    policy: defaultPolicy(),
    hasExamination: () => true,
    assumed: () => undefined,
  };
}

/**
 * Loads a cluster from a snapshot file; `-` is standard input.
 * @throws OperatorError `InvalidInput` if the file is not a snapshot
 */
export async function readSnapshot(file: string, io: CommandIo): Promise<LoadedCluster> {
  const text = await readText(file, io, snapshotLimit());
  const parse = async (): Promise<unknown> => parseProxmoxJson(text);
  const json = await orInvalidInput(parse(), (why) => `${nameOf(file)}: is not valid JSON: ${why}.`);
  const { inventory, reader } = await readInventoryIn(json, file);
  const reads = readsOf(inventory, reader, NEVER_ABORTED);
  const hasFailoverFacts = ['/cluster/config/nodes', '/cluster/config/qdevice', '/access/permissions'].some(
    reader.has,
  );
  return {
    ...reads,
    logger: loggerFor(io),
    user: reader.user,
    historySource: MISSING_HISTORY.snapshot,
    name: file === '-' ? 'cluster' : basename(file, '.json'),
    policy: reader.policy === undefined ? defaultPolicy() : checkPolicy(nameOf(file), reader.policy),
    // A container needs only its configuration, because Proxmox VE 8 has no migration precondition endpoint
    // for containers.
    hasExamination: (guest) =>
      reader.isRecorded(guestPath(guest, 'config')) &&
      (guest.type === 'lxc' || reader.isRecorded(guestPath(guest, 'migrate'))),
    failoverFacts: hasFailoverFacts
      ? reads.failoverFacts
      : () => assumeFailoverFacts(inventory, bind(reader, NEVER_ABORTED)),
    assumed() {
      const paths = reader.assumed().join(', ');
      return paths === '' ? undefined : `Not in the snapshot and assumed to be harmless: ${paths}.`;
    },
  };
}

/** Returns the failover facts for a snapshot that has not recorded them. */
async function assumeFailoverFacts(
  inventory: Inventory,
  reader: BoundReader,
): ReturnType<LoadedCluster['failoverFacts']> {
  const {
    cluster: { nodes },
    quorate,
  } = inventory;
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
      servedStorages: await readServedStorages(
        reader,
        inventory,
        nodes.map(({ name }) => name),
      ),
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

/** Returns the part of a `LoadedCluster` that reads a live cluster and a snapshot alike. */
function readsOf(
  inventory: Inventory,
  given: ProxmoxReader,
  signal: AbortSignal,
  room = createCommitmentStore(),
) {
  const bound = bind(given, signal);
  let backupSchedule: Promise<BackupSchedule> | undefined;
  return {
    inventory,
    signal,
    failoverFacts: async () => ({ facts: await readFailoverFacts(bound, inventory) }),
    commitments: (vmids?: readonly number[]) => room.read(inventory, bound, vmids),
    backupSchedule: () => (backupSchedule ??= createBackupSchedule()(bound)),
    oftenOffNodes: (question: OftenOffQuery) => createOftenOffReader()(question, bound),
    rebootFacts: () => readRebootFacts(bound, inventory),
    ...createExaminer(given, inventory.cluster, signal),
  };
}

async function readRebootFacts(reader: BoundReader, inventory: Inventory): Promise<RebootFacts> {
  const { guests } = inventory.cluster;
  const [options, granted] = await Promise.all([
    reader.read(datacenterOptions, '/cluster/options'),
    ifRecorded(readPermissions(reader)),
  ]);
  const haOnReboot = haOnRebootOf(options.data);
  const known = new Map<string, Promise<NodeFitness>>();
  return {
    haOnReboot,
    fitness: (node, scope) =>
      getOrCreate(known, `${node} ${scope}`, () =>
        readFitness(reader, { node, inventory, haOnReboot, scope }),
      ),
    permissions: granted,
    async wouldStart(node) {
      const stopped = guests.filter((guest) => guest.node === node && startsOnlyByOnboot(guest));
      const vmids = await readOnbootGuests(reader, stopped);
      return stopped.filter(({ vmid }) => vmids.includes(vmid)).sort(byVmid);
    },
  };
}

/** Returns a cluster that reads everything at most once, so that all plans for it rest on the same data. */
export function readingOnce(cluster: LoadedCluster): LoadedCluster {
  let reboot: ReturnType<LoadedCluster['rebootFacts']> | undefined;
  let facts: ReturnType<LoadedCluster['failoverFacts']> | undefined;
  return {
    ...cluster,
    examine: oncePerGuest(cluster.examine),
    examineLocked: oncePerGuest(cluster.examineLocked),
    rebootFacts() {
      reboot ??= cluster.rebootFacts();
      return reboot;
    },
    failoverFacts() {
      facts ??= cluster.failoverFacts();
      return facts;
    },
  };
}

function oncePerGuest(examine: LoadedCluster['examine']): LoadedCluster['examine'] {
  const known = new Map<number, Promise<GuestExamination>>();
  return (guest) => getOrCreate(known, guest.vmid, () => examine(guest));
}

/** Guests' configurations and migration preconditions, by VMID. */
export type Examinations = ReadonlyMap<number, GuestExamination>;

/** Returns the cluster with the examination of every running guest. */
export async function examineRunning(loaded: LoadedCluster): Promise<Cluster> {
  const { cluster } = loaded.inventory;
  const running = cluster.guests.filter(
    (guest) => !['stopped', 'unknown'].includes(guest.status) && loaded.hasExamination(guest),
  );
  const examinations = await readGuests(running, async (guest) => {
    const examination = await loaded.examine(guest);
    const isLocked = examination.kind === 'Refused' && guest.lock !== undefined;
    return isLocked ? await loaded.examineLocked(guest) : examination;
  });
  return withExaminations(cluster, examinations);
}
