import { settingOf } from '../../balancing/constraints/budget.ts';
import { createLimitCheck } from '../../balancing/constraints/limit-check.ts';
import { expectedLoadOn } from '../../balancing/model/attempt-settings.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { withoutDefaultLimit } from '../moves/inherited-settings.ts';

/** Returns a function that says why a drain moves a guest of another node, as a phrase that follows "moves". */
export function explainOtherMoves({ plan: { migrations }, cluster, settings }: LivePlan) {
  const index = indexCluster(cluster, withoutDefaultLimit(settings));
  const limitBlock = createLimitCheck(index, new Map());
  const targets = targetsOf(migrations);
  return ({ vmid, node, homeNode }: Guest): string => {
    if (targets.get(vmid) === homeNode) return 'back to the node that it is tied to';
    if (expectedLoadOn(node, settings)?.memoryBytes) return 'to make room there for the guests that HA moves';
    const newGuests = cluster.guests.filter((guest) => targets.get(guest.vmid) === node);
    const host = index.node(node);
    if (host?.availability === 'Online' && limitBlock(newGuests, host, ['Overcommit']))
      return `to make room there within ${settingOf('Overcommit').name}`;
    const position = migrations.findIndex((migration) => targetsOf([migration]).has(vmid));
    const precedesArrival = migrations.slice(position + 1).some(({ target }) => target === node);
    const hasRule = index.hasRules(vmid) || index.placementRules.some(({ vmids }) => vmids.includes(vmid));
    if (hasRule && !precedesArrival) return 'because of a placement rule or an HA rule';
    return newGuests.length > 0 ? 'to make room there for another guest' : 'along with the other guests';
  };
}
