import { unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';

/** The pages that a live migration may bring to its target, although the VM's figures leave them out. */
export interface HiddenMemory {
  readonly vmid: number;
  readonly source: string;
  /** What the VM's balloon has given back to the source. */
  readonly balloonedBytes: number;
  /** The most that the VM can have in the source's swap. */
  readonly swappedBytes: number;
  /** The source's swap in use, which is the most that all of its VMs together can have there. */
  readonly sourceSwapBytes: number;
}

/** Says where the memory is now, as in `the swap of pve1 and the balloon of VM 100`. */
export function describeHidingPlaces(all: readonly HiddenMemory[]): string {
  const sources = unique(all.filter(({ swappedBytes }) => swappedBytes > 0).map(({ source }) => source));
  const vmids = all.filter(({ balloonedBytes }) => balloonedBytes > 0).map(({ vmid }) => String(vmid));
  return present([
    sources.length > 0 && `the swap of ${abbreviateList(sources)}`,
    vmids.length > 0 &&
      `the ${vmids.length === 1 ? 'balloon of VM' : 'balloons of VMs'} ${abbreviateList(vmids)}`,
  ]).join(' and ');
}
