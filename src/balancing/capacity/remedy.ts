import { descending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { placementTargetBlock } from '../constraints/placement-block.ts';
import { freedMemoryBytes, memoryDemandBytes } from '../load/load.ts';
import { requiredMemoryBytes } from '../model/cluster.ts';
import type { FailoverModel } from './model/failover-model.ts';
import type { LossPlacement, UnplacedGuest } from './model/verdict.ts';
import { placeAfterLoss } from './recovery/place-after-loss.ts';
import { openNodes, staticObstacle } from './recovery/quick-placement.ts';
import { asRestarted, localDependency } from './recovery/restart.ts';

/**
 * Returns the cheapest known fix for guests that could not restart anywhere after a node failure. Changing a
 * setting is preferred to adding memory.
 */
export function findRemedy(model: FailoverModel, placement: LossPlacement): string {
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

  const isMisdirected = unplaced.every(({ haNode, obstacle }) => haNode !== undefined && !obstacle);
  if (isMisdirected && (model.cluster.ha.scheduler ?? 'basic') === 'basic') {
    const { answer } = placeAfterLoss(model, loss, () => true, 'static');
    if (answer === 'Yes') return 'set the HA scheduler to static in the datacenter options';
  }
  const fixes = new Set<string>();
  const short = new Set<string>();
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
      if (freeOn(node) < 0) short.add(node);
    }
  }
  const all = [
    ...(short.size > 0 ? [describeShortage([...short].map((node) => [node, -freeOn(node)]))] : []),
    ...fixes,
  ];
  return all.length === 0 ? 'relax the required rules of these guests' : abbreviateList(all, 2, '; ');
}

/** Advises how much memory to free or add, given the bytes that each node lacks. */
export function describeShortage(missing: readonly (readonly [node: string, bytes: number])[]): string {
  const amounts = missing.map(([node, bytes]) => `${Math.ceil(bytes / 2 ** 30)}Gi on ${node}`);
  return `free or add ${abbreviateList(amounts, 3)}`;
}
