import { lackingPermissions, lastingBlock } from '../../balancing/constraints/guest-block.ts';
import { toolTiesOf } from '../../balancing/constraints/node-ties.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { ALL_PERMISSIONS, withPermissions } from '../../balancing/model/permissions.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { StuckPlan } from './candidate.ts';
import type { StayingGroup } from './obstacles.ts';

/** Guests that a trial plan frees together. */
export interface FreedGuests {
  readonly guests: readonly Pick<Guest, 'vmid'>[];
  /** Whether the remedy counts only if it balances the cluster. Otherwise the user would have to change more later. */
  readonly mustCure?: boolean;
}

/**
 * Returns growing sets of the guests that only ties and permissions hold, the cheapest first: those that need no
 * permission, then those whose tool, if any, can follow them, and then all.
 */
export function tiedGuestSets({ cluster, settings }: StuckPlan): readonly FreedGuests[] {
  const index = indexCluster(cluster, settings);
  const laxIndex = { ...index, settings: withPermissions(settings, ALL_PERMISSIONS) };
  const tiedGuests = cluster.guests.filter((guest) => lastingBlock(guest, laxIndex)?.kind === 'TiedToNode');
  const candidates = tiedGuests.filter((guest) => !toolTiesOf([guest], settings).includes('NodeBoundTool'));
  const readyGuests = candidates.filter((guest) => lackingPermissions(guest, index).length === 0);
  return [
    { guests: readyGuests.length < candidates.length ? readyGuests : [], mustCure: true },
    { guests: candidates },
    { guests: candidates.length < tiedGuests.length ? tiedGuests : [] },
  ].filter(({ guests }) => guests.length > 0);
}

/** Returns the tied guests that the advice for the group's first guest frees. Another tool's tie still holds the rest. */
export function freedWithFirst(group: StayingGroup, { cluster, settings }: StuckPlan): StayingGroup {
  const guestsByVmid = Map.groupBy(cluster.guests, ({ vmid }) => vmid);
  const tiesOfVmid = (vmid: number) => toolTiesOf(guestsByVmid.get(vmid) ?? [], settings);
  const [firstGuest, ...others] = group;
  const advisedTies = tiesOfVmid(firstGuest.vmid);
  return [
    firstGuest,
    ...others.filter(({ vmid }) => tiesOfVmid(vmid).every((kind) => advisedTies.includes(kind))),
  ];
}
