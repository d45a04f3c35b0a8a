import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { lasting, type StepObstacle } from '../../balancing/constraints/recheck.ts';
import { BUSY_MS, hasBeenQuiet, QUIET_MS } from '../../balancing/load/lasting-load.ts';
import type { LoadSample } from '../../balancing/load/load-history.ts';
import { RESOURCE_NAMES } from '../../balancing/load/load-messages.ts';
import { type Plan, type PlannedMigration, targetsOf } from '../../balancing/model/plan.ts';
import type { PlanBasis } from '../../balancing/model/plan-basis.ts';
import { movesGuestOff, nodesOutOfMemory } from '../../balancing/model/urgency.ts';
import { basisOf, preflightSettings, shortNodes } from '../../balancing/review/preflight-settings.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { movesOf } from './approval.ts';
import { replayPlan } from './replay-plan.ts';

/** Decides how long a stored plan waits for approval, and what is said about it (docs/development/decisions/status.md#waiting-plans). */

export function isSamePlan(migrations: readonly PlannedMigration[], stored: PlanStatus | undefined): boolean {
  if (stored?.migrationCount !== migrations.length) return false;
  return stored.migrations.every(({ vmid, source, target }, index) => {
    const now = migrations[index];
    return now?.vmid === vmid && now.source === source && now.target === target;
  });
}

/** Returns the plan with its basis, cut to the CRD's limits. A plan without migrations needs none. */
export function withBasis(plan: PlanStatus, basis: PlanBasis): PlanStatus {
  if (plan.migrationCount === 0) return plan;
  const relieves = basis.relieves.slice(0, POLICY_LIMITS['plan.basis.relieves']);
  const controlPlanesMayLeave = basis.controlPlanesMayLeave.slice(
    0,
    POLICY_LIMITS['plan.basis.controlPlanesMayLeave'],
  );
  return { ...plan, basis: { ...basis, relieves, controlPlanesMayLeave } };
}

/** Returns what a stored plan was made for. An older operator or CRD has not stored that, so the present needs stand in. */
export function storedBasis(stored: PlanStatus, live: LivePlan): PlanBasis {
  if (stored.basis) return stored.basis;
  const { migrations, strategy } = stored;
  const latest = basisOf(live);
  const isSource = (name: string) => migrations.some(({ source }) => source === name);
  // None of Cslb's own plans both takes a guest from a node and brings one to it.
  const isExchange = strategy === 'Cslb' && migrations.some(({ target }) => isSource(target));
  return {
    ...latest,
    relieves: shortNodes(live).filter(({ node }) => isSource(node)),
    isSharedRelief: latest.isSharedRelief || isExchange,
  };
}

/** Completes a relief that was stored without its basis, so that it outlasts the next dip. */
export function withRecoveredBasis(stored: PlanStatus, basis: PlanBasis): PlanStatus {
  return basis.relieves.length > 0 ? withBasis(stored, basis) : stored;
}

/** A lock may be left over from a failed task, so after this time a plan gives way to one that moves another guest. */
const MAX_LOCK_WAIT_MS = 3_600_000;

/** What keeps a waiting plan from starting for the moment. Its times are on the operator's clock. */
export interface PlanDelay {
  /** The obstacle, as a phrase. */
  readonly reason: string;
  readonly advice: string | undefined;
  /** Since when any obstacle has held up the plan. */
  readonly since: number;
  /** Since when the load has held up the plan. Undefined during a lock, or while a node cannot be read. */
  readonly byLoadSince: number | undefined;
}

export function extendDelay(
  earlier: PlanDelay | undefined,
  { reason, advice, heldOn }: Extract<StepObstacle, { kind: 'Passing' }>,
  now: number,
): PlanDelay {
  const byLoadSince = heldOn === undefined ? (earlier?.byLoadSince ?? now) : undefined;
  return { reason, advice, since: earlier?.since ?? now, byLoadSince };
}

interface Review {
  readonly recent: readonly LoadSample[];
  /** The time on the operator's clock. */
  readonly now: number;
  /** What held up the plan at the previous evaluation. */
  readonly delay: PlanDelay | undefined;
  readonly isApproved: boolean;
  readonly isWindowClosed: boolean;
}

