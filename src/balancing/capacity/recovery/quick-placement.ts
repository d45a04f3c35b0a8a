import { sumBy } from '../../../lib/collections.ts';
import { placementTargetBlock, ruleForbidding } from '../../constraints/placement-block.ts';
import { ownTargetBlock } from '../../constraints/target-block.ts';
import { memoryDemandBytes } from '../../load/load.ts';
import { describeTargetBlock } from '../../model/block.ts';
import { type Guest, type OnlineNode, requiredMemoryBytes } from '../../model/cluster.ts';
import { unitGuests } from '../../optimize/problem/unit.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { dependsOnOtherGuests } from '../../rules/rule-types.ts';
import type { FailoverModel } from '../model/failover-model.ts';
import type { GuestRestart, RestartObstacle } from '../model/verdict.ts';
import { joinUnits, type PlacementResult } from './search-placement.ts';
import { startObstacle } from './start-obstacle.ts';

/** The remaining nodes on which the policy lets an admin start guests. */
export function openNodes({ open }: FailoverModel, lost: readonly string[]): readonly OnlineNode[] {
  return open.filter(({ name }) => !lost.includes(name));
}

/** Returns what prevents a guest from restarting on a node, regardless of where other guests run. */
export function staticObstacle(
  guest: Guest,
  node: OnlineNode,
  index: ClusterIndex,
): RestartObstacle | undefined {
  const pin = ruleForbidding(guest.vmid, node.name, index);
  if (pin === undefined) return startObstacle(guest, node, index);
  const why = describeTargetBlock({ kind: 'PinnedElsewhere', rule: pin.name }, node.name);
  return { why, remedy: `add a node to the rule '${pin.name}'` };
}

/**
 * Places guests greedily: the largest first, each on the node with the most free memory. The result is
 * conclusive if all guests fit, or if they need more memory than all remaining nodes have free.
 *
 * @param guests The guests as `asRestarted` returns them.
 * @param freeMemory The free bytes of each node after HA has restarted the HA-managed guests.
 */
export function placeQuickly(
  guests: readonly Guest[],
  model: FailoverModel,
  lost: readonly string[],
  freeMemory: ReadonlyMap<string, number>,
): PlacementResult {
  const { index } = model;
  const targets = openNodes(model, lost)
    .map((node) => ({ node, freeBytes: Math.max(0, freeMemory.get(node.name) ?? 0) }))
    .sort((one, other) => other.freeBytes - one.freeBytes);
  const hasRules = guests.some(({ vmid }) => index.requiredRulesOf(vmid).length > 0);
  const isInfeasible =
    !hasRules && sumBy(guests, memoryDemandBytes) > sumBy(targets, ({ freeBytes }) => freeBytes);
  const units = (hasRules ? joinUnits(guests, index).map(unitGuests) : guests.map((guest) => [guest]))
    .map((together) => ({ together, bytes: sumBy(together, requiredMemoryBytes) }))
    .sort((one, other) => other.bytes - one.bytes);
  const restarts: GuestRestart[] = [];
  const unplaced: Guest[] = [];
  for (const { together, bytes } of units) {
    const isAllowed = (node: OnlineNode) =>
      together.every(
        (guest) =>
          !ownTargetBlock(guest, node, index) && !placementTargetBlock(guest, node.name, index, together),
      );
    const target = targets.find(({ node, freeBytes }) => freeBytes >= bytes && isAllowed(node));
    if (target === undefined || (hasRules && dependsOnOthers(together, lost, index))) {
      unplaced.push(...together);
      continue;
    }
    for (const guest of together) restarts.push({ guest, node: target.node.name, by: 'Admin' });
    target.freeBytes -= bytes;
    targets.splice(targets.indexOf(target), 1);
    targets.splice(targets.findLastIndex(({ freeBytes }) => freeBytes >= target.freeBytes) + 1, 0, target);
  }
  const isProven = unplaced.length === 0 || isInfeasible;
  return { restarts, migrations: [], unplaced, keptApart: [], isProven };
}

/** Whether these guests share a required rule with other guests that also have to be restarted. */
function dependsOnOthers(guests: readonly Guest[], lost: readonly string[], index: ClusterIndex): boolean {
  const own = new Set(guests.map(({ vmid }) => vmid));
  const rules = new Set([...own].flatMap((vmid) => index.requiredRulesOf(vmid)));
  return [...rules].some(
    (rule) =>
      dependsOnOtherGuests(rule) &&
      lost.some((node) => index.membersOn(rule, node).some((vmid) => !own.has(vmid))),
  );
}
