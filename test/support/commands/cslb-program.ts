import { fileURLToPath } from 'node:url';
import { builtMain } from './built-program.ts';

/** A `cslb` that can be started as a process. */
export interface CslbProgram {
  readonly binary: string;
  /** The arguments that precede those of `cslb`. */
  readonly args: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  /** The paths at which the program sees the requested files, in the same order. */
  readonly files: readonly string[];
}

/** @param files Host files that the program must be able to read. */
export type CslbProgramFor = (files: readonly string[]) => CslbProgram;

const MAIN = fileURLToPath(new URL('../../../src/main.ts', import.meta.url));

/**
 * Returns this checkout's program, run by the current Node.
 *
 * @param main An alternative entry point, such as the built one.
 */
export function checkoutProgram(
  files: readonly string[],
  nodeFlags: readonly string[] = [],
  main = MAIN,
): CslbProgram {
  return {
    binary: process.execPath,
    args: [...nodeFlags, main],
    // The caller's environment must not affect the program. The compile cache only shortens its start.
    environment: { PATH: process.env.PATH, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE },
    files,
  };
}

/** Returns this checkout's built program, which starts much sooner than its sources. */
export async function builtProgram(): Promise<CslbProgram> {
  return checkoutProgram([], [], await builtMain());
}
