import { setFlagsFromString } from 'node:v8';

/** Trades memory against CPU time with V8's flags (docs/development/decisions/container-image.md). */

/** These flags save memory by collecting garbage earlier and using fewer compilers. */
const MEMORY_FLAGS = [
  '--heap-growing-percent=30',
  '--no-maglev',
  '--no-wasm-tier-up',
  '--no-wasm-dynamic-tiering',
];

/** The number of PveClusters from which the CPU time that the Maglev compiler saves is worth its memory. */
const MIN_CLUSTERS_FOR_MAGLEV = 16;

/** Sets the flags for a small operator. Returns a function that adjusts them to the number of PveClusters. */
export function tuneV8(setFlag: (flag: string) => void = setFlagsFromString): (clusters: number) => void {
  for (const flag of MEMORY_FLAGS) setFlag(flag);
  let usesMaglev = false;
  return (clusters) => {
    if (usesMaglev || clusters < MIN_CLUSTERS_FOR_MAGLEV) return;
    usesMaglev = true;
    setFlag('--maglev');
  };
}
