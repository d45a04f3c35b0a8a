import { createRandom } from '../../../src/lib/random.ts';
import { createDice } from '../soak/dice.ts';

/** The ways in which a real cluster is harder to balance than a plain simulated cluster. */
export interface Harshness {
  readonly pageCacheShare: number;
  readonly threadsPerCore: number;
  readonly loadPerBusyCpu: number;
  /** What further threads add to each QEMU's address space. It matters only on Proxmox VE 8. */
  readonly extraAddressSpaceGib: number;
  /** The fraction of a node's memory that one VM has, or undefined if there is no such VM. */
  readonly largeVmShare: number | undefined;
  /** The memory use of the first node at the start, or undefined if it is as full as the others may be. */
  readonly overfullShare: number | undefined;
}

/** The simulator's defaults. */
export const MILD: Harshness = {
  pageCacheShare: 0.1,
  threadsPerCore: 2,
  loadPerBusyCpu: 1,
  extraAddressSpaceGib: 0,
  largeVmShare: undefined,
  overfullShare: undefined,
};

/** Keeps these lots independent of those that the same seed draws for the cluster. */
const SEED_OFFSET = 1_000_003;

export function drawHarshness(seed: number): Harshness {
  const { pick, between } = createDice(createRandom(seed + SEED_OFFSET));
  return {
    pageCacheShare: pick([MILD.pageCacheShare, 0.98]),
    threadsPerCore: pick([1, 2]),
    loadPerBusyCpu: pick([1, 2]),
    extraAddressSpaceGib: pick([0, 2]),
    largeVmShare: pick([true, false]) ? between(0.55, 0.75) : undefined,
    overfullShare: pick([true, false]) ? between(0.93, 0.955) : undefined,
  };
}
