import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { ControlPlaneVm } from '../state/colocated-vms.ts';

/** Describes a host that runs several VMs of one control plane. */

export function hasMajority(host: string, plane: readonly ControlPlaneVm[]): boolean {
  return plane.length > 1 && 2 * plane.filter(({ node }) => node === host).length > plane.length;
}

/** Returns a clause with the host's share of the control plane. */
export function describeSharedHost(host: string, plane: readonly ControlPlaneVm[]): string {
  const vms = plane.filter(({ node }) => node === host);
  const share = `${vms.length} of ${plane.length} VMs: ${abbreviateList(vms.map(vmidAndName), 3)}`;
  return hasMajority(host, plane)
    ? `${host} holds the majority of a Kubernetes control plane (${share}), which fails if that host does`
    : `${host} holds several VMs of a Kubernetes control plane (${share})`;
}
