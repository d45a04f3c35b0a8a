import type { MigrationEntry } from '../../../api/generated/balance-policy.ts';
import type { ListedRun } from '../../../api/generated/pve-cluster.ts';
import { getOrCreate } from '../../../lib/collections.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { LONG_POLL_MS } from '../../../lib/long-wait.ts';
import { runOwnerOf, withOwners } from '../../../maintenance/status/owner-histories.ts';
import type { HistoryWriter } from '../../../migrations/guest-watch.ts';
import type { RecordChange, TrackingContext } from '../../../migrations/migration-context.ts';
import { migrationPollMs } from '../../../migrations/migration-poll.ts';
import { createMigrationScratch, type MigrationScratch } from '../../../migrations/migration-scratch.ts';
import { readRunTasks } from '../../../migrations/outcome/find-run-tasks.ts';
import { settleMigrations } from '../../../migrations/outcome/settle-migrations.ts';
import {
  isInHistory,
  type RunOwner,
  withEnded,
  withoutRun,
} from '../../../migrations/record/cluster-history.ts';
import type { MigrationPurpose, MigrationRecord } from '../../../migrations/record/migration-record.ts';
import type { WatchContext } from '../../../migrations/watch/watch-guests.ts';
import { withWatched } from '../../../migrations/watch/watch-record.ts';
import { watchedAfter } from '../../../migrations/watch/watched-migrations.ts';
import { createPolicyAnnouncer } from '../../../policy/policy-announcer.ts';
import { type ClusterIdentity, isIdentityOf } from '../../../proxmox/access/identity.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { type Peer, peerKey } from '../../coordination/peers.ts';
import type { Services } from '../shared/services.ts';

/**
 * Follows the migrations that were in flight when their policy or maintenance was deleted, and adds their outcomes to the
 * PveCluster's history (docs/development/decisions/cluster-history.md).
 */
export type AbandonedRuns = ReturnType<typeof createAbandonedRuns>;

type RunsContext = WatchContext & ClusterIdentity;

/** A deleted owner's migrations in flight. Their record is in memory only. */
interface AbandonedRun {
  readonly owner: RunOwner;
  readonly scratch: MigrationScratch;
  /** Where the entries are from. A cached status may be outdated, so the tasks are searched afterwards. */
  readonly origin: 'Status' | 'Tasks';
  status: MigrationRecord;
}

const PURPOSES: Readonly<Record<Peer['kind'], MigrationPurpose>> = {
  BalancePolicy: 'Balancing',
  NodeMaintenance: 'Maintenance',
};

const MIGRATION_POLL_MS = 5_000;
/** How often to look whether a listed run has ended. That takes no request while its owner exists. */
const RUN_POLL_MS = 60_000;

/** Whether a finalizer keeps the object, but it no longer follows its migrations. A policy still does. */
export function hasAbandonedRun({ kind, metadata }: Peer): boolean {
  return kind === 'NodeMaintenance' && metadata.deletionTimestamp !== undefined;
}

