import { capitalize } from '../../lib/text/sentence.ts';
import { matchesShortened } from '../../lib/text/shortened-text.ts';
import { accountMemory } from '../load/memory-account.ts';
import { describeGuestBlock, describeTargetBlock } from '../model/block.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { adviseOnOriginal, hasTaskLock, unlockCommand } from '../model/guest-activity.ts';
import type { BalanceSettings, Companion, PlannedMigration } from '../model/plan.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { controlPlaneBlock } from './control-planes.ts';
import { companionsOf, guestBlock, taskBlock, visibleTaskBlock } from './guest-block.ts';
import { needsMemoryRelief } from './headroom.ts';
import { createLimitCheck } from './limit-check.ts';
import { recentStartBlock } from './movable-guests.ts';
import { saturatedNodes } from './saturated-nodes.ts';
import { targetBlock } from './target-block.ts';
import { limitsThatHold, type MovePurpose, purposeOf, type TargetLimit } from './target-limits.ts';

/**
 * What keeps a planned migration from starting. `reason` is a phrase. Nothing shows that a `Lasting` obstacle will end,
 * and with `isFinal`, no wait of minutes can outlast it.
 */
export type StepObstacle = { readonly reason: string } & (
  | { readonly kind: 'Lasting'; readonly isFinal?: true; readonly isCooldown?: true }
  /** A visible task holds a guest, or is about to, so the obstacle ends by itself. */
  | { readonly kind: 'Task' }
  /** A lock without a visible task, or an unreadable node, holds a guest on the node `heldOn`. That may never end. */
  | { readonly kind: 'Unexplained'; readonly heldOn: string; readonly advice: string | undefined }
  /** The CPUs of the target are too busy, which may be a burst. */
  | { readonly kind: 'Busy' }
);

export function lasting(reason: string): StepObstacle {
  return { kind: 'Lasting', reason };
}

/** Returns the obstacle for a guest or a target that is gone, and for a target that accepts no guests. */
function finalObstacle(reason: string): StepObstacle {
  return { kind: 'Lasting', reason, isFinal: true };
}

export function isFinal(obstacle: StepObstacle): boolean {
  return obstacle.kind === 'Lasting' && obstacle.isFinal === true;
}

export function unreadNodeAdvice(node: string): string {
  return `If that lasts, check ${node}, or add it to exclusions.nodes for a new plan.`;
}

/** Returns the obstacle for guests of which one has a lock or a task. */
function lockOrTaskObstacle(guests: readonly Guest[], reason: string): StepObstacle {
  const guest = guests.find((each) => each.lock !== undefined && !visibleTaskBlock(each));
  if (guest === undefined) return { kind: 'Task', reason };
  const unlock = `if a crashed task has left the lock, run \`${unlockCommand(guest)}\` on ${guest.node}`;
  const advice = hasTaskLock(guest) ? `${capitalize(adviseOnOriginal(guest) ?? unlock)}.` : undefined;
  return { kind: 'Unexplained', reason, heldOn: guest.node, advice };
}

/**
 * Returns why a planned migration must not start now, or undefined if it may. This checks only safety, not
 * whether the migration still improves the balance.
 */
export function whyNoLongerPossible(
  migration: PlannedMigration,
  cluster: Cluster,
  settings: BalanceSettings,
): string | undefined {
  return findObstacle(migration, indexCluster(accountMemory(cluster, settings), settings))?.reason;
}

