import { memoryDemandBytes, retainedMemoryBytes } from '../load/load.ts';
import type { Guest } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import { dependsOnOtherGuests } from '../rules/rule-types.ts';
import { chooseNodes, type NodeChoice } from './choose-node.ts';
import type { ExpectedGuest } from './new-guest.ts';

/**
 * The largest product (new guests × existing guests) for which a full plan is computed for each new guest.
 */
const MAX_EXACT_WORK = 50_000;

/**
 * Chooses nodes like `chooseNodes`, but takes a shortcut for many guests in a large cluster. The shortcut
 * respects the same rules and limits, but does not check whether the Optimize strategy would later migrate a
 * new guest away.
 */
export function placeMany(
  expected: ExpectedGuest,
  count: number,
  settings: BalanceSettings,
  shouldStop?: TimeCheck,
): readonly NodeChoice[] {
  return count === 1 || count * expected.cluster.guests.length <= MAX_EXACT_WORK
    ? chooseNodes(expected, count, settings, shouldStop)
    : chooseNodes(condense(expected, settings), count, settings, () => true);
}

/**
 * Shrinks the cluster model by merging guests that have the same node, type and status. Only guests that
 * share no rule with the new guest are merged, because only their total load matters.
 */
function condense({ cluster, guest }: ExpectedGuest, settings: BalanceSettings): ExpectedGuest {
  const index = indexCluster({ ...cluster, guests: [...cluster.guests, guest] }, settings);
  const shared = [
    ...index.ha.rules.filter(({ kind }) => kind === 'ResourceAffinity'),
    ...index.placementRules.filter(dependsOnOtherGuests),
  ].filter(({ vmids }) => vmids.includes(guest.vmid));
  const related = new Set([
    guest.vmid,
    ...index.partnersOf(guest.vmid),
    ...shared.flatMap(({ vmids }) => vmids),
  ]);
  const groups = Map.groupBy(
    cluster.guests.filter(({ template }) => !template),
    ({ vmid, node, type, status }) => (related.has(vmid) ? vmid : `${node} ${type} ${status}`),
  );
  const ha = {
    ...cluster.ha,
    services: cluster.ha.services.filter(({ vmid }) => related.has(vmid)),
    rules: cluster.ha.rules
      .map((rule) => ({ ...rule, vmids: rule.vmids.filter((vmid) => related.has(vmid)) }))
      .filter(({ vmids }) => vmids.length > 0),
  };
  return {
    guest,
    cluster: { ...cluster, ha, guests: [...groups.values()].map((group) => group.reduce(merge)) },
  };
}

function merge(one: Guest, other: Guest): Guest {
  const cpuCount = one.cpuCount + other.cpuCount;
  const memoryBytes = memoryDemandBytes(one) + memoryDemandBytes(other);
  return {
    ...one,
    ha: undefined,
    examination: undefined,
    cpuCount,
    cpuUsedShare: (one.cpuCount * one.cpuUsedShare + other.cpuCount * other.cpuUsedShare) / (cpuCount || 1),
    memoryBytes,
    memoryHostBytes: memoryBytes,
    memoryRetainedBytes: retainedMemoryBytes(one) + retainedMemoryBytes(other),
    memoryMaxBytes: one.memoryMaxBytes + other.memoryMaxBytes,
  };
}
