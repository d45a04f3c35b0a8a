import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import { tiesAgainst } from '../../balancing/constraints/node-ties.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { unique } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { colocatedVms, controlPlanesIn } from './colocated-vms.ts';
import { type GuestHome, type Homes, isTied, toHomes } from './guest-homes.ts';

/**
 * Notes the homes of guests before they migrate, so that no crash loses one. A drain and its preview both call these
 * functions. This module does no I/O.
 */

/** Returns the guests that a plan moves, each with the ties that its migration breaks. */
export function movesOf({ plan, cluster, settings }: LivePlan, ignoredTies = settings.ignoredTies) {
  const targets = targetsOf(plan.migrations);
  return cluster.guests.flatMap((guest) => {
    const target = targets.get(guest.vmid);
    return target === undefined
      ? []
      : [{ guest, ties: tiesAgainst(guest, target, { cluster, settings: { ignoredTies } }) }];
  });
}

/** Notes the node as the home of the guests that have to leave it, because a user or HA may move them too. */
export function withLeavers(
  homes: Homes,
  node: string,
  leaving: readonly { readonly vmid: number }[],
): Homes {
  const newGuests = leaving.filter(({ vmid }) => !homes.has(vmid));
  return toHomes([...homes.values(), ...newGuests.map(({ vmid }) => ({ vmid, home: node, ties: [] }))]);
}

/**
 * Adds the guests that a drain's plan moves, also those that leave other nodes to make room. A guest that has moved
 * before keeps its first home, unless this migration is the first to break a tie.
 */
export function withPlannedMoves(
  homes: Homes,
  { spec, node }: { readonly spec: NodeMaintenanceSpec; readonly node: string },
  drain: LivePlan,
  ignoredTies = drain.settings.ignoredTies,
): Homes {
  const leavesGuestsAway = rebootsNodes(spec.action) && !returnsAllGuests(spec);
  const newHomes = movesOf(drain, ignoredTies).map(({ guest, ties }): GuestHome => {
    const { vmid, homeNode = guest.node } = guest;
    const entry = homes.get(vmid);
    if (entry && isTied(entry) && entry.home !== guest.node) return entry;
    if (ties.length === 0) return { vmid, home: guest.node, ...entry, ties: [] };
    return { vmid, home: homeNode, ties: unique(ties.map(({ kind }) => kind)), isPromised: leavesGuestsAway };
  });
  const allHomes = toHomes([...homes.values(), ...newHomes]);
  if (!leavesGuestsAway) return allHomes;
  // A control-plane VM that an earlier turn has left apart belongs where it is, because its first home may be taken.
  const joinedVms = colocatedVms(homes, drain.cluster);
  const spreadVms = controlPlanesIn(drain.cluster)
    .flat()
    .filter((vm) => vm.node === node && !joinedVms.has(vm.vmid))
    .flatMap(({ vmid }) => allHomes.get(vmid) ?? [])
    .filter((vm) => !isTied(vm));
  return toHomes([...allHomes.values(), ...spreadVms.map((vm) => ({ ...vm, home: node }))]);
}

/** Promises a return, at the end of the node's turn, to the control-plane VMs that are beside another one. */
export function withColocatedVms(homes: Homes, node: string, cluster: Cluster): Homes {
  const vms = [...colocatedVms(homes, cluster, node).values()];
  return toHomes([...homes.values(), ...vms.map((vm) => ({ ...vm, isPromised: true }))]);
}
