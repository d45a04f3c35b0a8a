import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { ControlPlaneVm } from './colocated-vms.ts';

/** Describes a host that runs several VMs of one control plane. */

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
