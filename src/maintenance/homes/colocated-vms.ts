import { controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { descending } from '../../lib/collections.ts';
import { type Homes, toHomes } from './guest-homes.ts';

/**
 * Finds the control-plane VMs that a maintenance has put beside another one
 * (docs/development/decisions/kubernetes-nodes.md#a-reboot-restores-the-spread). This module does no I/O.
 */

export interface ControlPlaneVm {
  readonly vmid: number;
  readonly name: string;
  readonly node: string;
}

/** Returns the VMs of each control plane, sorted by VMID. A VM that could not be read still has its place. */
export function controlPlanesIn({ guests, unreadable }: Cluster): readonly (readonly ControlPlaneVm[])[] {
  const members = [...guests, ...unreadable].filter((guest) => controlPlaneOf(guest) !== undefined);
  return [...Map.groupBy(members.sort(byVmid), controlPlaneOf).values()].map((plane) =>
    plane.map(({ vmid, name = 'guest', node }) => ({ vmid, name, node })),
  );
}

/**
 * Returns the VMs that have to go home, so that each control plane is as spread as it was. VMs that come
 * from the same host may stay together.
 *
 * @param preferredHome If either of two VMs could return, the one with this home does.
 */
export function colocatedVms(homes: Homes, cluster: Cluster, preferredHome?: string): Homes {
  return toHomes(controlPlanesIn(cluster).flatMap((plane) => returnsWithin(plane, homes, preferredHome)));
}

function returnsWithin(plane: readonly ControlPlaneVm[], homes: Homes, preferredHome: string | undefined) {
  const vms = plane
    .map(({ vmid, node }) => ({ vmid, node, home: homes.get(vmid)?.home ?? node }))
    .sort(descending(({ home }) => Number(home === preferredHome)));
  function mustReturn({ node, home }: (typeof vms)[number]): boolean {
    if (node === home) return false;
    const here = vms.filter((vm) => vm.node === node);
    const atHome = vms.filter((vm) => vm.node === home && vm.home === home);
    // A return that would crowd the home more than the present host does harm.
    return here.some((vm) => vm.home !== home) && atHome.length < here.length;
  }
  const returningVmids: number[] = [];
  // A VM that returns may land beside a third one, which then has to go home too.
  for (let next = vms.find(mustReturn); next; next = vms.find(mustReturn)) {
    next.node = next.home;
    returningVmids.push(next.vmid);
  }
  return returningVmids.flatMap((vmid) => homes.get(vmid) ?? []);
}
