import { isDeepStrictEqual } from 'node:util';
import { withCopyCosts } from '../../balancing/constraints/copy-time.ts';
import { examinationBlock, guestBlock } from '../../balancing/constraints/guest-block.ts';
import { withTieWarnings } from '../../balancing/constraints/node-ties.ts';
import { withReplicaNotes } from '../../balancing/constraints/replica-notes.ts';
import { type Cluster, type Guest, withExaminations } from '../../balancing/model/cluster.ts';
import { leavesDrainedNode } from '../../balancing/model/exclusions.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { type BalanceSettings, type Plan, targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { orAborted, withTimeout } from '../../lib/abort.ts';
import { descending } from '../../lib/collections.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import type { MigrationContext } from '../migration-context.ts';
import { examineDepartures } from './departures.ts';
import { type ExaminedPlanOptions, planAndExamine } from './examined-plan.ts';

/**
 * An examination is a read of one guest's configuration and migration preconditions. If a guest affects the
 * plan, its cached examination may be at most this old. The value is below the default `spec.interval`.
 */
const MAX_DECISIVE_AGE_MS = 240_000;
/** How long planning waits for the background cache refresh. This is enough to read all of a small cluster. */
const BACKGROUND_TIMEOUT_MS = 2_000;
/** How long planning waits if the cache is empty, so that guests are not reported as unreadable after a restart. */
const FIRST_READ_TIMEOUT_MS = 15_000;
/** How many cached guests one plan may read again, and how often it may be recomputed if they have changed. */
const MAX_REREADS = 100;
const MAX_REPLANS = 3;
/**
 * How many requests for each node one plan may spend on guests that stay, unless a user asks. If more guests are
 * blocked, they take turns. An examination takes three requests, and a look at the configuration one.
 */
const STAYING_REQUESTS_PER_NODE = 10;

/** Where the examinations of guests come from. */
export interface ExaminationSource extends Pick<MigrationContext, 'clock' | 'signal'> {
  readonly proxmox: Pick<
    ProxmoxCluster,
    'examineGuest' | 'examineDeparture' | 'cachedExaminations' | 'refreshExaminations'
  >;
}

interface CachedPlanOptions extends Omit<ExaminedPlanOptions, 'examine'> {
  readonly proxmoxTime: number;
  /**
   * Whether a user requested this plan, perhaps after changing a guest. If so, the guests that affect the
   * plan bypass the cache.
   */
  readonly isRequested: boolean;
  /** Whether the plan only predicts migrations. None of them starts, so the cache is fresh enough unless a user asks. */
  readonly isForecast?: boolean;
}

/**
 * Makes a plan from the cached examinations, and returns it together with all examinations that were used.
 * Guests that affect the plan are read again, so that stale data neither causes nor prevents a migration.
 */
export async function planWithCache(
  context: ExaminationSource,
  { proxmoxTime, isRequested, isForecast, ...options }: CachedPlanOptions,
): Promise<{ readonly plan: Plan; readonly examinations: ReadonlyMap<number, GuestExamination> }> {
  const { proxmox, signal } = context;
  const { cluster, settings } = options;
  const unrefreshedEntries = new Map(proxmox.cachedExaminations());
  if (!isForecast) await awaitBackground(context);
  const examinations = new Map<number, GuestExamination>();
  /** The guests with a routine examination: one from the background, which lacks some checks that a migration needs. */
  const routineVmids = new Set<number>();
  for (const [vmid, entry] of proxmox.cachedExaminations()) {
    examinations.set(vmid, entry.examination);
    if (entry.isRoutine) routineVmids.add(vmid);
    if (unrefreshedEntries.get(vmid)?.time !== entry.time) unrefreshedEntries.delete(vmid);
  }
  let rereadsLeft = MAX_REREADS;
  let stayingRequestsLeft = isRequested
    ? Number.POSITIVE_INFINITY
    : STAYING_REQUESTS_PER_NODE * cluster.nodes.length;

  async function examine(guest: Guest, when?: 'IfConfigChanged'): Promise<GuestExamination> {
    const examination = await proxmox.examineGuest(guest, signal, when);
    examinations.set(guest.vmid, examination);
    unrefreshedEntries.delete(guest.vmid);
    routineVmids.delete(guest.vmid);
    return examination;
  }

  /**
   * Rereads guests whose cache entry is at least `staleAfterMs` old, oldest first, and those that would move on a
   * routine examination. Returns whether any guest has changed.
   *
   * @param diskBound The guests that are examined only if their configuration has changed.
   */
  async function reread(
    guests: readonly Guest[],
    staleAfterMs: number,
    isMoved: (vmid: number) => boolean,
    diskBound?: ReadonlySet<Guest>,
  ) {
    function ageOf(guest: Guest): number {
      const { time = proxmoxTime, confirmedTime = time } = unrefreshedEntries.get(guest.vmid) ?? {};
      return Math.abs(proxmoxTime - (diskBound?.has(guest) ? confirmedTime : time));
    }
    const isStale = (guest: Guest) => unrefreshedEntries.has(guest.vmid) && ageOf(guest) >= staleAfterMs;
    function spendRequestsOn(guest: Guest): boolean {
      stayingRequestsLeft -= diskBound?.has(guest) ? 1 : 3;
      return stayingRequestsLeft >= 0;
    }
    const staleGuests = guests
      .filter((guest) => isStale(guest) || (routineVmids.has(guest.vmid) && isMoved(guest.vmid)))
      .sort(descending(ageOf))
      .filter((guest) => isMoved(guest.vmid) || spendRequestsOn(guest))
      .slice(0, rereadsLeft);
    rereadsLeft -= staleGuests.length;
    const oldExaminations = staleGuests.map(({ vmid }) => examinations.get(vmid));
    const rereads = staleGuests.map((guest) =>
      examine(guest, diskBound?.has(guest) ? 'IfConfigChanged' : undefined),
    );
    return !isDeepStrictEqual(oldExaminations, await Promise.all(rereads));
  }

  /** The examinations that a departure has changed. None of them is changed again. */
  const finalExaminations = new Set<GuestExamination>();

  /** Plans until no departure changes an examination. */
  async function planDepartures(): Promise<Plan> {
    const plan = await planAndExamine({
      ...options,
      cluster: withExaminations(cluster, examinations),
      examine,
    });
    const changes = await examineDepartures(
      plan,
      withExaminations(cluster, examinations),
      settings,
      async (vmid, examination) =>
        finalExaminations.has(examination)
          ? examination
          : await proxmox.examineDeparture(
              { vmid, examination, now: proxmoxTime, isFresh: isRequested },
              signal,
            ),
    );
    for (const [vmid, examination] of changes) {
      examinations.set(vmid, examination);
      finalExaminations.add(examination);
    }
    return changes.size === 0 ? plan : await planDepartures();
  }

  // Never use cached data for guests on a node that is being drained. If such a guest were wrongly considered
  // unmovable, a node reboot could shut it down.
  const leavers = cluster.guests.filter((guest) => leavesDrainedNode(guest, settings.placement));
  await reread(leavers, 0, () => true);
  // A leaver that exceeded `MAX_REREADS` loses its cached examination, and so counts as unexamined.
  for (const { vmid } of leavers)
    if (unrefreshedEntries.delete(vmid) || routineVmids.has(vmid)) examinations.delete(vmid);

  const maxAgeMs = isForecast ? Number.POSITIVE_INFINITY : MAX_DECISIVE_AGE_MS;
  const staleAfterMs = isRequested ? 0 : maxAgeMs;
  for (let replans = 0; ; replans += 1) {
    const plan = await planDepartures();
    const targets = targetsOf(plan.migrations);
    const guestsToCheck = replans < MAX_REPLANS ? decisiveGuests(plan, cluster, settings, examinations) : [];
    const stayers = guestsToCheck.filter(({ vmid }) => !targets.has(vmid));
    const diskBound = isRequested ? undefined : diskBoundGuests(stayers, cluster, settings, examinations);
    if (await reread(guestsToCheck, staleAfterMs, (vmid) => targets.has(vmid), diskBound)) continue;
    const examinedCluster = withExaminations(cluster, examinations);
    const notedPlan = withReplicaNotes(withTieWarnings(plan, examinedCluster, settings), examinedCluster);
    return { plan: withCopyCosts(notedPlan, examinedCluster, settings), examinations };
  }
}

