import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import { isDrained } from '../../balancing/model/exclusions.ts';
import { onlyRepairs, pursues } from '../../balancing/model/goals.ts';
import { describeDueBackup } from '../../balancing/model/guest-activity.ts';
import { type BalanceSettings, type PlannedMigration, targetsOf } from '../../balancing/model/plan.ts';
import { isInterdependent } from '../../balancing/review/end-of-plan.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { minBy } from '../../lib/collections.ts';
import type { BackupSchedule } from '../../proxmox/guests/backup-schedule.ts';
import {
  createReliefTest,
  type DueBackup,
  findBackupBefore,
  isExhausted,
  isShortOfMemory,
  jobsMetBy,
  neededMsOf,
  startOf,
} from '../due-backups.ts';
import { movedGuests } from '../record/companions.ts';

/** Finds out whether a plan would meet a backup job, and which guests the next plan then has to leave in place. */

/** Only migrations that would start within this time of a plan's start count the time of the earlier ones as needed. */
const MAX_LEAD_MS = 1_800_000;
/** If the job starts within this time, a balancing plan also holds back its guests that would migrate quickly enough. */
const MAX_SHARED_WAIT_MS = 900_000;

export interface BackupConflict {
  /** The earliest job that holds up one of the migrations. */
  readonly backup: DueBackup;
  /** Marks the guests that wait. What they copy is known only once they have been examined. */
  mark(cluster: Cluster): Cluster;
  /** The nodes that the plan relieves, and whose relief outranks a backup. */
  readonly exhaustedNodes: readonly string[];
  /** Like `mark`, but leaves out the guests that those nodes need to move. */
  markUnlessUrgent(cluster: Cluster): Cluster;
}

interface Plans {
  readonly latest: readonly PlannedMigration[];
  /** The migrations of a stored plan. Its approval is used up once it starts, so all of them have to fit. */
  readonly waiting: readonly PlannedMigration[];
}