/** Returns why a stored plan must not run now, or undefined if it may. Only a `Passing` obstacle leaves it on offer. */
export function reviewPlan(stored: PlanStatus, live: LivePlan, review: Review): StepObstacle | undefined {
  const { recent, now, delay, isApproved, isWindowClosed } = review;
  const { since = now, byLoadSince = now } = delay ?? {};
  if (live.plan.result.kind === 'Undecided') return undefined;
  if (stored.migrationCount === 0) return lasting('it has no migration');
  if (!isApproved && delaysRelief(stored, live.plan)) return lasting('another node is out of memory');
  const basis = storedBasis(stored, live);
  const found = replayPlan({ migrations: movesOf(stored), basis, isApproved }, live, recent);
  if (isSamePlan(live.plan.migrations, stored)) {
    // The planner has just checked the limits itself, but Optimize's averages lag behind a target that has become busy.
    const mayLag = found?.kind !== 'Lasting' && preflightSettings(live).strategy === 'Optimize';
    return found && mayLag ? { kind: 'Passing', reason: found.reason } : undefined;
  }
  const unlessBrief = (reason: string, mayWait: boolean): StepObstacle =>
    mayWait && now - byLoadSince < BUSY_MS ? { kind: 'Passing', reason } : lasting(reason);
  const isUseful = isNeeded(stored, live, recent, now);
  if (found?.kind === 'Passing') {
    // A burst or a lock also distorts the latest plan, which therefore counts only after a long wait.
    if (found.heldOn === undefined || now - since < MAX_LOCK_WAIT_MS) return found;
    return isUseful && !movesGuestOff(live.plan, found.heldOn) ? found : lasting(found.reason);
  }
  if (found) return unlessBrief(found.reason, isApproved && isWindowClosed);
  if (!isUseful)
    return unlessBrief('the present load does not need it', isApproved && basis.relieves.length === 0);
  const reversed = basis.relieves.length + basis.repairedGuests === 0 && reversedTarget(stored, live.plan);
  return reversed ? unlessBrief(`guests should now leave its target ${reversed}`, true) : undefined;
}

/** Returns a node that only receives guests in the stored plan, and only sends guests in the latest one. */
function reversedTarget({ migrations }: PlanStatus, latest: Plan): string | undefined {
  return migrations
    .map(({ target }) => target)
    .filter((node) => movesGuestOff(latest, node) && !migrations.some(({ source }) => source === node))
    .find((node) => !latest.migrations.some(({ target }) => target === node));
}

/** Whether the latest plan relieves a node that is out of memory, while the stored plan relieves no such node. */
function delaysRelief(stored: PlanStatus, latest: Plan): boolean {
  const full = nodesOutOfMemory(latest);
  return (
    full.some((node) => movesGuestOff(latest, node)) &&
    !stored.migrations.some(({ source }) => full.includes(source))
  );
}

function isNeeded(stored: PlanStatus, live: LivePlan, recent: readonly LoadSample[], now: number): boolean {
  const { result, migrations, unmet } = live.plan;
  const { relieves, repairedGuests } = storedBasis(stored, live);
  if (relieves.length === 0) return result.kind !== 'Balanced' || migrations.length > 0;
  if (isSamePlan(migrations, stored) || (repairedGuests > 0 && unmet.before > 0)) return true;
  // The plan itself shows that its nodes were short at its time, even if no load has been recorded.
  if (now - Date.parse(stored.time) < QUIET_MS) return true;
  const short = shortNodes(live);
  return relieves.some(
    (relief) =>
      short.some(({ node, resource }) => node === relief.node && resource === relief.resource) ||
      !hasBeenQuiet(relief, live, recent),
  );
}

/** Returns the present loads with the stored plan's migrations, and without what only the latest search has concluded. */
export function withStoredMigrations(latest: Plan, stored: PlanStatus, basis: PlanBasis): Plan {
  if (latest.result.kind === 'Undecided') return latest;
  const { impasse: _, missingMemory: _1, unrelievedNodes: _2, avoidedMigration: _3, ...measured } = latest;
  const { advice: _4, cpuSpread: _5, ...withoutVerdicts } = measured;
  const hasMigrations = latest.migrations.length > 0;
  const isSame = isSamePlan(latest.migrations, stored);
  const migrations = isSame ? latest.migrations : movesOf(stored);
  const moved = targetsOf(migrations);
  // An outdated prediction may be higher than the present imbalance.
  const predictionHolds = isSame && formatPercent(latest.predicted.value) === stored.predictedImbalance;
  return {
    ...(hasMigrations ? measured : withoutVerdicts),
    migrations,
    result: hasMigrations ? latest.result : { kind: 'Imbalanced' },
    predicted: predictionHolds ? latest.predicted : { ...latest.predicted, value: undefined },
    skipped: latest.skipped.filter(({ vmid }) => !moved.has(vmid)),
    cutShort: isSame && latest.cutShort,
    unmet: { ...latest.unmet, after: Math.max(0, latest.unmet.before - basis.repairedGuests) },
  };
}

/** Says what a plan is for, if the present load does not show that. */
export function describeDip({ relieves }: PlanBasis, live: LivePlan): readonly string[] {
  const short = shortNodes(live).map(({ node }) => node);
  if (relieves.length === 0 || relieves.some(({ node }) => short.includes(node))) return [];
  const names = abbreviateList(
    relieves.map(({ node, resource }) => `the ${RESOURCE_NAMES[resource]} of ${node}`),
  );
  return [
    `The plan relieves ${names}, and is withdrawn once that load has been low for ${QUIET_MS / 60_000} minutes.`,
  ];
}
