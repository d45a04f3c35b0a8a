import type { BalancePolicySpec } from '../../../api/generated/balance-policy.ts';
import type { NodeMaintenanceSpec } from '../../../api/generated/node-maintenance.ts';
import type { SettingTerms } from '../../../balancing/model/setting-terms.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { createMaintenanceContext } from '../../../maintenance/moves/maintenance-migrations.ts';
import { nodesHeldBy, nodesHeldByCommands } from '../../../maintenance/state/held-nodes.ts';
import { createMaintenanceAnnouncer } from '../../../maintenance/state/maintenance-announcer.ts';
import type {
  BaseMaintenanceContext,
  MaintenanceContext,
  OtherOwners,
} from '../../../maintenance/state/maintenance-context.ts';
import { createMaintenanceScratch } from '../../../maintenance/state/maintenance-scratch.ts';
import { type MigrationContext, NO_OTHER_MIGRATIONS } from '../../../migrations/migration-context.ts';
import { createMigrationScratch } from '../../../migrations/migration-scratch.ts';
import { type LookScope, type WatchAnnouncer, watchGuests } from '../../../migrations/watch/watch-guests.ts';
import { isMigratingAgain } from '../../../migrations/watch/watched-migrations.ts';
import { blockingPlanner } from '../../../plan-worker/planner.ts';
import type { NodeHolds } from '../../../proxmox/nodes/node-holds.ts';
import { isLockOf } from '../../../proxmox/nodes/reboot-lock.ts';
import type { RunRecord } from '../../state/run-record.ts';
import { describeHookFlags } from '../gates/gate-options.ts';
import { wordsOf } from '../maintenance-backend.ts';
import type { FiledRecord } from './filed-maintenance.ts';

/** What a maintenance needs in order to run in this process. */
export interface LocalRun
  extends Pick<MigrationContext, 'proxmox' | 'identity' | 'clock' | 'logger' | 'signal' | 'leadership'> {
  readonly holds: NodeHolds;
  /** The state that this command shares with `cslb balance`. It has locked it, unless it only previews. */
  readonly state: RunRecord;
  /** The name of the state's file, for messages. */
  readonly stateName: string;
  /** The policy from which the maintenance inherits its settings. */
  readonly policy: BalancePolicySpec | undefined;
  /** How messages name the settings of that policy. */
  readonly terms?: SettingTerms | undefined;
  readonly announceWatch: WatchAnnouncer;
  /** Absent for an export, which an operator will run. */
  readonly findOwnGuests?: BaseMaintenanceContext['host']['findOwnGuests'];
  /** Returns a command that can be pasted. It has the options that select this cluster and this state. */
  commandFor(words: readonly string[]): string;
}

export type LocalEngine = ReturnType<typeof createLocalEngine>;

/** Returns the command that brings the guests of an ended maintenance back. */
export function returnCommand({ commandFor }: LocalRun, { action }: NodeMaintenanceSpec): string {
  return commandFor([action.toLowerCase(), '--end', '--return']);
}

/**
 * Connects the steps of a maintenance to a state file.
 *
 * @param stage Once a maintenance has ended, only the return of its guests is left to retry.
 */
export function createLocalEngine(run: LocalRun, record: FiledRecord, stage: 'Open' | 'Ended' = 'Open') {
  const { spec } = record.object;
  const retry =
    stage === 'Ended'
      ? { retryCommand: returnCommand(run, spec) }
      : {
          retryCommand: run.commandFor([...wordsOf(spec), '--retry']),
          retryOptions: describeHookFlags(spec.gates),
        };
  const { proxmox, identity, clock, logger, signal, leadership, holds, state, policy } = run;
  const { name, uid } = record.object.metadata;
  const migrationScratch = createMigrationScratch();
  // The command shows the status, which says all that the Events would.
  const announcer = createMaintenanceAnnouncer(() => undefined, logger);
  /** The messages of the migrations that this process has seen fail, by their IDs. The history cuts long ones off. */
  const failureMessages = new Map<string, string>();
  const base: BaseMaintenanceContext = {
    record,
    clock,
    logger,
    signal,
    leadership,
    graceSignal: NEVER_ABORTED,
    random: Math.random,
    planner: blockingPlanner,
    scratch: createMaintenanceScratch(),
    announce: {
      ...announcer,
      ended(entry, end) {
        if (end.outcome !== 'Succeeded') failureMessages.set(entry.id, end.message);
        announcer.ended(entry, end);
      },
    },
    host: {
      key: `cslb/${name}`,
      terms: {
        program: 'cslb',
        ...retry,
        drainCommand: (node) => run.commandFor(['drain', node]),
        settings: run.terms,
      },
      findOwnGuests: run.findOwnGuests,
      connectionId: () => undefined,
      setHolding: async () => undefined,
      releaseCluster: () => undefined,
    },
  };
  /** The nodes that this maintenance has marked in Proxmox. */
  let marked: readonly string[] = [];
  const { failingTargets = [], hardToMigrate = [] } = state.status;
  const peers: OtherOwners = {
    policies: policy ? [policy] : [],
    waitingSources: [],
    heldNodes: (inventory) => nodesHeldByCommands(inventory).filter((node) => !marked.includes(node.name)),
    migrations: () => ({ ...NO_OTHER_MIGRATIONS, failingTargets, hardToMigrate }),
    reboots: state.reboots,
    // The lock of the state excludes `cslb balance`.
    acquireCluster: () => undefined,
  };
  const cluster = {
    proxmox,
    identity,
    identityProven: false,
    notReady: undefined,
    peers,
    guestWatch: state.watch,
  };
  const context: MaintenanceContext = createMaintenanceContext(
    base,
    cluster,
    migrationScratch,
    NEVER_ABORTED,
  );

  /** Reads which nodes are marked as held in Proxmox, and notes which of the marks are this maintenance's. */
  async function readMarks(): Promise<ReadonlyMap<string, string>> {
    const found = await holds.read(signal);
    marked = [...found].filter(([, comment]) => isLockOf(uid, comment)).map(([node]) => node);
    return found;
  }

  return {
    record,
    readMarks,
    context,
    failureMessages,

    watchGuests: (scope?: LookScope) =>
      watchGuests(
        {
          proxmox,
          leadership,
          clock,
          logger,
          signal,
          ...state.watch,
          graceSignal: NEVER_ABORTED,
          announce: run.announceWatch,
          isMigrating: (guest) => isMigratingAgain(guest, record.status.migrations ?? []),
          isMaintaining: () => true,
          mayStartContainers: true,
        },
        scope,
      ),

    /** Marks exactly these nodes as held in Proxmox. The marks of other maintenances are left alone. */
    async markNodes(wanted = nodesHeldBy(record.object)): Promise<void> {
      const found = await readMarks();
      for (const node of marked.filter((each) => !wanted.includes(each))) await holds.remove(node, signal);
      for (const node of wanted.filter((each) => !found.has(each))) {
        await holds.add(
          node,
          `cslb puts no guest on ${node}. End that with \`cslb drain --end\`, where it was started. ${name}, ${uid}`,
          signal,
        );
        marked = [...marked, node];
      }
    },
  };
}
