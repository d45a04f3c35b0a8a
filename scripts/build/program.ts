import { chmodSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { bundleProgram } from './bundle.ts';

/** Builds the program into `dist`, and returns that directory. */
export async function buildProgram(): Promise<string> {
  const folder = fileURLToPath(new URL('../../dist/', import.meta.url));
  rmSync(folder, { recursive: true, force: true });
  await bundleProgram(folder);
  chmodSync(`${folder}/cslb.mjs`, 0o755);
  return folder;
}
