import { BUDGET_SETTINGS, exceeds, withoutBudgets } from '../../balancing/constraints/budget.ts';
import { measureCommittedMemory } from '../../balancing/constraints/committed-memory.ts';
import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import {
  ownTargetBlock,
  TARGET_UPTIME_SECONDS,
  targetUptimeAt,
  whyNotATarget,
} from '../../balancing/constraints/target-block.ts';
import { findBoundGuests } from '../../balancing/diagnostics/bound-guests.ts';
import { findReliefs } from '../../balancing/diagnostics/relief.ts';
import { withFurtherSettings } from '../../balancing/diagnostics/remedy.ts';
import { doubtZfsCache } from '../../balancing/diagnostics/unstated-cache.ts';
import { type BlockKind, isAboutPermission, isAboutTarget } from '../../balancing/model/block.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { describeCommittedMemory } from '../../balancing/model/commitments.ts';
import { exclusionOf, isOpen } from '../../balancing/model/exclusions.ts';
import type { Waiver } from '../../balancing/model/impasse.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { TARGET_MEMORY_LIMIT } from '../../balancing/model/thresholds.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { maxBy, sumBy } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { BLOCK_REMEDIES } from './block-remedies.ts';
import type { CandidateRemedy, StuckPlan } from './candidate.ts';
import {
  describeStaying,
  explainObstacle,
  findStaying,
  groupStaying,
  IRRELEVANT_BLOCKS,
  loadShareOf,
  type StayingGroup,
} from './obstacles.ts';
import { grantFewerPermissions, grantPermissions } from './permission-candidates.ts';
import { type FreedGuests, freedWithFirst, tiedGuestSets } from './tied-guests.ts';

/**
 * Returns the candidates that apply, the cheapest for the user first. Those of one group are all tried with the policy's own
 * strategy before any is tried with Optimize.
 */
export function listCandidates(
  stuckPlan: StuckPlan,
  optimize: Plan | undefined,
  now: number,
): readonly (readonly CandidateRemedy[])[] {
  const bound = findBoundGuests(stuckPlan.cluster, stuckPlan.settings);
  const permission = grantPermissions(stuckPlan, bound);
  return [
    awaitTargets(stuckPlan, now),
    liftTransientBlocks(stuckPlan, bound),
    ...assumeZfsCache(stuckPlan),
    useCommittedMemory(stuckPlan),
    ...loosenLimits(stuckPlan, optimize),
    [...grantFewerPermissions(stuckPlan, bound), permission],
    lowerMinimumGain(stuckPlan),
    ...guestsToFree(stuckPlan).map((guests) => freeGuests(guests, stuckPlan, permission)),
  ].map((group) => [group].flat().flatMap((each) => each ?? []));
}

/** Uses the nodes that accept no guests for a time, for example because they have just booted. */
function awaitTargets({ cluster, settings }: StuckPlan, now: number): CandidateRemedy | undefined {
  const unavailableNodes = onlineNodes(cluster).filter(
    (node) => isOpen(node.name, settings) && whyNotATarget(node, settings),
  );
  if (unavailableNodes.length === 0) return undefined;
  return {
    change: (each) => ({ ...each, waiver: { usesAllTargets: true } }),
    explain({ source, target }) {
      const node = unavailableNodes.find(({ name }) => name === target);
      if (node === undefined) return undefined;
      const cause = `Guests could move from ${source} to ${target}, but ${target} ${whyNotATarget(node, settings)}.`;
      if (node.uptimeSeconds >= TARGET_UPTIME_SECONDS)
        return { cause, remedy: `The first plan after that may use ${target} again.`, awaitedTarget: target };
      const time = targetUptimeAt(node.uptimeSeconds, now);
      return { cause, remedy: `That wait ends by itself at ${formatTime(time)}.` };
    },
  };
}

type BoundGuests = ReturnType<typeof findBoundGuests>;

