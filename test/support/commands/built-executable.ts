import { cpSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildExecutable } from '../../../scripts/build/executable.ts';
import { withLock } from '../../../scripts/setup/lock.mjs';
import { builtMain } from './built-program.ts';

/** Returns the path of the built program as a single executable file. All test processes of a checkout share it. */
export async function builtExecutable(): Promise<string> {
  const program = dirname(await builtMain());
  const folder = `${program}-executable`;
  const buildMissing = async () => {
    if (existsSync(folder)) return;
    const scratch = mkdtempSync(`${folder}-`);
    const copy = join(scratch, 'program');
    cpSync(program, copy, { recursive: true });
    buildExecutable(copy, join(scratch, 'cslb'));
    // The executable must not depend on the build directory.
    rmSync(copy, { recursive: true });
    renameSync(scratch, folder);
  };
  await withLock(`${folder}.lock`, buildMissing, () => {});
  return join(folder, 'cslb');
}
