import { GIB } from '../../lib/bytes.ts';
import { descending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { placementTargetBlock } from '../constraints/placement-block.ts';
import { freedMemoryBytes, memoryDemandBytes } from '../load/load.ts';
import { withoutFreed } from '../load/memory-account.ts';
import { requiredMemoryBytes } from '../model/cluster.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { dependsOnOtherGuests } from '../rules/rule-types.ts';
import { type FailoverModel, runningOn } from './model/failover-model.ts';
import { isActiveService } from './model/ha-scheduler.ts';
import type { LossPlacement, UnplacedGuest } from './model/verdict.ts';
import { placeAfterLoss } from './recovery/place-after-loss.ts';
import { openNodes, staticObstacle } from './recovery/quick-placement.ts';
import { asRestarted, localDependency } from './recovery/restart.ts';

/**
 * Returns the cheapest known fix for guests that could not restart anywhere after a node failure. Changing a
 * setting is preferred to adding memory.
 */
export function findRemedy(model: FailoverModel, placement: LossPlacement, shouldStop: TimeCheck): string {
  if (needsStaticScheduler(model, placement))
    return 'set the HA scheduler to static in the datacenter options';
  const { loss, unplaced, restarts, migrations } = placement;
  const { index } = model;
  const nodes = openNodes(model, loss.nodes);
  const free = new Map(model.freeMemory);
  const freeOn = (node: string) => free.get(node) ?? 0;
  const take = (node: string, bytes: number) => free.set(node, freeOn(node) - bytes);
  for (const { guest, node } of restarts) take(node, memoryDemandBytes(guest));
  for (const { guest, source, target } of migrations) {
    take(source, -freedMemoryBytes(guest));
    take(target, memoryDemandBytes(guest));
  }
  const bestNodeFor = ({ guest }: UnplacedGuest) => {
    const restarted = asRestarted(guest, index);
    return nodes
      .toSorted(descending(({ name }) => freeOn(name)))
      .find(
        (node) =>
          !staticObstacle(restarted, node, index) &&
          !placementTargetBlock(restarted, node.name, index) &&
          !index.apartFrom(guest.vmid).some((other) => index.isOnOrMigratingTo(other, node.name)),
      )?.name;
  };

  const fixes = new Set<string>();
  const short = new Set<string>();
  const needingRoom = new Set<number>();
  for (const each of unplaced) {
    const { guest, haNode, obstacle } = each;
    const best = localDependency(guest, index) ? undefined : bestNodeFor(each);
    const node = haNode ?? best;
    if (haNode !== undefined && best !== undefined && freeOn(best) >= requiredMemoryBytes(guest)) {
      take(best, requiredMemoryBytes(guest));
      fixes.add(
        `give ${guest.vmid} a node affinity for ${guest.node} and ${best}${obstacle ? `, or ${obstacle.remedy}` : ''}`,
      );
    } else if (obstacle || node === undefined) {
      fixes.add(obstacle?.remedy ?? 'add a node that the policy allows');
    } else {
      take(node, requiredMemoryBytes(guest));
      needingRoom.add(guest.vmid);
      if (freeOn(node) < 0) short.add(node);
    }
  }
  const missing = new Map([...short].map((node) => [node, Math.ceil(-freeOn(node) / GIB) * GIB]));
  const memory =
    missing.size > 0 ? [adviseOnMemory(model, placement, { missing, needingRoom }, shouldStop)] : [];
  const all = [...memory, ...fixes];
  return all.length === 0 ? 'relax the required rules of these guests' : abbreviateList(all, 2, '; ');
}

/** Whether the guests only lack a place because HA's basic scheduler sends them to the wrong nodes. */
function needsStaticScheduler(model: FailoverModel, { loss, unplaced }: LossPlacement): boolean {
  const isMisdirected = unplaced.every(({ haNode, obstacle }) => haNode !== undefined && !obstacle);
  if (!isMisdirected || (model.cluster.ha.scheduler ?? 'basic') !== 'basic') return false;
  return placeAfterLoss(model, loss, () => true, 'static').answer === 'Yes';
}

interface Shortage {
  /** The bytes that each node lacks, as they are printed. */
  readonly missing: ReadonlyMap<string, number>;
  /** The VMIDs of the guests that this memory is for. */
  readonly needingRoom: ReadonlySet<number>;
}

/**
 * Names the amounts only if the guests have a place with them. They come from a place for each guest, which ignores two
 * things: the rules between restarted guests, and that HA may choose other nodes once their memory has changed. In
 * those cases, the check runs again.
 */
function adviseOnMemory(
  model: FailoverModel,
  { loss, unplaced }: LossPlacement,
  { missing, needingRoom }: Shortage,
  shouldStop: TimeCheck,
): string {
  const hasRules = [...needingRoom].some((vmid) =>
    model.index.requiredRulesOf(vmid).some(dependsOnOtherGuests),
  );
  const haWeighsMemory =
    (model.cluster.ha.scheduler ?? 'basic') !== 'basic' && runningOn(model, loss.nodes).some(isActiveService);
  const hasOtherFix = ({ guest: { vmid } }: UnplacedGuest) =>
    !needingRoom.has(vmid) && unplaced.some(({ guest }) => guest.vmid === vmid);
  const sufficesIf = (gain: MemoryGain) =>
    placeAfterLoss(withMoreMemory(model, missing, gain), loss, shouldStop).unplaced.every(hasOtherFix);
  const suffices = haWeighsMemory
    ? sufficesIf('Freed') && sufficesIf('Added')
    : !hasRules || sufficesIf('Freed');
  if (suffices) return describeShortage([...missing]);
  return `free or add memory on the other nodes${hasRules ? ', or relax the required rules of these guests' : ''}`;
}

/** The two ways to follow the advice. They differ only for HA's scheduler, which compares fractions of a node's size. */
type MemoryGain = 'Freed' | 'Added';

function withMoreMemory(
  model: FailoverModel,
  gained: ReadonlyMap<string, number>,
  gain: MemoryGain,
): FailoverModel {
  const nodes = model.cluster.nodes.map((node) =>
    node.availability === 'Online' ? withoutFreed(node, gained.get(node.name)) : node,
  );
  const freeMemory = new Map(
    [...model.freeMemory].map(([node, bytes]) => [node, bytes + (gained.get(node) ?? 0)]),
  );
  const haNodes: FailoverModel['haNodes'] = (scheduler, counting) =>
    model.haNodes(scheduler, counting).map((node) => {
      const bytes = gained.get(node.name) ?? 0;
      return gain === 'Freed'
        ? { ...node, usedBytes: Math.max(0, node.usedBytes - bytes) }
        : { ...node, memoryBytes: node.memoryBytes + bytes };
    });
  return { ...model, cluster: { ...model.cluster, nodes }, freeMemory, haNodes };
}

/** Advises how much memory to free or add, given the bytes that each node lacks. */
export function describeShortage(missing: readonly (readonly [node: string, bytes: number])[]): string {
  const amounts = missing.map(([node, bytes]) => `${Math.ceil(bytes / GIB)}Gi on ${node}`);
  return `free or add ${abbreviateList(amounts, 3, ' and ')}`;
}
