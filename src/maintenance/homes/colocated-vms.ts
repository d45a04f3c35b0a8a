import { describeWait } from '../../api/wait.ts';
import { controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { descending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { returnCommand } from './away-guests.ts';
import { type Homes, toHomes } from './guest-homes.ts';

/**
 * Finds and names the control-plane VMs that a maintenance has put beside another one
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
    const neighbours = vms.filter((vm) => vm.node === node);
    const atHome = vms.filter((vm) => vm.node === home && vm.home === home);
    // A return that would crowd the home more than the present host does harm.
    return neighbours.some((vm) => vm.home !== home) && atHome.length < neighbours.length;
  }
  const returningVmids: number[] = [];
  // A VM that returns may land beside a third one, which then has to go home too.
  for (let nextVm = vms.find(mustReturn); nextVm; nextVm = vms.find(mustReturn)) {
    nextVm.node = nextVm.home;
    returningVmids.push(nextVm.vmid);
  }
  return returningVmids.flatMap((vmid) => homes.get(vmid) ?? []);
}

/** Whether the host runs several VMs, and etcd has no majority without them. Half of an even number is enough for that. */
export function isSinglePointOfFailure(host: string, plane: readonly ControlPlaneVm[]): boolean {
  const count = plane.filter(({ node }) => node === host).length;
  return count > 1 && 2 * count >= plane.length;
}

/** Returns a clause with the host's share of the control plane. */
export function describeSharedHost(host: string, plane: readonly ControlPlaneVm[]): string {
  const vms = plane.filter(({ node }) => node === host);
  const share = `${vms.length} of ${plane.length} VMs: ${abbreviateList(vms.map(vmidAndName), 3)}`;
  const part = 2 * vms.length === plane.length ? 'half' : 'the majority';
  return isSinglePointOfFailure(host, plane)
    ? `${host} holds ${part} of a Kubernetes control plane (${share}), which fails if that host does`
    : `${host} holds several VMs of a Kubernetes control plane (${share})`;
}

/** Names the hosts that these control-plane VMs share with others, and the commands that spread them. Undefined for no VMs. */
export function describeColocatedVms(colocated: Homes, cluster: Cluster): string | undefined {
  if (colocated.size === 0) return undefined;
  const hosts = controlPlanesIn(cluster).flatMap((plane) =>
    [...Map.groupBy(plane, ({ node }) => node)]
      .filter(([, vms]) => vms.length > 1 && vms.some(({ vmid }) => colocated.has(vmid)))
      .map(([host]) => `${describeSharedHost(host, plane)}.`),
  );
  const moves = [...colocated.values()].map(({ vmid, home }) => {
    const guest = cluster.guests.find((each) => each.vmid === vmid);
    return guest ? `run \`${returnCommand(guest, home)}\`` : `move ${vmid} to ${home}`;
  });
  return describeWait({ cause: hosts.join(' '), advice: `To spread the VMs, ${moves.join(', and then ')}.` });
}
