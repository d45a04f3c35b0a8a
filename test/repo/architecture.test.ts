import { globSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';

/**
 * What each part of src, and the simulator beside it, may import of the others (docs/development/architecture.md). biome.json says the same to the editor;
 * this table is the truth, and the last test holds biome.json to it.
 */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  lib: [],
  api: ['lib'],
  balancing: ['lib'],
  proxmox: ['lib', 'balancing'],
  kubernetes: ['lib'],
  planning: ['lib', 'balancing'],
  migrations: ['api', 'lib', 'balancing', 'proxmox', 'planning'],
  controllers: ['api', 'lib', 'balancing', 'proxmox', 'kubernetes', 'planning', 'migrations'],
  metrics: ['api', 'lib', 'balancing', 'proxmox', 'kubernetes', 'planning', 'migrations', 'controllers'],
  presentation: ['api', 'lib', 'balancing', 'kubernetes', 'migrations', 'controllers'],
  page: ['lib', 'presentation'],
  simulator: ['lib'],
};
/** These wire everything together. */
const UNRESTRICTED = ['commands', 'main.ts'];
const PARTS = [...Object.keys(MAY_IMPORT), ...UNRESTRICTED];
const MAX_LINES = 400;

/** Packages that the project keeps, by the folder that loads them. To import only their types is not enough. */
const KEPT_PACKAGES = {
  src: ['@kubernetes/client-node', 'ajv', 'got', 'pino', 'yaml'],
  test: ['chai', 'nock'],
  scripts: ['mocha'],
};

/** Files of a folder itself that do not stand alone. */
const SHARED = '*.ts';

/** Folders with rooms, from top to bottom: each room may import those after it. */
const ROOMS: Readonly<Record<string, readonly string[]>> = {
  migrations: ['follow-migrations.ts', 'run', 'plan', 'outcome', SHARED, 'record'],
  proxmox: [
    'proxmox-cluster.ts',
    'snapshots',
    'nodes',
    'access',
    'loads',
    'inventory',
    'guests',
    'tasks',
    'pvesh',
    'client',
    'answers',
  ],
  [join('controllers', 'balance-policy')]: [
    'controller.ts',
    'policy-reconciler.ts',
    'evaluation',
    SHARED,
    'status',
    'policy.ts',
  ],
  [join('..', 'simulator')]: [
    SHARED,
    'http',
    'endpoints',
    'access',
    'judge',
    'nodes',
    'ha',
    'guests',
    'world',
    'scenario',
  ],
};

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const SRC = join(ROOT, 'src');

interface Import {
  readonly from: string;
  readonly specifier: string;
}

/** Static, side-effect, dynamic and type imports and re-exports, of our own files only; package.json holds only data. */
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

/** The folder with rooms and the room in it that a path, relative to src, belongs to; undefined where there are none. */
function roomOf(path: string): readonly [folder: string, room: string] | undefined {
  for (const [folder, rooms] of Object.entries(ROOMS)) {
    const [first = '', ...rest] = relative(join(SRC, folder), join(SRC, path)).split(sep);
    if (first !== '..') return [folder, rest.length > 0 || rooms.includes(first) ? first : SHARED];
  }
  return undefined;
}

function leadsUp(found: Import): boolean {
  const [[folder, from] = [], [other, to] = []] = [roomOf(found.from), roomOf(targetOf(found))];
  if (folder === undefined || from === undefined || to === undefined || other !== folder) return false;
  const rooms = ROOMS[folder] ?? [];
  return rooms.indexOf(to) < rooms.indexOf(from);
}

/** The files of each circle of imports. Imports of types count as well. */
function circlesOf(imports: readonly Import[]): readonly string[] {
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
  const circles = [...reached].map(([file, others]) =>
    [...others].filter((other) => reached.get(other)?.has(file)).toSorted(),
  );
  return [...new Set(circles.filter(({ length }) => length > 0).map((files) => files.join(', ')))];
}

