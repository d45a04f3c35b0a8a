import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

/** Hooks for a first rendering, in which each state has its initial value and no effect has run. */
const HOOKS = `
  export const useState = (initial) => [typeof initial === 'function' ? initial() : initial, () => {}];
  export const useEffect = () => {};`;
const moduleUrl = (code: string) => `data:text/javascript,${encodeURIComponent(code)}`;

type Component = (props: object) => unknown;

/**
 * Compiles a component of the web UI, and returns a function that gives the text of its first rendering without a browser.
 *
 * @param file A path below `src/ui`.
 */
export async function componentText(file: string, name: string): Promise<(props: object) => string> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL(`../../../src/ui/${file}`, import.meta.url))],
    bundle: true,
    format: 'esm',
    write: false,
    plugins: [
      {
        name: 'hooks',
        setup: (bundler) =>
          bundler.onResolve({ filter: /^preact\/hooks$/ }, () => ({
            path: moduleUrl(HOOKS),
            external: true,
          })),
      },
    ],
  });
  const components = await import(moduleUrl(outputFiles[0]?.text ?? ''));
  return (props) => textOf({ type: components[name], props });
}

function textOf(node: unknown): string {
  if (typeof node === 'string' || typeof node === 'number') return String(node);
  if (Array.isArray(node)) return node.map(textOf).join('');
  if (typeof node !== 'object' || node === null) return '';
  const { type, props } = node as {
    readonly type: string | Component;
    readonly props: { readonly children?: unknown };
  };
  return textOf(typeof type === 'string' ? props.children : type(props));
}
