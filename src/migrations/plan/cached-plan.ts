import { isDeepStrictEqual } from 'node:util';
import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import { withTieWarnings } from '../../balancing/constraints/node-ties.ts';
import { type Cluster, type Guest, withExaminations } from '../../balancing/model/cluster.ts';
import { isDrained } from '../../balancing/model/exclusions.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { type BalanceSettings, type Plan, targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { orAborted, withTimeout } from '../../lib/abort.ts';
import type { MigrationContext } from '../migration-context.ts';
import { type ExaminedPlanOptions, makeExaminedPlan } from './examined-plan.ts';

/** The maximum age of an examination that affects the plan. It is shorter than the default interval. */
const MAX_DECISIVE_AGE_MS = 240_000;
/** How long a plan waits for background reads. A small cluster is fully read by then. */
const BACKGROUND_TIMEOUT_MS = 2_000;
/** The longer timeout for an empty cache, so that guests are not reported as unreadable after a restart. */
const FIRST_READ_TIMEOUT_MS = 15_000;
/** The per-plan limits on rereading cached guests, and on replanning because those guests have changed. */
const MAX_REREADS = 100;
const MAX_REPLANS = 3;

type Context = Pick<MigrationContext, 'proxmox' | 'clock' | 'signal'>;

interface CachedPlanOptions extends Omit<ExaminedPlanOptions, 'examine'> {
  readonly proxmoxTime: number;
  /**
   * Whether a user requested this plan, perhaps after changing a guest. If so, the guests that affect the
   * plan bypass the cache.
   */
  readonly isRequested: boolean;
}

/**
 * Plans with the cached examinations, and returns the plan with all examinations that it used. Guests that
 * decide the outcome are read again, so that an outdated cache neither moves a guest nor holds one back.
 */
export async function makeCachedPlan(
  context: Context,
  { proxmoxTime, isRequested, ...options }: CachedPlanOptions,
): Promise<{ readonly plan: Plan; readonly examinations: ReadonlyMap<number, GuestExamination> }> {
  const { proxmox, signal } = context;
  const { cluster, settings } = options;
  const earlier = new Map(proxmox.cachedExaminations());
  await awaitBackground(context);
  const examinations = new Map<number, GuestExamination>();
  for (const [vmid, cached] of proxmox.cachedExaminations()) {
    examinations.set(vmid, cached.examination);
    if (earlier.get(vmid)?.time !== cached.time) earlier.delete(vmid);
  }
  const ageOf = ({ vmid }: Guest) => Math.abs(proxmoxTime - (earlier.get(vmid)?.time ?? proxmoxTime));
  let rereadsLeft = MAX_REREADS;

  async function examine(guest: Guest): Promise<GuestExamination> {
    const examination = await proxmox.examineGuest(guest, signal);
    examinations.set(guest.vmid, examination);
    earlier.delete(guest.vmid);
    return examination;
  }

  /**
   * Rereads guests whose cache entry is at least `minAgeMs` old, oldest first. Returns whether any guest has
   * changed.
   */
  async function reread(guests: readonly Guest[], minAgeMs: number): Promise<boolean> {
    const due = guests
      .filter((guest) => earlier.has(guest.vmid) && ageOf(guest) >= minAgeMs)
      .sort((left, right) => ageOf(right) - ageOf(left))
      .slice(0, rereadsLeft);
    rereadsLeft -= due.length;
    const before = due.map(({ vmid }) => examinations.get(vmid));
    return !isDeepStrictEqual(before, await Promise.all(due.map(examine)));
  }

  // A reboot may shut down guests that cannot leave a drained node, so never use cached data for them.
  const leaving = cluster.guests.filter(({ node }) => isDrained(node, settings.placement));
  await reread(leaving, 0);
  for (const { vmid } of leaving) if (earlier.delete(vmid)) examinations.delete(vmid);

  for (let replans = 0; ; replans += 1) {
    const known = withExaminations(cluster, examinations);
    const plan = await makeExaminedPlan({ ...options, cluster: known, examine });
    const hasChanged =
      replans < MAX_REPLANS &&
      (await reread(decisiveGuests(plan, cluster, settings), isRequested ? 0 : MAX_DECISIVE_AGE_MS));
    if (!hasChanged)
      return { plan: withTieWarnings(plan, withExaminations(cluster, examinations), settings), examinations };
  }
}

async function awaitBackground({ proxmox, clock, signal }: Context): Promise<void> {
  const batch = proxmox.refreshExaminations();
  if (batch === undefined) return;
  const isEmpty = proxmox.cachedExaminations().size === 0;
  const timeout = { clock, milliseconds: isEmpty ? FIRST_READ_TIMEOUT_MS : BACKGROUND_TIMEOUT_MS };
  await withTimeout(timeout, signal, (limited) => orAborted(batch, limited)).catch(() =>
    signal.throwIfAborted(),
  );
}

/**
 * Returns the guests that the plan moves. If the plan is stuck, also returns the skipped guests whose only
 * possible block is their cached examination.
 */
function decisiveGuests(plan: Plan, cluster: Cluster, settings: BalanceSettings): readonly Guest[] {
  const targets = targetsOf(plan.migrations);
  const moved = cluster.guests.filter(({ vmid }) => targets.has(vmid));
  if (plan.exhausted === undefined && plan.unmet.after === 0) return moved;
  const index = indexCluster(cluster, settings);
  const held = plan.skipped
    .filter(({ vmid, block }) => block !== 'NoGain' && block !== 'NoRoom' && !targets.has(vmid))
    .flatMap(({ vmid }) => index.guest(vmid) ?? [])
    .filter((guest) => guestBlock(guest, index, settings) === undefined);
  return [...moved, ...held];
}