/** Returns undefined if no guest of either plan has to wait for a backup job. */
export function findBackupConflict(
  { latest, waiting }: Plans,
  { cluster, settings }: { readonly cluster: Cluster; readonly settings: BalanceSettings },
  facts: BackupSchedule,
): BackupConflict | undefined {
  if (facts.jobs.length === 0) return undefined;
  const index = indexCluster(accountMemory(cluster, settings), settings);
  const isUrgentNow = createReliefTest(latest, index, isExhausted);
  const isUrgentIfWaiting = createReliefTest(waiting, index, isExhausted);
  const reliefTests = [latest, waiting].map((plan) => createReliefTest(plan, index, isShortOfMemory));
  const servesRelief = (guest: Guest) => reliefTests.some((test) => test(guest));
  const waitingTargets = targetsOf(waiting);
  // An exchange must not be left halfway for as long as a backup takes.
  const exchanges = latest.filter((step) => isInterdependent(step, latest));
  const endsMs = new Map([...endsOf(exchanges, index), ...endsOf(waiting, index)]);
  const mayWait = (guest: Guest) =>
    !(waitingTargets.has(guest.vmid) && isUrgentIfWaiting(guest)) && !makesRoomForDrain(guest, settings);

  /** Returns the job that the guest waits for. `sharedMs` is the least time that its migration is taken to need. */
  function dueFor(
    guest: Guest,
    guestIndex: ClusterIndex,
    sharedMs: number,
    target?: string,
  ): DueBackup | undefined {
    const ownMs = neededMsOf(guest, guestIndex);
    const wantedMs = Math.max(ownMs, sharedMs, endsMs.get(guest.vmid) ?? 0);
    const dueWithin = (neededMs: number) =>
      findBackupBefore({ guest, target, neededMs, isRelief: servesRelief(guest) }, guestIndex, facts);
    return dueWithin(wantedMs) ?? dueWithin(ownMs);
  }

  const moves = [...latest, ...waiting].flatMap((step) =>
    lookUpMovedGuests(step, index)
      .filter(mayWait)
      .map((guest) => ({ guest, target: step.target })),
  );
  const dueBackups = moves.flatMap(({ guest, target }) => dueFor(guest, index, 0, target) ?? []);
  const backup = minBy(dueBackups, ({ startTime }) => startTime);
  if (backup === undefined) return undefined;
  // Otherwise a balancing plan would, for the sake of a few minutes, restart containers instead of moving a VM.
  const untilStartMs = backup.startTime - facts.proxmoxTime;
  const sharedMs = pursues(settings, 'Balance') && untilStartMs <= MAX_SHARED_WAIT_MS ? untilStartMs : 0;
  const metAnyway = new Set(
    moves
      .flatMap(({ guest }) => jobsMetBy(guest, neededMsOf(guest, index), facts))
      .filter(({ id }) => !dueBackups.some(({ job }) => job === id)),
  );

  /** Returns a job that runs too often to wait for, so that its guest does not move and miss it instead of a guest that waits. */
  function dueForReplacement(guest: Guest, guestIndex: ClusterIndex): Guest['dueBackup'] {
    const jobs = jobsMetBy(guest, neededMsOf(guest, guestIndex), facts).filter((job) => !metAnyway.has(job));
    const firstJob = minBy(jobs, startOf);
    return firstJob && { job: firstJob.id, startTime: startOf(firstJob) };
  }

  /** The relief of a full node need not wait if some target costs the guest no backup. A stored plan has chosen its target. */
  function markedForRelief(guest: Guest, guestIndex: ClusterIndex): Guest {
    const targets = onlineNodes(cluster).flatMap(({ name }) => (name === guest.node ? [] : [name]));
    const conflicts = targets.flatMap((node) => {
      const due = dueFor(guest, guestIndex, 0, node);
      return due ? [{ node, due }] : [];
    });
    const decisiveConflict =
      conflicts.length === targets.length
        ? conflicts[0]
        : conflicts.find(({ node }) => node === waitingTargets.get(guest.vmid));
    const unavailableTargets = conflicts.map(({ node, due }) => ({
      node,
      why: `would cost it a backup, because ${describeDueBackup(due)}`,
    }));
    return {
      ...guest,
      dueBackup: decisiveConflict?.due,
      unavailableTargets: [...(guest.unavailableTargets ?? []), ...unavailableTargets],
    };
  }

  function mark(view: Cluster, isExempt: (guest: Guest) => boolean): Cluster {
    const guestIndex = indexCluster(view, settings);
    const guests = view.guests.map((guest) => {
      if (guest.backup === 'Running' || !mayWait(guest) || isExempt(guest)) return guest;
      if (servesRelief(guest)) return markedForRelief(guest, guestIndex);
      return {
        ...guest,
        dueBackup: dueFor(guest, guestIndex, sharedMs) ?? dueForReplacement(guest, guestIndex),
      };
    });
    return { ...view, guests };
  }

  return {
    backup,
    mark: (view) => mark(view, () => false),
    exhaustedNodes: latest.map(({ source }) => source).filter((node) => isExhausted(node, index)),
    markUnlessUrgent: (view) => mark(view, isUrgentNow),
  };
}

/** Whether the guest would move only to make room for a drain. It is not marked, or guests might be shut down for lack of room. */
function makesRoomForDrain({ node }: Guest, settings: BalanceSettings): boolean {
  const { placement } = settings;
  return onlyRepairs(settings) && placement.drainNodes.length > 0 && !isDrained(node, placement);
}

/** Copies the marks to another view of the cluster, whose guests may lack their examinations. */
export function withDueBackupsOf(markedCluster: Cluster, cluster: Cluster): Cluster {
  const dueBackups = new Map(
    markedCluster.guests.flatMap(({ vmid, dueBackup }) => (dueBackup ? [[vmid, dueBackup]] : [])),
  );
  if (dueBackups.size === 0) return cluster;
  return {
    ...cluster,
    guests: cluster.guests.map((guest) => ({ ...guest, dueBackup: dueBackups.get(guest.vmid) })),
  };
}

/** Returns how long after the start of these migrations each guest's own may end, by VMID. */
function endsOf(migrations: readonly PlannedMigration[], index: ClusterIndex): ReadonlyMap<number, number> {
  const endsMs = new Map<number, number>();
  let elapsedMs = 0;
  for (const step of migrations) {
    const [guest, ...companions] = lookUpMovedGuests(step, index);
    if (guest === undefined || elapsedMs > MAX_LEAD_MS) continue;
    elapsedMs += neededMsOf(guest, index);
    for (const { vmid } of [guest, ...companions]) endsMs.set(vmid, elapsedMs);
  }
  return endsMs;
}

function lookUpMovedGuests(migration: PlannedMigration, index: ClusterIndex): readonly Guest[] {
  return movedGuests(migration).flatMap(({ vmid }) => index.guest(vmid) ?? []);
}