async function awaitBackground({ proxmox, clock, signal }: ExaminationSource): Promise<void> {
  const batch = proxmox.refreshExaminations();
  if (batch === undefined) return;
  const isEmpty = proxmox.cachedExaminations().size === 0;
  const timeout = { clock, milliseconds: isEmpty ? FIRST_READ_TIMEOUT_MS : BACKGROUND_TIMEOUT_MS };
  await withTimeout(timeout, signal, (timedSignal) => orAborted(batch, timedSignal)).catch(() =>
    signal.throwIfAborted(),
  );
}

/**
 * Returns the guests that affect the plan. These are always the guests that the plan moves. If the plan
 * cannot fix the imbalance or a placement violation, they also include the skipped guests that may be blocked
 * only by their cached examination.
 */
function decisiveGuests(
  plan: Plan,
  cluster: Cluster,
  settings: BalanceSettings,
  examinations: ReadonlyMap<number, GuestExamination>,
): readonly Guest[] {
  const targets = targetsOf(plan.migrations);
  const plannedGuests = cluster.guests.filter(({ vmid }) => targets.has(vmid));
  if (plan.result.kind !== 'Exhausted' && plan.unmet.after === 0) return plannedGuests;
  const index = indexCluster(cluster, settings);
  const blockedGuests = plan.skipped
    .filter(({ vmid, block }) => block !== 'NoGain' && !targets.has(vmid))
    .filter(({ vmid, block }) => block !== 'NoRoom' || hasInflatedBalloon(examinations.get(vmid)))
    .flatMap(({ vmid }) => index.guest(vmid) ?? [])
    .filter((guest) => guestBlock(guest, index) === undefined);
  return [...plannedGuests, ...blockedGuests];
}

/** Returns the guests that their own volumes keep in place, so that only a new configuration can free them. */
function diskBoundGuests(
  guests: readonly Guest[],
  cluster: Cluster,
  settings: BalanceSettings,
  examinations: ReadonlyMap<number, GuestExamination>,
): ReadonlySet<Guest> {
  if (guests.length === 0) return new Set();
  const index = indexCluster(cluster, settings);
  function isDiskBound(guest: Guest): boolean {
    const examination = examinations.get(guest.vmid);
    if (examination?.kind !== 'Examined') return false;
    // A user may mark a storage as shared, which changes no guest's configuration.
    if (examination.volumes.some(({ local, storage = '' }) => local && index.storage(storage)?.shared))
      return false;
    const kind = examinationBlock(examination, guest, index)?.kind;
    return kind === 'LocalDisk' || kind === 'LocalImage' || kind === 'FixedDisk';
  }
  return new Set(guests.filter(isDiskBound));
}

function hasInflatedBalloon(examination: GuestExamination | undefined): boolean {
  return examination?.kind === 'Examined' && examination.balloonedBytes !== undefined;
}
