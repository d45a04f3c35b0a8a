import { companionsOf } from '../../balancing/constraints/guest-block.ts';
import { harmsWhileAway } from '../../balancing/constraints/node-ties.ts';
import { capacityBlock, persistentTargetBlock } from '../../balancing/constraints/target-block.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { describeTargetBlock } from '../../balancing/model/block.ts';
import { type Guest, requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { predictAfterRun } from '../../balancing/prediction/predicted-cluster.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { ascending, descending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { movesOf } from '../homes/note-homes.ts';
import type { PlannedGuests } from './plan-guests.ts';

/** The tied guests that a reboot could not bring home. `reason` is a sentence without its full stop. */
export interface OneWayGuests {
  readonly vmids: readonly number[];
  readonly reason: string;
}

/**
 * Finds the tied guests that could not return after a reboot, and so need the user's consent to leave. If the home lacks
 * memory, that applies to all its tied guests, because a guest that is shut down instead uses that memory after the boot.
 * It does not matter whether the node accepts guests now. This function does no I/O.
 */
export function findOneWayGuests(home: string, { drain, leaving }: PlannedGuests): OneWayGuests | undefined {
  const { settings } = drain;
  if (!settings.placement.roundTrips) return undefined;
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
  const reasons = new Map<Guest, string>();
  for (const tiedGuest of tiedGuests) {
    const { vmid } = tiedGuest;
    // As in the return itself, a disk of unknown size fits the home that has held it.
    const index = indexCluster(cluster, { ...settings, unknownCopies: 'Ignore' as const });
    const [guest, node] = [index.guest(vmid), index.node(home)];
    if (!guest || guest.node === home || node?.availability !== 'Online') continue;
    const companions = companionsOf(guest, index);
    const group = [guest, ...companions];
    const ownBlock = persistentTargetBlock(guest, node, index, companions);
    const block = ownBlock ?? capacityBlock(group, node, index);
    const why =
      block && `${vmidAndName(guest)} could not return after the reboot: ${describeTargetBlock(block, home)}`;
    if (why && !ownBlock) return oneWayGuests(tiedGuests, why);
    if (why) reasons.set(tiedGuest, why);
    cluster = predictAfterRun(cluster, new Map(group.map((each) => [each.vmid, home])));
  }
  const [firstReason] = reasons.values();
  return firstReason === undefined ? undefined : oneWayGuests([...reasons.keys()], firstReason);
}

function oneWayGuests(guests: readonly Guest[], why: string): OneWayGuests {
  const reason = `The ties of ${abbreviateList(guests.map(vmidAndName), 3)} need consent, because ${why}`;
  return { vmids: guests.map(({ vmid }) => vmid), reason };
}
