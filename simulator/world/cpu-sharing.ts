import { sum } from '../../src/lib/collections.ts';

/**
 * Shares a node's CPUs as Linux does with Proxmox's default weights. The host, all VMs and all containers are three
 * cgroups of equal weight. So is each guest within its cgroup, whatever its vCPUs, so the busiest guests are cut first.
 */

type GuestType = 'qemu' | 'lxc';

/** The most cores that one guest of each type gets. A value is infinite if those guests get all that they want. */
export type CoreCeilings = Readonly<Record<GuestType, number>>;

export const NO_CEILINGS: CoreCeilings = { qemu: Number.POSITIVE_INFINITY, lxc: Number.POSITIVE_INFINITY };

export function shareCores(
  cpus: number,
  hostCores: number,
  guests: readonly { readonly type: GuestType; readonly wantedCores: number }[],
): CoreCeilings {
  const wantsOf = (type: GuestType) =>
    guests.filter((guest) => guest.type === type).map(({ wantedCores }) => wantedCores);
  const [vms, containers] = [wantsOf('qemu'), wantsOf('lxc')];
  const groupCores = ceilingAmong([hostCores, sum(vms), sum(containers)], cpus);
  return { qemu: ceilingAmong(vms, groupCores), lxc: ceilingAmong(containers, groupCores) };
}

/** Returns the most that one of several siblings gets. What a modest sibling leaves goes to the others. */
function ceilingAmong(wants: readonly number[], cores: number): number {
  let leftCores = cores;
  for (const [served, want] of wants.toSorted((left, right) => left - right).entries()) {
    const equalPart = leftCores / (wants.length - served);
    if (want > equalPart) return equalPart;
    leftCores -= want;
  }
  return Number.POSITIVE_INFINITY;
}

/** Returns the threads that a guest's backlog adds to its demand: while it gets too little, all its vCPUs are runnable. */
export function backlogThreads(vcpus: number, wantedCores: number, ceilingCores: number): number {
  return wantedCores > ceilingCores ? vcpus - wantedCores : 0;
}