/** Frees the guests that stay only for a reason that may pass, such as a task, a lock, a pause or a cooldown. */
function liftTransientBlocks(stuckPlan: StuckPlan, bound: BoundGuests): CandidateRemedy | undefined {
  const { plan, cluster, settings } = stuckPlan;
  const heldVmids = new Set(
    plan.skipped.filter(({ block }) => !isAboutTarget(block)).map(({ vmid }) => vmid),
  );
  for (const { vmid } of bound) heldVmids.delete(vmid);
  const heldGuests = cluster.guests.filter(({ vmid, status }) => status !== 'stopped' && heldVmids.has(vmid));
  const vmids = new Set(heldGuests.map(({ vmid }) => vmid));
  if (vmids.size === 0) return undefined;
  const change = (each: BalanceSettings) => ({ ...each, waiver: { endsWaitsOf: vmids } });
  return {
    change,
    explain(migration) {
      const laterIndex = indexCluster(cluster, change(settings));
      const [obstacle] = groupStaying(
        findStaying(migration, cluster, settings).filter(
          ({ vmid }) => vmids.has(vmid) && couldGo(vmid, migration.target, laterIndex),
        ),
      );
      return obstacle && { ...explainObstacle(obstacle, stuckPlan), freed: obstacle };
    },
  };
}

/** Whether a guest's own state and configuration allow a migration to the target. */
function couldGo(vmid: number, target: string, index: ClusterIndex): boolean {
  const guest = index.guest(vmid);
  const node = index.node(target);
  if (guest === undefined || node?.availability !== 'Online') return false;
  return (guestBlock(guest, index) ?? ownTargetBlock(guest, node, index)) === undefined;
}

/**
 * Tries the plan with a size for the ZFS cache that the nodes do not report.
 *
 * @param freedPlans The trial plans with every guest free. If given, the guests are freed too, unless that alone has helped.
 */
export function assumeZfsCache(
  stuckPlan: StuckPlan,
  freedPlans?: readonly Plan[],
): readonly CandidateRemedy[] {
  const doubt = doubtZfsCache(stuckPlan.cluster, stuckPlan.settings);
  if (!doubt || freedPlans?.some((plan) => findReliefs({ ...stuckPlan, plan }).length > 0)) return [];
  const impasse = { remedy: doubt.advice.join(' '), isCacheDoubt: true } as const;
  const changes = {
    zfsCacheBytes: doubt.mostCacheBytes,
    ...(freedPlans && { waiver: { vmids: includedGuests(stuckPlan) } }),
  };
  return [{ change: (each) => ({ ...each, ...changes }), explain: () => impasse, ifBalanced: impasse }];
}

/** The least `overcommit.memory` in whole percent with which the nodes commit no memory to their guests. */
const LEAST_OVERCOMMIT_RATIO = 1.01;

function useCommittedMemory({ cluster, settings }: StuckPlan): CandidateRemedy | undefined {
  const room = measureCommittedMemory(indexCluster(cluster, settings));
  if (room.length === 0) return undefined;
  return {
    change: (each) => ({
      ...each,
      placement: { ...each.placement, memoryOvercommitRatio: LEAST_OVERCOMMIT_RATIO },
    }),
    explain({ vmid, source, target }) {
      const node = onlineNodes(cluster).find(({ name }) => name === target);
      const guests = cluster.guests.filter((guest) => guest.vmid === vmid);
      // A plan may need the room only for its later migrations to the same target.
      const isOnlyLimit = settings.placement.memoryOvercommitRatio === 1;
      const fullRoom =
        node && room.find(({ taken, left }) => isOnlyLimit || exceeds(sumBy(guests, taken), left(node)));
      const holders = node && fullRoom?.block(node);
      if (holders === undefined) return undefined;
      const expiryNote = holders.stoppedGuests?.length
        ? ' A guest that has not run for a week no longer counts.'
        : '';
      const unreadAdvice =
        (holders.unreadGuests ?? holders.unreadContainers)
          ? 'Check that Proxmox shows the graphs and tasks of those guests. '
          : '';
      return {
        cause: `Guests could leave ${source}, but ${describeCommittedMemory(target, holders)}.`,
        remedy: present([
          `${unreadAdvice}To use that memory at the risk of running out of it, raise placement.overcommit.memory above 100%.${expiryNote}`,
          termsOf(settings).addPolicy,
        ]).join(' '),
      };
    },
  };
}

