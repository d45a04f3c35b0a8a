import { fileURLToPath } from 'node:url';
import type { Metafile } from 'esbuild';

/** The code that the browser runs. */
export interface UiAssets {
  readonly script: string;
  readonly style: string;
}

/**
 * Bundles the web UI from source and returns the assets. A release contains neither the UI sources nor a
 * bundler, so the build replaces this module with one that returns prebuilt assets.
 */
export async function pageAssets(): Promise<UiAssets> {
  return (await bundlePage()).assets;
}

/** Bundles `src/ui`. */
export async function bundlePage(): Promise<{ readonly assets: UiAssets; readonly metafile: Metafile }> {
  const { build } = await import('esbuild');
  const { outputFiles, metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../../../', import.meta.url)),
    entryPoints: ['src/ui/main.tsx', 'src/ui/page.css'],
    outdir: 'page',
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    format: 'iife',
    target: 'es2023',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    tsconfigRaw: {},
    legalComments: 'none',
    logLevel: 'warning',
  });
  const textOf = (ending: string) => outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? '';
  return { assets: { script: textOf('.js'), style: textOf('.css') }, metafile };
}
