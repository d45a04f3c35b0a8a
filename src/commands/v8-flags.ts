import { setFlagsFromString } from 'node:v8';

/** Trades memory against CPU time with V8's flags (docs/development/decisions/container-image.md). */

/** With this flag, garbage is collected earlier. */
const SLOW_HEAP_GROWTH = '--heap-growing-percent=30';
/**
 * A command has no launcher that limits the young generation, as the image does, so a flag keeps it at its first size.
 * The Maglev compiler stays on, because a large preview would be too slow without it.
 */
const COMMAND_FLAGS = [SLOW_HEAP_GROWTH, '--semi-space-growth-factor=1'];
/** The operator also saves memory by using fewer compilers. */
const OPERATOR_FLAGS = [SLOW_HEAP_GROWTH, '--no-maglev', '--no-wasm-tier-up', '--no-wasm-dynamic-tiering'];

/** The number of PveClusters from which the CPU time that the Maglev compiler saves is worth its memory. */
const MIN_CLUSTERS_FOR_MAGLEV = 16;

/** Sets the flags for a command, which may run on a Proxmox node that has little memory to spare. */
export function tuneV8ForCommand(): void {
  for (const flag of COMMAND_FLAGS) setFlagsFromString(flag);
}

/** Sets the flags for a small operator. Returns a function that adjusts them to the number of PveClusters. */
export function tuneV8ForOperator(
  setFlag: (flag: string) => void = setFlagsFromString,
): (clusters: number) => void {
  for (const flag of OPERATOR_FLAGS) setFlag(flag);
  let usesMaglev = false;
  return (clusters) => {
    if (usesMaglev || clusters < MIN_CLUSTERS_FOR_MAGLEV) return;
    usesMaglev = true;
    setFlag('--maglev');
  };
}
