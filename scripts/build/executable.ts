import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const MAIN = fileURLToPath(new URL('executable-main.cjs', import.meta.url));
/** The marker in Node's binary that indicates whether a program is embedded. */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

/**
 * Builds a single executable application: a copy of the running Node with the built program embedded.
 *
 * @param program The directory that `bundleProgram` wrote.
 */
export function buildExecutable(program: string, file: string): void {
  const scratch = mkdtempSync(join(tmpdir(), 'cslb-executable-'));
  try {
    const output = join(scratch, 'program.blob');
    const assets = Object.fromEntries(readdirSync(program).map((name) => [name, join(program, name)]));
    const config = join(scratch, 'config.json');
    writeFileSync(
      config,
      JSON.stringify({ main: MAIN, output, assets, disableExperimentalSEAWarning: true }),
    );
    execFileSync(process.execPath, ['--experimental-sea-config', config], { stdio: 'pipe' });
    mkdirSync(dirname(file), { recursive: true });
    copyFileSync(process.execPath, file);
    chmodSync(file, 0o755);
    const injector = fileURLToPath(import.meta.resolve('postject/dist/cli.js'));
    const inject = [injector, file, 'NODE_SEA_BLOB', output, '--sentinel-fuse', FUSE];
    execFileSync(process.execPath, inject, { stdio: 'pipe' });
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
