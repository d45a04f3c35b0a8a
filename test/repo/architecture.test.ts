import { globSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';

const ENGINE = ['api', 'lib', 'balancing', 'proxmox', 'plan-worker'];

/** The other parts that each part of src, and the simulator, may import. */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  lib: [],
  api: ['lib'],
  balancing: ['lib'],
  proxmox: ['lib', 'balancing'],
  kubernetes: ['lib'],
  'plan-worker': ['lib', 'balancing'],
  migrations: ENGINE,
  policy: [...ENGINE, 'migrations'],
  maintenance: [...ENGINE, 'migrations', 'policy'],
  resources: ['api', 'lib', 'balancing', 'proxmox', 'kubernetes', 'policy'],
  operator: [...ENGINE, 'migrations', 'policy', 'maintenance', 'kubernetes', 'resources'],
  presentation: ['api', 'lib', 'balancing', 'kubernetes', 'migrations', 'policy', 'maintenance', 'resources'],
  ui: ['lib', 'presentation'],
  simulator: ['lib'],
};
/** These wire everything together. */
const UNRESTRICTED = ['commands', 'main.ts'];
const PARTS = [...Object.keys(MAY_IMPORT), ...UNRESTRICTED];
const MAX_LINES = 400;

/** Packages that must stay in use, by the directory that loads them. Type-only imports do not count. */
const KEPT_PACKAGES = {
  src: ['@kubernetes/client-node', 'ajv', 'got', 'pino', 'yaml'],
  test: ['chai', 'nock'],
  scripts: ['mocha'],
};

/** The files of the watch that only read and change its record. Outcomes are recorded with them. */
const WATCH_RECORD = [
  'node-trust',
  'retreats',
  'watched-migrations',
  'watch-record',
  'own-doing',
  'harm-messages',
]
  .map((name) => `watch/${name}.ts`)
  .join(' ');

/**
 * The layers of each layered directory, from top to bottom. A layer imports only those after it. `.` stands
 * for the directory's own files. A file that is named is a layer by itself.
 */
const LAYERS: Readonly<Record<string, string>> = {
  balancing:
    'prediction/present-predictions.ts . review stages prediction/predicted-scores.ts drain new-guest capacity optimize cslb diagnostics prediction constraints rules load model outage',
  'balancing/capacity': '. recovery model',
  'balancing/optimize': '. explain cpu search order state problem',
  operator: 'metrics controllers maintenance-lifecycle kubernetes-nodes coordination',
  'operator/controllers': '. balance-policy node-maintenance pve-cluster kubernetes-nodes guest-watch shared',
  kubernetes: 'runtime leader events client kubeconfig',
  'operator/kubernetes-nodes': 'drain discovery access model',
  maintenance: '. preview reboot gates return drain select status homes moves checks hold state',
  migrations: `follow-migrations.ts run plan watch outcome . ${WATCH_RECORD} record watch/watch-state.ts`,
  policy: 'evaluation impasse status .',
  proxmox: '. snapshots nodes access loads inventory guests tasks pvesh client responses',
  ui: '. charts sections components data',
  '../simulator': '. http endpoints access judge nodes ha guests world scenario',
  '../simulator/endpoints': '. cluster storage nodes guests ha access common',
  '../simulator/world': '. tasks engine',
};

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const SRC = join(ROOT, 'src');

interface Import {
  readonly from: string;
  readonly specifier: string;
}

/**
 * Static, side-effect, dynamic and type imports and re-exports, of our own files only; package.json holds
 * only data.
 */