/** Returns a candidate for each limit of the policy that either plan has met. */
function loosenLimits(stuckPlan: StuckPlan, optimize = stuckPlan.plan): readonly CandidateRemedy[] {
  const { plan, settings } = stuckPlan;
  /** Returns the candidate for a limit that keeps guests in place, or undefined if the limit keeps none. */
  const loosenFor = (group: StayingGroup | undefined, remedy: string, change: CandidateRemedy['change']) =>
    group && { change, explain: () => ({ remedy, cause: describeStaying(group, stuckPlan) }) };
  const groupWith = (kind: BlockKind) =>
    [plan, optimize].flatMap(({ skipped }) => groupStaying(skipped.filter(({ block }) => block === kind)))[0];
  const { placement, relieveAbove, maxMigrations } = settings;
  const { failures, ...withoutFailures } = placement;
  const noRoomGroup = groupWith('NoRoom');
  const lacksCpu = (plan.relief ?? plan).fullNodes.some(({ resource }) => resource === 'cpu');
  const preventsExchange = maxMigrations === 1 && lacksCpu;
  const hasReserve = placement.memoryReserveFraction > 0;
  const isHeadroomLarge = relieveAbove.memory < TARGET_MEMORY_LIMIT;
  const keepsFailoverCapacity =
    failures !== undefined && plan.result.kind === 'Exhausted' && plan.result.keepsFailoverCapacity;
  const allowExchange: CandidateRemedy = {
    change: (each) => ({ ...each, maxMigrations: 2 }),
    explain: () => ({ remedy: 'To allow an exchange of guests, raise maxMigrations above 1.' }),
  };
  const riskFailover: CandidateRemedy = {
    change: (each) => ({ ...each, placement: withoutFailures }),
    explain: () => ({ remedy: 'To balance at that risk, remove placement.failures.' }),
  };
  return [
    loosenFor(groupWith('LeftLately'), BLOCK_REMEDIES.LeftLately, withReturns),
    preventsExchange && allowExchange,
    ...BUDGET_SETTINGS.map((setting) =>
      loosenFor(groupWith(setting.reason), capacityRemedy(`raise ${setting.name}`), (each) =>
        liftBudgets(each, [setting]),
      ),
    ),
    hasReserve && loosenFor(noRoomGroup, capacityRemedy('lower placement.reserve'), withoutReserve),
    isHeadroomLarge && loosenFor(noRoomGroup, capacityRemedy('raise relieveAbove.memory'), withUsualHeadroom),
    keepsFailoverCapacity && riskFailover,
  ].flatMap((candidate) => candidate || []);
}

function capacityRemedy(action: string): string {
  return `To let nodes take more, ${action}.`;
}

function liftBudgets(settings: BalanceSettings, budgets = BUDGET_SETTINGS): BalanceSettings {
  return { ...settings, placement: withoutBudgets(settings.placement, budgets) };
}

function withReturns(settings: BalanceSettings): BalanceSettings {
  return { ...settings, waiver: { allowsReturns: true } };
}

function withoutReserve(settings: BalanceSettings): BalanceSettings {
  return { ...settings, placement: { ...settings.placement, memoryReserveFraction: 0 } };
}

/** No advice goes beyond the default headroom, because a fuller node may run out of memory. */
function withUsualHeadroom(settings: BalanceSettings): BalanceSettings {
  const memory = Math.max(settings.relieveAbove.memory, TARGET_MEMORY_LIMIT);
  return { ...settings, relieveAbove: { ...settings.relieveAbove, memory } };
}

/** A smaller gain than one point may be no more than an error in the estimate of a VM's size. */
const LEAST_ADVISED_GAIN = 0.01;