interface BiomeOverride {
  readonly includes: readonly string[];
  readonly linter: {
    readonly rules: {
      readonly style?: {
        readonly noRestrictedImports?: {
          readonly level: string;
          readonly options: { readonly patterns: readonly { readonly group: readonly string[] }[] };
        };
      };
    };
  };
}

/** What biome.json forbids each part to import, as an error. */
function forbiddenByBiome(): Record<string, readonly string[]> {
  const config: { overrides: readonly BiomeOverride[] } = JSON.parse(
    readFileSync(join(ROOT, 'biome.json'), 'utf8'),
  );
  const rules = config.overrides.flatMap(({ includes, linter }) => {
    const rule = linter.rules.style?.noRestrictedImports;
    if (rule?.level !== 'error') return [];
    const groups = rule.options.patterns.flatMap(({ group }) => group);
    return [[includes.join(' '), groups.toSorted()] as const];
  });
  return Object.fromEntries(rules);
}

function patternOf(name: string): string {
  return name.endsWith('.ts') ? `**/${name}` : `**/${name}/**`;
}

function forbiddenByTable(): Record<string, readonly string[]> {
  const rules = Object.entries(MAY_IMPORT).map(([part, allowed]) => {
    const forbidden = PARTS.filter((other) => other !== part && !allowed.includes(other));
    const folder = part === 'simulator' ? part : `src/${part}`;
    return [`${folder}/**`, forbidden.map(patternOf).toSorted()] as const;
  });
  return Object.fromEntries(rules);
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
    expect(circlesOf([...imports, ...beside.flatMap(importsOf)])).to.deep.equal([]);
    const circle = [
      ['a.ts', './b.ts'],
      ['b.ts', './c.ts'],
      ['c.ts', './b.ts'],
      ['c.ts', './d.ts'],
    ] as const;
    expect(circlesOf(circle.map(([from, specifier]) => ({ from, specifier })))).to.deep.equal(['b.ts, c.ts']);
  });

  it('has imports in one direction only', () => {
    const wrong = imports.filter((found) => !isAllowed(found));
    expect(wrong.map(({ from, specifier }) => `${from} imports ${specifier}`)).to.deep.equal([]);
  });

  it('lets each layer import only those below it', () => {
    const found = Map.groupBy(
      files.flatMap((file) => [roomOf(file) ?? []]).filter(([, room]) => room !== undefined),
      ([folder]) => folder,
    );
    for (const [folder, rooms] of Object.entries(ROOMS))
      expect(new Set(found.get(folder)?.map(([, room]) => room)), folder).to.deep.equal(new Set(rooms));
    const wrong = imports.filter(leadsUp);
    expect(wrong.map(({ from, specifier }) => `${from} imports ${specifier}`)).to.deep.equal([]);
  });

  it('has files where docs/development/architecture.md says that things happen', () => {
    const text = readFileSync(join(ROOT, 'docs/development/architecture.md'), 'utf8');
    const maps = text.split('\n## ').filter((section) => /where each step happens/.test(section));
    const named = maps.flatMap((section) =>
      [...section.matchAll(/`([\w/-]+\.ts)`/g)].map((match) => match[1] ?? ''),
    );
    expect(maps).to.have.length(3);
    // Whoever follows one migration through the code can keep this many in mind.
    expect(maps[0]?.match(/`[\w/-]+\.ts`/g)).to.have.length.at.most(15);
    expect(named).to.have.length.above(30);
    expect(named.filter((file) => !files.includes(file))).to.deep.equal([]);
  });

  it('uses the metrics library in one part only', () => {
    const users = files.filter((file) => /from\s*'prom-client'/.test(readFileSync(join(SRC, file), 'utf8')));
    expect(new Set(users.map(partOf))).to.deep.equal(new Set(['metrics']));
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

  it('is what biome.json says, too', () => {
    expect(forbiddenByBiome()).to.deep.equal(forbiddenByTable());
  });
});