/** Like `whyNoLongerPossible`, but also says whether the obstacle will pass. The index must have its memory accounted. */
export function findObstacle(migration: PlannedMigration, index: ClusterIndex): StepObstacle | undefined {
  const guest = index.guest(migration.vmid);
  if (!guest) {
    const isListed = index.cluster.unreadable.some(({ vmid }) => vmid === migration.vmid);
    return isListed ? lasting('the guest cannot be read') : finalObstacle('the guest is gone');
  }
  if (!isSameGuest(guest, migration))
    return finalObstacle(`VMID ${guest.vmid} is now another guest (${guest.type} '${guest.name}')`);
  if (guest.node !== migration.source) return finalObstacle(`the guest is now on ${guest.node}`);
  const companions = companionsOf(guest, index);
  const group = [guest, ...companions];
  const ownBlock = guestBlock(guest, index);
  if (ownBlock && !group.some(taskBlock)) return lasting(describeGuestBlock(ownBlock));
  if (ownBlock) return lockOrTaskObstacle(group, describeGuestBlock(ownBlock));
  const target = index.node(migration.target);
  if (!target) return finalObstacle(`${migration.target} is no longer in the cluster`);
  if (!isSameGroup(companions, migration)) return lasting('Proxmox HA would now move other guests along');
  const block = targetBlock(guest, target, index, companions) ?? controlPlaneBlock(group, target.name, index);
  if (block) {
    const reason = describeTargetBlock(block, target.name);
    const isTargetUnavailable = Boolean(target.noGuestsReason);
    return isTargetUnavailable ? finalObstacle(reason) : lasting(reason);
  }
  if (target.availability !== 'Online') return undefined;
  // Only a saturation by a guest counts. One by the host itself may be the load of a guest that has just left.
  const saturations = [...saturatedNodes(index)].filter(
    ([name, saturation]) => name === target.name && saturation.guest,
  );
  const checkLimits = createLimitCheck(index, new Map(saturations));
  const limitBlock = checkLimits(group, target, limitsAtStart(migration, index));
  if (limitBlock === undefined) return undefined;
  const reason = describeTargetBlock(limitBlock, target.name);
  return limitBlock.kind === 'NoGain' ? { kind: 'Busy', reason } : lasting(reason);
}

/** Returns the obstacle for a guest that has been started lately. Only a relief that is kept for a window waits for its cooldown. */
export function findRecentStart({ vmid }: PlannedMigration, index: ClusterIndex): StepObstacle | undefined {
  const guest = index.guest(vmid);
  const block = guest && recentStartBlock(guest, [guest, ...companionsOf(guest, index)], index);
  return block && { kind: 'Lasting', reason: describeGuestBlock(block), isFinal: true, isCooldown: true };
}

/** Returns the limits that are checked before a migration. */
export function limitsAtStart(migration: PlannedMigration, index: ClusterIndex): readonly TargetLimit[] {
  return limitsThatHold('EachStep', presentPurpose(migration, index));
}

/** Returns the most urgent purpose that a migration may have now. A relief of CPU counts as `Balance`. */
export function presentPurpose(migration: PlannedMigration, index: ClusterIndex): MovePurpose {
  const { settings } = index;
  const isFull = needsMemoryRelief(migration.source, index);
  const isRuled = ({ vmid }: Companion) =>
    index.guest(vmid)?.homeNode !== undefined || index.requiredRulesOf(vmid).length > 0;
  const mayRepair =
    isDrained(migration.source, settings.placement) || [migration, ...migration.companions].some(isRuled);
  const strategyRepairs = settings.strategy === 'Optimize' && !settings.planBasis?.isSharedRelief;
  return purposeOf(isFull ? ['memory'] : [], strategyRepairs && mayRepair);
}

function isSameGroup(companions: readonly Guest[], migration: PlannedMigration): boolean {
  const { companions: plannedGuests } = migration;
  const isPlanned = (guest: Guest) =>
    plannedGuests.some((each) => each.vmid === guest.vmid && isSameGuest(guest, each));
  return companions.length === plannedGuests.length && companions.every(isPlanned);
}

/** Whether the guest has the planned type and name. A plan stored for approval may have a truncated name. */
function isSameGuest({ type, name, isNameUnknown }: Guest, plannedGuest: Companion): boolean {
  // Proxmox forgets the name of a guest whose node is offline. That guest's block names the node instead.
  return plannedGuest.type === type && (isNameUnknown === true || matchesShortened(plannedGuest.name, name));
}