function lowerMinimumGain({ plan: { result } }: StuckPlan): CandidateRemedy | undefined {
  if (result.kind !== 'Exhausted' || !result.gainsTooLittle) return undefined;
  return {
    change: (each) => ({ ...each, minimumGain: LEAST_ADVISED_GAIN }),
    explain: () => ({ remedy: 'To migrate for that gain, lower minimumGain.' }),
  };
}

/** Returns the VMIDs of the guests that are not excluded. */
export function includedGuests({ cluster, settings }: StuckPlan): ReadonlySet<number> {
  const guests = cluster.guests.filter((guest) => exclusionOf(guest, settings, cluster) === undefined);
  return new Set(guests.map(({ vmid }) => vmid));
}

/**
 * Returns the sets of guests to free: first those that only a tie holds, because a setting ends a tie, then each node's
 * heaviest group with one reason, and then all guests.
 */
function guestsToFree(stuckPlan: StuckPlan): readonly FreedGuests[] {
  const vmids = includedGuests(stuckPlan);
  const groups = groupStaying(
    stuckPlan.plan.skipped.filter(({ vmid, block }) => vmids.has(vmid) && !IRRELEVANT_BLOCKS.includes(block)),
  );
  const topGroups = [...Map.groupBy(groups, ([{ node }]) => node).values()].map(
    (onNode) => maxBy(onNode, (group) => loadShareOf(group, stuckPlan.cluster)) ?? [],
  );
  return [
    ...tiedGuestSets(stuckPlan),
    ...(topGroups.length < groups.length ? [{ guests: topGroups.flat() }] : []),
    { guests: stuckPlan.cluster.guests.filter(({ vmid }) => vmids.has(vmid)) },
  ];
}

/** Lifts the policy's limits, and uses the unavailable targets, besides what the waiver says. */
export function withoutObstacles(settings: BalanceSettings, waiver: Waiver): BalanceSettings {
  return {
    ...liftBudgets(withoutReserve(withUsualHeadroom(settings))),
    waiver: { ...waiver, usesAllTargets: true },
  };
}

/** Frees guests of whatever keeps them, and lifts the policy's limits. The cause is what keeps the guest that then moves. */
function freeGuests(
  { guests, mustCure = false }: FreedGuests,
  stuckPlan: StuckPlan,
  permission: CandidateRemedy | undefined,
): CandidateRemedy {
  const { plan, cluster, settings } = stuckPlan;
  const vmids = new Set(guests.map(({ vmid }) => vmid));
  return {
    change: (each) => withoutObstacles(each, { vmids }),
    explain(migration) {
      const stayers = findStaying(migration, cluster, settings);
      const groups = groupStaying(stayers.filter(({ vmid }) => vmids.has(vmid)));
      const obstacle = groups.find(([{ vmid }]) => vmid === migration.vmid);
      if (obstacle === undefined) return undefined;
      const guestCount = plan.nodes.find(({ name }) => name === migration.source)?.guests ?? 0;
      const movableCount = guestCount - stayers.length;
      const blamedCount = obstacle.length;
      const lacksRoom = plan.skipped.some(
        ({ node, block }) => node === migration.source && block === 'NoRoom',
      );
      // One small guest that would still fit is not to blame if more guests may move and find no room.
      const isSideIssue = lacksRoom && movableCount > blamedCount;
      if (isAboutPermission(obstacle[0].block)) {
        // The permissions' own candidate knows only running guests, and so cannot explain a paused one.
        const impasse = permission?.explain(migration) ?? {
          ...explainObstacle(obstacle, stuckPlan),
          freed: obstacle,
        };
        return { ...impasse, isSideIssue };
      }
      // One setting frees all tied guests, whereas a change of a guest frees only that guest.
      const isTied = obstacle[0].block === 'TiedToNode';
      const impasse = withFurtherSettings(
        explainObstacle(obstacle, stuckPlan),
        isTied ? freedWithFirst(obstacle, stuckPlan) : [obstacle[0]],
        stuckPlan,
      );
      return { ...impasse, freed: obstacle, effort: isTied ? 'Setting' : 'Guests', isSideIssue, mustCure };
    },
  };
}
