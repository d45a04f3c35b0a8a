import type {
  BalancePolicySpec,
  BalancePolicyStatus,
  FailingTarget,
} from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { QUIET_MS } from '../../balancing/load/lasting-load.ts';
import type { LoadSample } from '../../balancing/load/load-history.ts';
import { readDeletedVmids } from '../../migrations/deleted-guest.ts';
import type { OtherMigrations } from '../../migrations/migration-context.ts';
import { forecastRounds } from '../../migrations/plan/forecast-rounds.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { outlivingEntries, stillDisplaced, unlistedEntries } from '../../migrations/record/displaced.ts';
import { type UnavailableTarget, withEmptiedNodes } from '../../migrations/record/emptied-nodes.ts';
import { stillFailing } from '../../migrations/record/failing-targets.ts';
import { mergeHardToMigrate } from '../../migrations/record/hard-to-migrate.ts';
import { untrackedMigrations } from '../../migrations/record/in-flight.ts';
import { countMovesBack } from '../../migrations/record/moved-back.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { RunningMigration } from '../../proxmox/inventory/running-migration.ts';
import { ifReadable } from '../../proxmox/responses/reader.ts';
import { isEvaluationRequested, isRetryRequested } from '../policy.ts';
import { assessEmptying, unavailableTargetsFor } from './awaited-targets.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { type CpuShortages, readCpuShortages } from './kept-relief.ts';
import { assessOftenOffNodes } from './often-off-targets.ts';
import { type RecentMove, recentMovesOf } from './outdated-plan.ts';
import { planPolicy, withEndedMigrations } from './plan-policy.ts';

/** A new plan, with the facts that were gathered for it. Nothing of it is stored yet. */
export interface Assessment {
  readonly inventory: Inventory;
  /** The previous status, updated with other users' recent migrations. */
  readonly before: BalancePolicyStatus;
  readonly livePlan: LivePlan;
  /** The recorded loads of the last `QUIET_MS`. A command has none. */
  readonly recentLoads: readonly LoadSample[];
  readonly cpuShortages: CpuShortages;
  readonly recentMoves: readonly RecentMove[];
  /** Whether a maintenance works on a node. */
  readonly isMaintaining: boolean;
  /** The target nodes of this policy's failed migrations, excluding those recorded by other objects. */
  readonly failingTargets: readonly FailingTarget[];
  /** The nodes that somebody else may be emptying, and those that are switched off every day. */
  readonly unavailableTargets: readonly UnavailableTarget[];
  /** Whether the credentials are known to see every guest in the cluster. */
  readonly seesAllGuests: boolean;
  /** The running migrations that our Proxmox user started but that no object's status lists. */
  readonly untrackedMigrations: readonly RunningMigration[];
}

