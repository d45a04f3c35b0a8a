import { readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Metafile, type Plugin } from 'esbuild';
import { parse } from 'yaml';
import { buildCommit } from '../../src/commands/build-commit.ts';
import { bundlePage, type UiAssets } from '../../src/commands/ui/assets.ts';
import { writePackageLists } from './bundled-packages.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const KUBERNETES_CLIENT = '@kubernetes/client-node';

/** Some packages are CommonJS and call `require`, which a module does not have. */
const REQUIRE = `import{createRequire}from'node:module';const require=createRequire(import.meta.url);`;

/**
 * Bundles `src/main.ts` with its packages into a folder: `cslb.mjs`, the chunks that each subcommand loads,
 * and the licenses and the SBOM of the packages. The program reads no other file of the project.
 */
export async function bundleProgram(folder: string): Promise<Metafile> {
  const page = await bundlePage();
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: { cslb: 'scripts/build/start.mjs' },
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    // Minifying saves memory, because Node retains the source. Names are kept for readable stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    // An uncaught error prints its line of the source, so lines stay short enough for a terminal.
    lineLimit: 400,
    // The licenses are written to a separate file.
    legalComments: 'none',
    banner: { js: REQUIRE },
    // A dependency of got creates two list formatters on load, for messages that are never shown. They take 5
    // MB.
    define: { 'Intl.ListFormat': 'LateListFormat' },
    inject: ['scripts/build/polyfills.ts', 'scripts/build/late-list-format.ts'],
    plugins: [
      includeCommit,
      includeCrds,
      includePage(page.assets),
      dropUnusedKubernetesParts,
      getBuiltinModules,
      dropUnusedFeatures,
    ],
    metafile: true,
    logLevel: 'warning',
  });
  writePackageLists(ROOT, [metafile, page.metafile], folder);
  return metafile;
}

/** The image's build sees no repository, so the Dockerfile passes the commit in `BUILD_COMMIT`. */
const includeCommit: Plugin = {
  name: 'include-commit',
  setup({ onLoad }) {
    onLoad({ filter: /[/\\]build-commit\.ts$/ }, () => ({
      contents: `export const buildCommit = () => ${JSON.stringify(process.env.BUILD_COMMIT || buildCommit())};`,
    }));
  },
};

/** Embeds the CRDs without their descriptions, and as JSON texts, so that a command parses only those that it needs. */
const includeCrds: Plugin = {
  name: 'include-crds',
  setup({ onLoad }) {
    onLoad({ filter: /[/\\]packaged-crd\.ts$/ }, () => {
      const folder = join(ROOT, 'crds');
      const crds = readdirSync(folder).map((file) => [
        file,
        JSON.stringify(parse(readFileSync(join(folder, file), 'utf8')), (key, value) =>
          key === 'description' && typeof value === 'string' ? undefined : value,
        ),
      ]);
      return {
        contents: `const CRDS = ${JSON.stringify(Object.fromEntries(crds))};
          export const packagedCrd = (file) => JSON.parse(CRDS[file]);`,
      };
    });
  },
};

/** Embeds the web UI's assets. Only the commands that serve the web UI load this chunk. */
const includePage = (assets: UiAssets): Plugin => ({
  name: 'include-page',
  setup({ onLoad }) {
    onLoad({ filter: /[/\\]commands[/\\]ui[/\\]assets\.ts$/ }, () => ({
      contents: `export const pageAssets = async () => (${JSON.stringify(assets)});`,
    }));
  },
});

/**
 * Packages that `@kubernetes/client-node` uses for logins and connections, which the program handles itself.
 */
const UNUSED_PACKAGES = /^(hpagent|openid-client|rfc4648|socks|socks-proxy-agent)$/;

/**
 * Replacements for two files of `@kubernetes/client-node` that export everything. They would make esbuild parse 25 MB of
 * generated APIs and models. The build fails if the program imports a name that is missing here.
 */
const KUBERNETES_INDEXES = {
  'index.js': `export * from './config.js'; export * from './gen/index.js';`,
  'gen/index.js': `export * from './http/http.js'; export * from './configuration.js'; export * from './servers.js';`,
};

/** Bundles only the used parts of `@kubernetes/client-node`. The package's only side effect is a polyfill for Node 18. */
const dropUnusedKubernetesParts: Plugin = {
  name: 'drop-unused-kubernetes-parts',
  setup({ onResolve, onLoad }) {
    const main = fileURLToPath(import.meta.resolve(KUBERNETES_CLIENT));
    const folder = dirname(main);
    onResolve({ filter: /^@kubernetes\/client-node$/ }, () => ({ path: main, sideEffects: false }));
    onResolve({ filter: UNUSED_PACKAGES }, ({ path }) => ({ path, namespace: 'unused' }));
    onLoad({ filter: /./, namespace: 'unused' }, () => ({ contents: 'module.exports = {};' }));
    // The program parses a kubeconfig itself, and hands it to the package as JSON, so it needs no second YAML parser.
    onResolve({ filter: /^js-yaml$/ }, ({ path, resolveDir }) =>
      resolveDir === folder ? { path, namespace: 'json-only' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'json-only' }, () => ({ contents: 'export const load = JSON.parse;' }));
    onLoad({ filter: /[/\\]client-node[/\\].*index\.js$/ }, ({ path }) => {
      const contents = Object.entries(KUBERNETES_INDEXES).find(([file]) => join(folder, file) === path)?.[1];
      return contents === undefined ? undefined : { contents };
    });
    // The package imports by full file name, so esbuild need not be asked to resolve its imports.
    onResolve({ filter: /^\.\.?\/.*\.js$/ }, ({ path, resolveDir }) =>
      resolveDir.startsWith(folder) ? { path: join(resolveDir, path), sideEffects: false } : undefined,
    );
  },
};

/**
 * Loads Node's built-in modules without `import`, which evaluates every export. The WebSocket export of
 * `node:http` would load a second HTTP client.
 */
const getBuiltinModules: Plugin = {
  name: 'get-builtin-modules',
  setup({ onResolve, onLoad }) {
    // The filter spares the thousands of relative imports a call of this plugin.
    onResolve({ filter: /^[^.]/ }, ({ path, kind }) =>
      kind === 'import-statement' && isBuiltin(path) ? { path, namespace: 'builtin' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

/** undici's entry point loads all its features. One of them looks for SQLite, about which Node 22 warns. */
const UNUSED_UNDICI_PARTS =
  /^\.\/lib\/(mock\/|interceptor\/|cache\/|web\/(cache|cookies|eventsource|websocket|fetch$|fetch\/(request|response)$))/;
/** The program never enables got's cache, prom-client's exemplars, or undici's experimental HTTP parser. */
const UNUSED_FEATURES = /^(cacheable-request|@opentelemetry\/api|\.\.\/milo\/.*)$/;

/** Drops unused code that packages load unconditionally, to save memory. */
const dropUnusedFeatures: Plugin = {
  name: 'drop-unused-features',
  setup({ onResolve, onLoad }) {
    const undici = fileURLToPath(import.meta.resolve('undici'));
    const stub = { path: 'stub', namespace: 'stub' };
    onResolve({ filter: UNUSED_UNDICI_PARTS }, ({ importer }) => (importer === undici ? stub : undefined));
    onResolve({ filter: UNUSED_FEATURES }, () => stub);
    // undici instantiates the first class when it is loaded, and got compares errors with the second.
    onLoad({ filter: /./, namespace: 'stub' }, () => ({
      contents: 'module.exports = { CacheStorage: class {}, CacheError: class {} };',
    }));
  },
};
