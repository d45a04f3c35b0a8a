import { reportsMemory } from './balloon.ts';
import { type Guest, guestMemoryBytes, hostMemoryBytes } from './guest.ts';
import type { Node } from './node.ts';

/** Returns the guest's memory that KSM may merge. It skips containers, hugepages and VMs with `allow-ksm: 0`. */
export function mergeableBytes(guest: Guest, elapsedMs: number): number {
  const { type, config } = guest;
  const isMergeable = type === 'qemu' && Number(config['allow-ksm']) !== 0 && config.hugepages === undefined;
  return isMergeable ? hostMemoryBytes(guest, elapsedMs) : 0;
}

/**
 * Returns the guest's memory as its node reports it (docs/development/proxmox-api.md §5).
 *
 * @param mergedFraction See `NodeLoad.mergedFraction`.
 */
export function reportedMemory(guest: Guest, node: Node, mergedFraction: number, elapsedMs: number) {
  const insideBytes = guestMemoryBytes(guest, elapsedMs);
  if (guest.type === 'lxc') return { memoryBytes: insideBytes, hostMemoryBytes: 0 };
  const residentBytes = hostMemoryBytes(guest, elapsedMs);
  const hostView = node.profile.features.has('pressure')
    ? Math.round(residentBytes - mergedFraction * mergeableBytes(guest, elapsedMs))
    : scaledToSize(guest, residentBytes);
  const hasOwnView = reportsMemory(guest) && guest.status !== 'prelaunch';
  return { memoryBytes: hasOwnView ? insideBytes : hostView, hostMemoryBytes: hostView };
}

/**
 * A release without `memhost` multiplies the VM's size by the resident share of QEMU's address space, which also
 * holds libraries, and a stack and heap for each thread.
 */
function scaledToSize({ memoryBytes, cpus, extraAddressSpaceBytes }: Guest, residentBytes: number): number {
  const virtualBytes = 1.01 * memoryBytes + (640 + 72 * cpus) * 1024 ** 2 + extraAddressSpaceBytes;
  return Math.floor((residentBytes / virtualBytes) * memoryBytes);
}