/** Makes the plan for an evaluation or for a refresh of the status. */
export async function assessPolicy(context: EvaluationContext, inventory: Inventory): Promise<Assessment> {
  const { record, scratch, proxmox, planning } = context;
  const { proxmoxTime, runningMigrations } = inventory;
  const now = context.clock.now();
  const { policy } = record;
  const { spec, statedMode } = policy;
  const others = context.others();
  const untrackedTasks = untrackedMigrations(others.entries, runningMigrations, proxmox.user, scratch.ended);
  // Only the condition `Drained` needs `seesAllGuests`, so a failed read stops no migration.
  const seesAllGuests =
    spec.placement.drainNodes.length === 0 ||
    (await ifReadable(proxmox.seesAllGuests(context.signal), context.signal)) === true;
  // A user can clear `status.failingTargets` with the `retry-nodes` annotation.
  const isRetried = isRetryRequested(policy);
  const failingTargets = isRetried ? [] : stillFailing(record.status.failingTargets ?? [], proxmoxTime);
  // If our migrations cannot be told apart from those of admins, treat all of them as another user's. This is
  // harmless for our own migrations, which are already recorded.
  const recordedUser = context.sharesUserWithAdmins ? undefined : proxmox.user;
  const policyState = { spec, status: isRetried ? withoutGuestBackoffs(context) : record.status, inventory };
  const { movedBack: oldMovedBack = [], ...withMoves } = withEndedMigrations(policyState, recordedUser, now);
  const movedBack = countMovesBack(oldMovedBack, {
    own: withMoves.history ?? [],
    others: others.history,
    inventory,
    recordedUser,
  });
  const withMovesBack = movedBack.length === 0 ? withMoves : { ...withMoves, movedBack };
  const emptying = assessEmptying(context, inventory);
  const oftenOff = await assessOftenOffNodes(context, inventory);
  const unavailableTargets = [...unavailableTargetsFor(spec, emptying), ...oftenOff.unavailableTargets];
  const withDisplacedGuests = withDisplaced(
    withEmptiedNodes({ ...withMovesBack, ...oftenOff.fields }, emptying),
    spec,
    inventory,
    others,
    await readDeletedVmids(context, inventory, record.status.displaced?.map(({ vmid }) => vmid) ?? []),
  );
  const before = mergeHardToMigrate(withDisplacedGuests, others.hardToMigrate, now);
  const status = { ...before, failingTargets };
  const isRequested = isEvaluationRequested(policy);
  const request = { inventory, spec, statedMode, status, others, unavailableTargets, isRequested, isRetried };
  const round = await planPolicy(planning, request, scratch);
  // The operator's dry run also forecasts the later rounds. That of a command does not, because a command runs one round.
  const forecastsRounds = spec.mode === 'DryRun' && context.runner.kind === 'Operator';
  const livePlan = forecastsRounds
    ? { ...round, plan: await forecastRounds(planning, request, round) }
    : round;
  scratch.awaitedBackup = livePlan.awaitedBackup;
  scratch.backupHold = livePlan.plan.impasse?.backupHold;
  const recentLoads = proxmox.loadHistory().filter(({ time }) => time > proxmoxTime - QUIET_MS);
  return {
    recentLoads,
    recentMoves: recentMovesOf(inventory, recordedUser, now),
    isMaintaining: context.nodeInMaintenance() !== undefined,
    cpuShortages: await readCpuShortages(context, livePlan, proxmoxTime),
    inventory,
    before,
    livePlan,
    failingTargets,
    unavailableTargets,
    seesAllGuests,
    untrackedMigrations: untrackedTasks,
  };
}

/**
 * Returns the status without the backoffs that a retry ends. A command may retry on a timer, and would then restart a
 * broken container each time. So it frees only the guests that an unfinished exchange has left on a full node.
 */
function withoutGuestBackoffs({ record: { status }, runner }: EvaluationContext): BalancePolicyStatus {
  const { cooldowns, halfwayGuests = [] } = status;
  const endsBackoff = (vmid: number) =>
    runner.kind === 'Operator' || halfwayGuests.some((each) => each.vmid === vmid);
  const keptCooldowns = cooldowns?.filter(({ vmid, failures }) => failures === 0 || !endsBackoff(vmid));
  return { ...status, ...(keptCooldowns && { cooldowns: keptCooldowns }) };
}

/** Copies the guests that maintenances have displaced, so that the policy knows them after those are deleted. */
export function withDisplaced(
  status: BalancePolicyStatus,
  { migration }: BalancePolicySpec,
  { cluster }: Inventory,
  others: OtherMigrations,
  deletedVmids: readonly number[] = [],
): BalancePolicyStatus {
  const ownEntries = outlivingEntries(status, others.maintenanceUids);
  const awayEntries = stillDisplaced([...others.displaced, ...ownEntries], cluster, migration.ignoreTies);
  const hiddenEntries = unlistedEntries(status.displaced ?? [], cluster).filter(
    ({ vmid }) => !deletedVmids.includes(vmid),
  );
  const displaced = [...awayEntries, ...hiddenEntries].slice(0, POLICY_LIMITS.displaced);
  const { displaced: _, ...rest } = status;
  return displaced.length === 0 ? rest : { ...rest, displaced };
}
