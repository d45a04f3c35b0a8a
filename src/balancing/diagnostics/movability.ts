import { companionsOf } from '../constraints/guest-block.ts';
import { permissionsToMove } from '../constraints/mobility.ts';
import { type Cluster, examined, type Guest } from '../model/cluster.ts';
import { PERMISSIONS } from '../model/permissions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';

/** How many running guests can move at all, whatever their load, their cooldowns and the free capacity. */
export interface Movability {
  readonly guests: number;
  /** The guests that were examined, and that some node could take. */
  readonly movable: number;
  /**
   * The other guests, the largest group first. `reasons` are the permissions that together would free a group, or one
   * `StayGroup`. Permissions followed by `Unexamined` are needed, but may not be enough.
   */
  readonly others: readonly { readonly reasons: readonly string[]; readonly count: number }[];
}

export interface MovabilityOptions {
  /** Whether Proxmox reported where VMs may go. A configuration alone shows only what holds a VM. */
  readonly hasVmPreconditions?: boolean;
}

/** Counts the guests that can move, and finds out for the rest which settings would free them. */
export function assessMovability(
  cluster: Cluster,
  settings: BalanceSettings,
  options?: MovabilityOptions,
): Movability {
  const all = [
    ...classifyGuests(indexCluster(cluster, settings), options).map(({ reasons }) => reasons),
    ...cluster.unreadable.map(() => ['Unexamined']),
  ];
  const held = all.filter((reasons) => reasons.length > 0);
  return {
    guests: all.length,
    movable: all.length - held.length,
    others: [...Map.groupBy(held, String)]
      .sort(([left, some], [right, others]) => others.length - some.length || (left < right ? -1 : 1))
      .map(([, group]) => ({ reasons: group[0] ?? [], count: group.length })),
  };
}

/** Returns each running guest with the `reasons` of its group in `Movability.others`. A movable guest has none. */
export function classifyGuests(
  index: ClusterIndex,
  { hasVmPreconditions = true }: MovabilityOptions = {},
): readonly { readonly guest: Guest; readonly reasons: readonly string[] }[] {
  const isKnown = (guest: Guest) =>
    examined(guest) !== undefined && (hasVmPreconditions || guest.type === 'lxc');
  return index.cluster.guests
    .filter(({ status, template }) => status === 'running' && !template)
    .map((guest) => ({ guest, reasons: reasonsOf(guest, index, isKnown) }));
}

/** Returns what `Movability.others` says of a guest, or nothing if the guest can move. */
function reasonsOf(guest: Guest, index: ClusterIndex, isKnown: (guest: Guest) => boolean): readonly string[] {
  const { needed = [], mobility } = permissionsToMove(guest, index, { kind: 'InGeneral' });
  const { group } = mobility;
  if (group !== undefined && group !== 'Unexamined') return [group];
  const permissions = needed.map((each) => PERMISSIONS[each].storedAs);
  const isCertain = group === undefined && [guest, ...companionsOf(guest, index)].every(isKnown);
  return isCertain ? permissions : [...permissions, 'Unexamined'];
}