export function createAbandonedRuns({ clusters, guestWatches, scratches }: Services) {
  /** The deleted owners that have not been taken over yet, by their PveCluster's key and their UID. */
  const deleted = new Map<string, Map<string, Peer>>();
  /** The runs that are being followed, by their PveCluster's key and their owner's UID. */
  const followed = new Map<string, Map<string, AbandonedRun>>();
  const deletedIn = (key: string) => getOrCreate(deleted, key, () => new Map());
  const followedIn = (key: string) => getOrCreate(followed, key, () => new Map());

  /** Starts to follow the migrations. Their guests are watched at once, so that other work waits for them. */
  async function takeOver(
    key: string,
    context: RunsContext,
    { owner, origin }: Pick<AbandonedRun, 'owner' | 'origin'>,
    entries: readonly MigrationEntry[],
  ): Promise<void> {
    const history = guestWatches.recordOf(key, context.identity).history;
    const migrations = entries.filter(
      (entry) => isIdentityOf(entry.identity, context) && !isInHistory(history, entry),
    );
    if (migrations.length > 0) {
      const endTime = await context.proxmox.readTime(context.signal);
      const purpose = PURPOSES[owner.owner.kind];
      const guests = migrations.flatMap((entry) =>
        watchedAfter(entry, { outcome: 'Unknown', endTime }, purpose),
      );
      await context.store((record) => withWatched(record, guests));
    }
    followedIn(key).set(owner.ownerUid, {
      owner,
      origin,
      scratch: createMigrationScratch(),
      status: { migrations },
    });
  }

  /** Ends the listing of a run that its owner has dropped, or takes it over if the owner is gone. */
  async function checkRun(key: string, context: RunsContext, run: ListedRun): Promise<void> {
    const { identity } = context;
    const owner = [...clusters.policies(), ...clusters.maintenances()].find(
      ({ metadata }) => metadata.uid === run.ownerUid,
    );
    if (!owner || hasAbandonedRun(owner)) {
      const entries = await readRunTasks(context, run, () => guestWatches.recordOf(key, identity).history);
      return await takeOver(key, context, { owner: run, origin: 'Tasks' }, entries);
    }
    const isWorking = scratches.hasRun(peerKey(owner)) || owner.status?.migrations?.length;
    if (!isWorking)
      await guestWatches.store(key, identity, { history: (history) => withoutRun(history, run) });
  }

  async function settle(key: string, context: RunsContext, run: AbandonedRun): Promise<void> {
    const { identity } = context;
    await settleMigrations(
      trackingContext(context, run, (entry, watched) =>
        guestWatches.store(key, identity, {
          lists: (lists) => withWatched(lists, watched),
          history: (history) => withEnded(history, run.owner, entry),
        }),
      ),
    );
    if (run.status.migrations?.length) return;
    if (run.origin === 'Tasks')
      await guestWatches.store(key, identity, { history: (history) => withoutRun(history, run.owner) });
    followedIn(key).delete(run.owner.ownerUid);
  }

  return {
    /** Notes an owner that no longer follows its migrations, with its last status. */
    add(owner: Peer): void {
      const owners = deletedIn(clusterKeyOf(owner));
      // A maintenance removes its migrations from its status while it waits for its cleanup.
      if (!owners.get(owner.metadata.uid)?.status?.migrations?.length) owners.set(owner.metadata.uid, owner);
    },

    forget(key: string): void {
      deleted.delete(key);
      followed.delete(key);
    },

    /** Brings the PveCluster's history up to date. Returns when to call again, or infinity. */
    async follow(key: string, context: RunsContext): Promise<number> {
      const { identity, logger } = context;
      const owners = [...deletedIn(key).values()];
      await guestWatches.store(key, identity, { history: (history) => withOwners(history, owners) });
      // A node that does not respond must not keep the other guests from being watched.
      let runPollMs = RUN_POLL_MS;
      const postpone = (error: unknown) => {
        if (!isOperatorError(error)) throw error;
        runPollMs = LONG_POLL_MS.failingWork;
        logger.debug({ detail: error.message }, 'Could not follow the migrations of a deleted object');
      };
      for (const owner of owners) {
        const { uid } = owner.metadata;
        const run = { owner: runOwnerOf(owner), origin: 'Status' } as const;
        if (!followedIn(key).has(uid)) await takeOver(key, context, run, owner.status?.migrations ?? []);
        if (deletedIn(key).get(uid) === owner) deletedIn(key).delete(uid);
      }
      const runs = () => guestWatches.recordOf(key, identity).history.runs ?? [];
      for (const run of runs()) {
        const isKnown = followedIn(key).has(run.ownerUid) || deletedIn(key).has(run.ownerUid);
        if (!isKnown) await checkRun(key, context, run).catch(postpone);
      }
      for (const run of followedIn(key).values()) await settle(key, context, run).catch(postpone);
      const inFlight = [...followedIn(key).values()].flatMap(({ status }) => status.migrations ?? []);
      if (followedIn(key).size > 0)
        return Math.max(MIGRATION_POLL_MS, migrationPollMs(inFlight, context.clock.now()));
      return runs().length > 0 ? runPollMs : Number.POSITIVE_INFINITY;
    },
  };
}

function trackingContext(
  { proxmox, clock, logger, signal, store }: RunsContext,
  run: AbandonedRun,
  addEnded: HistoryWriter['addEnded'],
): TrackingContext {
  async function change(update: RecordChange): Promise<void> {
    run.status = update(run.status);
  }
  return {
    proxmox,
    clock,
    logger,
    signal,
    purpose: PURPOSES[run.owner.owner.kind],
    scratch: run.scratch,
    readInventory: proxmox.readInventory,
    record: {
      get status() {
        return run.status;
      },
      store: change,
      storeWithRetry: change,
    },
    guestWatch: { store, history: { addEnded } },
    // Events are useless for a deleted object.
    announce: createPolicyAnnouncer(() => undefined, logger),
    limits: () => ({ timeoutMs: Number.POSITIVE_INFINITY, cooldownMs: 0, historyLimit: 0 }),
  };
}
