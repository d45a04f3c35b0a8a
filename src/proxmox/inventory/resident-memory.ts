import { sumBy } from '../../lib/collections.ts';

const GIB = 2 ** 30;
/**
 * How much larger than its VM the address space of a QEMU process is. The minimum is that of an idle QEMU. Each
 * thread, such as a vCPU or one of Ceph's, adds a stack and a heap.
 */
const MIN_EXTRA_BYTES = 0.65 * GIB;
const MAX_EXTRA_BYTES = 6 * GIB;
/** What QEMU holds beyond the memory of a full VM: a fixed amount, and a share for page tables. */
const OVERHEAD_BYTES = GIB / 8;
const OVERHEAD_FRACTION = 0.01;
/** The least that Proxmox VE's own services use. */
const HOST_BYTES = GIB;

/** What a node reports of a VM's memory. */
export interface ListedMemory {
  /** Resident size ÷ virtual size × `maxBytes` of its QEMU process. */
  readonly listedBytes: number;
  readonly maxBytes: number;
}

/**
 * Returns a function that estimates the memory that a VM holds on a Proxmox VE 8 node. No API shows a process's
 * virtual size, so each VM lies between two bounds. The estimates are as high as the node's own usage allows,
 * so their sum is at least what the VMs hold (docs/development/decisions/memory-on-8.md).
 *
 * @param vms All running VMs of the node.
 * @param nodeBytes What the node uses, plus what KSM saves, because a merged page counts for each VM that has
 *   it. If it is unknown, the upper bounds apply.
 */
export function residentEstimator(
  vms: readonly ListedMemory[],
  nodeBytes: number | undefined,
): (vm: ListedMemory) => number {
  const sumWith = (extraBytes: number) => sumBy(vms, (vm) => residentBytes(vm, extraBytes));
  const [least, most] = [sumWith(MIN_EXTRA_BYTES), sumWith(MAX_EXTRA_BYTES)];
  const available = nodeBytes === undefined ? most : nodeBytes - HOST_BYTES;
  const share = most > least ? Math.min(1, Math.max(0, (available - least) / (most - least))) : 0;
  return (vm) =>
    Math.round((1 - share) * residentBytes(vm, MIN_EXTRA_BYTES) + share * residentBytes(vm, MAX_EXTRA_BYTES));
}

function residentBytes({ listedBytes, maxBytes }: ListedMemory, extraBytes: number): number {
  if (maxBytes === 0) return listedBytes;
  const fullBytes = maxBytes * (1 + OVERHEAD_FRACTION) + OVERHEAD_BYTES;
  return Math.max(listedBytes, Math.min(fullBytes, (listedBytes * (maxBytes + extraBytes)) / maxBytes));
}