function importsOf(file: string): Import[] {
  const patterns = [
    /^\s*(?:import|export)\b[^'"`;]*?\bfrom\s*['"]([^'"]+)['"]/gm,
    /^\s*import\s*['"]([^'"]+)['"]/gm,
    /\bimport\s*\(\s*['"]([^'"]+)['"]/gm,
  ];
  const text = readFileSync(join(SRC, file), 'utf8');
  return patterns
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map((match) => ({ from: file, specifier: match[1] ?? '' }))
    .filter(({ specifier }) => specifier.startsWith('.') && !specifier.endsWith('/package.json'));
}

/** The part that a path, relative to src, belongs to; for a path outside src, the folder beside it. */
function partOf(path: string): string {
  const [first = '', second = ''] = path.split(sep);
  return first === '..' ? second : first;
}

function targetOf({ from, specifier }: Import): string {
  return relative(SRC, join(SRC, dirname(from), specifier));
}

function isAllowed(found: Import): boolean {
  const [from, to] = [partOf(found.from), partOf(targetOf(found))];
  if (from === to) return true;
  if (!PARTS.includes(to)) return false;
  return UNRESTRICTED.includes(from) || (MAY_IMPORT[from] ?? []).includes(to);
}

/** Returns the layer of `directory` that contains a path, or undefined if the path is outside. */
function layerOf(path: string, directory: string, layers: readonly string[]): string | undefined {
  const [first = '', ...rest] = relative(join(SRC, directory), join(SRC, path)).split(sep);
  if (first === '..') return undefined;
  const file = [first, ...rest].join('/');
  if (layers.includes(file)) return file;
  return rest.length > 0 ? first : '.';
}

/** The files of each cycle of imports. Imports of types count as well. */
function cyclesOf(imports: readonly Import[]): readonly string[] {
  const targets = new Map<string, string[]>();
  for (const found of imports) {
    targets.set(found.from, [...(targets.get(found.from) ?? []), targetOf(found)]);
  }
  const reachedFrom = (start: string) => {
    const reached = new Set<string>();
    const follow = (file: string) => {
      if (reached.has(file)) return;
      reached.add(file);
      targets.get(file)?.forEach(follow);
    };
    targets.get(start)?.forEach(follow);
    return reached;
  };
  const reached = new Map([...targets.keys()].map((file) => [file, reachedFrom(file)]));
  const cycles = [...reached].map(([file, others]) =>
    [...others].filter((other) => reached.get(other)?.has(file)).toSorted(),
  );
  return [...new Set(cycles.filter(({ length }) => length > 0).map((files) => files.join(', ')))];
}

describe('the architecture', () => {
  const files = globSync(['**/*.{ts,tsx}', '../simulator/**/*.ts'], { cwd: SRC });
  const imports = files.flatMap(importsOf);

  it('is checked against the actual files and imports', () => {
    expect(files).to.include('main.ts');
    expect(new Set(files.map(partOf)))
      .to.include('lib')
      .and.to.include('balancing');
    expect(imports.map(({ from }) => from)).to.include('main.ts');
    for (const found of imports) expect(files, `${found.from} imports`).to.include(targetOf(found));
  });

  it('knows every part of src', () => {
    expect(PARTS).to.include.members(files.map(partOf));
  });

  it('has no import cycles, nor do the simulator, the benchmarks and the scripts', () => {
    const beside = globSync('../{bench,scripts}/**/*.{ts,mjs}', { cwd: SRC });
    expect(cyclesOf([...imports, ...beside.flatMap(importsOf)])).to.deep.equal([]);
    const cycle = [
      ['a.ts', './b.ts'],
      ['b.ts', './c.ts'],
      ['c.ts', './b.ts'],
      ['c.ts', './d.ts'],
    ] as const;
    expect(cyclesOf(cycle.map(([from, specifier]) => ({ from, specifier })))).to.deep.equal(['b.ts, c.ts']);
  });

  it('has imports in one direction only', () => {
    const wrong = imports.filter((found) => !isAllowed(found));
    expect(wrong.map(({ from, specifier }) => `${from} imports ${specifier}`)).to.deep.equal([]);
  });

  for (const [directory, order] of Object.entries(LAYERS)) {
    it(`lets each layer of ${directory} import only those below it`, () => {
      const layers = order.split(' ');
      const depthOf = (path: string) => layers.indexOf(layerOf(path, directory, layers) ?? '');
      expect(new Set(files.flatMap((file) => layerOf(file, directory, layers) ?? []))).to.deep.equal(
        new Set(layers),
      );
      const upward = imports.filter((found) => {
        const depth = depthOf(targetOf(found));
        return depth >= 0 && depth < depthOf(found.from);
      });
      expect(upward.map(({ from, specifier }) => `${from} imports ${specifier}`)).to.deep.equal([]);
    });
  }

  it('lets no command but `cslb operator` import the operator, and no controller another', () => {
    const importers = (from: string, to: string) =>
      imports
        .filter((found) => found.from.startsWith(from) && targetOf(found).startsWith(to))
        .map((found) => found.from);
    for (const file of importers('commands/', 'operator/')) expect(file).to.match(/^commands\/operator/);
    const controllers = globSync('operator/controllers/*/controller.ts', { cwd: SRC }).map(dirname);
    expect(controllers).to.include('operator/controllers/balance-policy');
    for (const controller of controllers) {
      const outside = importers('', `${controller}/`).filter((file) => dirname(file) !== controller);
      expect(outside, controller).to.deep.equal(['operator/controllers/operator.ts']);
    }
  });

  it('gives no two exported types the same name', () => {
    const names = globSync('**/*.{ts,tsx}', { cwd: SRC }).flatMap((file) => {
      const text = readFileSync(join(SRC, file), 'utf8');
      return Array.from(text.matchAll(/^export (?:type|interface|class) (\w+)/gm), ([, name]) => name);
    });
    expect(names).to.include('Plan');
    expect(names.filter((name, position) => names.indexOf(name) !== position)).to.deep.equal([]);
  });

  it('writes plain properties instead of spreading an object literal', () => {
    const sources = globSync('**/*.{ts,tsx}', { cwd: SRC });
    const spreading = sources.filter((file) => readFileSync(join(SRC, file), 'utf8').includes('...{'));
    expect(spreading).to.deep.equal([]);
  });

  it('uses the metrics library in one part only', () => {
    const users = files.filter((file) => /from\s*'prom-client'/.test(readFileSync(join(SRC, file), 'utf8')));
    expect(new Set(users.map(dirname))).to.deep.equal(new Set(['operator/metrics']));
  });

  it('loads the packages that it keeps', () => {
    for (const [folder, names] of Object.entries(KEPT_PACKAGES)) {
      const loaded = globSync(`${folder}/**/*.{ts,mjs}`, { cwd: ROOT }).flatMap((file) => {
        const text = readFileSync(join(ROOT, file), 'utf8');
        return Array.from(text.matchAll(/^import (?!type\b)[^;]*?\bfrom '([^'.]+)'/gm), ([, name]) => name);
      });
      expect(loaded, folder).to.include.members(names);
    }
  });

  it('has no file over 400 lines but those that are generated, nor have tests, scripts and benchmarks', () => {
    const all = ['src', 'simulator', 'test', 'scripts', 'bench'].flatMap((folder) =>
      globSync(`${folder}/**/*.{ts,tsx,mjs}`, { cwd: ROOT }),
    );
    const written = all.filter((file) => !file.startsWith(join('src', 'api', 'generated')));
    const lines = (file: string) => readFileSync(join(ROOT, file), 'utf8').split('\n').length - 1;
    expect(written.filter((file) => lines(file) > MAX_LINES)).to.deep.equal([]);
  });
});
