import { readFile } from 'node:fs/promises';
import { transform } from 'esbuild';

/**
 * The module hook that strips types with esbuild, so that Node 20 can run the build scripts.
 *
 * @type {import('node:module').LoadHook}
 */
export async function load(url, context, nextLoad) {
  if (!url.endsWith('.ts')) return nextLoad(url, context);
  const { code } = await transform(await readFile(new URL(url)), { loader: 'ts', sourcefile: url });
  return { format: 'module', source: code, shortCircuit: true };
}
