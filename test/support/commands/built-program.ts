import { createHash } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleProgram } from '../../../scripts/build/bundle.ts';
import { withLock } from '../../../scripts/setup/lock.mjs';
import { buildCommit } from '../../../src/commands/build-commit.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const CACHE = join(ROOT, '.cache', 'program');
/** Everything that the bundle is made of. */
const SOURCES = ['package-lock.json', 'crds/*', 'scripts/build/*', '{simulator,src}/**/*.{ts,tsx,css}'];

const DAY_MS = 86_400_000;

let built: Promise<string> | undefined;

/**
 * The path of `cslb.mjs`, built from the sources as they are now. It starts with a tenth of the CPU time that
 * `src/main.ts` takes. All test processes of a checkout share it.
 */
export function builtMain(): Promise<string> {
  built ??= build();
  return built;
}

async function build(): Promise<string> {
  const folder = join(CACHE, digestOfSources());
  const main = join(folder, 'cslb.mjs');
  if (existsSync(main)) return main;
  const buildMissing = async () => {
    if (existsSync(main)) return;
    removeOldBuilds();
    const scratch = mkdtempSync(join(CACHE, 'build-'));
    await bundleProgram(scratch);
    // kubectl executes a plugin directly.
    chmodSync(join(scratch, 'cslb.mjs'), 0o755);
    renameSync(scratch, folder);
  };
  await withLock(join(CACHE, 'build.lock'), buildMissing, () => {});
  return main;
}

/** Removes old builds that no test still uses. */
function removeOldBuilds(): void {
  for (const name of readdirSync(CACHE)) {
    const path = join(CACHE, name);
    if (Date.now() - statSync(path).mtimeMs > DAY_MS) rmSync(path, { recursive: true });
  }
}

function digestOfSources(): string {
  const digest = createHash('sha256').update(buildCommit());
  for (const file of globSync(SOURCES, { cwd: ROOT }).sort()) {
    digest
      .update(`${file}\0`)
      .update(readFileSync(join(ROOT, file)))
      .update('\0');
  }
  return digest.digest('hex').slice(0, 16);
}
