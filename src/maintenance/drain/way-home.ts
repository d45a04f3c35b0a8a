import { companionsOf } from '../../balancing/constraints/guest-block.ts';
import { harmsWhileAway } from '../../balancing/constraints/node-ties.ts';
import { capacityBlock, persistentTargetBlock } from '../../balancing/constraints/target-block.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { describeTargetBlock } from '../../balancing/model/block.ts';
import { requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { predictAfterRun } from '../../balancing/prediction/predicted-cluster.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { ascending, descending } from '../../lib/collections.ts';
import { movesOf } from './displaced-guests.ts';
import type { PlannedGuests } from './plan-guests.ts';

/**
 * Says why a reboot could not bring home a guest whose tie it breaks only for that reason, if there is such a guest.
 * Whether the node accepts guests now does not matter. This function does no I/O.
 */
export function whyNoWayHome(home: string, { drain, leaving }: PlannedGuests): string | undefined {
  const { settings } = drain;
  if (!settings.placement.returnsTiedGuests) return undefined;
  const tiedGuests = movesOf(drain)
    .filter(({ ties }) => ties.some(({ kind }) => harmsWhileAway(kind)))
    .map(({ guest }) => guest)
    .filter(({ node, homeNode }) => node === home && homeNode === undefined)
    .sort(ascending(({ vmid }) => vmid))
    // A guest that needs more free memory than it then uses fits best into the empty node.
    .sort(descending((guest) => requiredMemoryBytes(guest) - memoryDemandBytes(guest)));
  const targets = targetsOf(drain.plan.migrations);
  const [anyTarget] = tiedGuests.flatMap(({ vmid }) => targets.get(vmid) ?? []);
  if (anyTarget === undefined) return undefined;
  // The guests that cannot leave yet will have left by the reboot, and only their home is judged here.
  const departures = new Map([...leaving.map(({ vmid }) => [vmid, anyTarget] as const), ...targets]);
  let cluster = predictAfterRun(accountMemory(drain.cluster, settings), departures);
  for (const { vmid } of tiedGuests) {
    const index = indexCluster(cluster, settings);
    const [guest, node] = [index.guest(vmid), index.node(home)];
    if (!guest || guest.node === home || node?.availability !== 'Online') continue;
    const companions = companionsOf(guest, index);
    const group = [guest, ...companions];
    const block = persistentTargetBlock(guest, node, index, companions) ?? capacityBlock(group, node, index);
    if (block)
      return `${vmidAndName(guest)} could not return after the reboot: ${describeTargetBlock(block, home)}`;
    cluster = predictAfterRun(cluster, new Map(group.map((each) => [each.vmid, home])));
  }
  return undefined;
}
