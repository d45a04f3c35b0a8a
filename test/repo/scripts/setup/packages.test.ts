import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { build } from 'esbuild';
import {
  matchesLock,
  withoutPackageCommands,
  withProjectCommands,
} from '../../../../scripts/setup/packages.mjs';

const got = { version: '16.1.0', integrity: 'sha512-a' };
const chai = { version: '6.3.0', integrity: 'sha512-b' };
const fsevents = { version: '2.3.3', integrity: 'sha512-c' };

describe('installed packages', () => {
  const locked = {
    packages: {
      '': { devDependencies: { got: '16.1.0' } },
      test: { devDependencies: { chai: '6.3.0' } },
      'node_modules/got': got,
      'node_modules/chai': chai,
      // Optional, for another platform.
      'node_modules/fsevents': fsevents,
    },
  };

  it('are current for the manifests whose packages are there', () => {
    const installed = { packages: { 'node_modules/got': got } };
    expect(matchesLock(locked, installed, [''])).to.equal(true);
    expect(matchesLock(locked, installed, ['', 'test'])).to.equal(false);
    const all = { packages: { 'node_modules/got': got, 'node_modules/chai': chai } };
    expect(matchesLock(locked, all, ['', 'test'])).to.equal(true);
  });

  it('are stale if any has another version or another content', () => {
    for (const change of [{ version: '2.3.2' }, { integrity: 'sha512-d' }]) {
      const installed = { 'node_modules/got': got, 'node_modules/fsevents': { ...fsevents, ...change } };
      expect(matchesLock(locked, { packages: installed }, [''])).to.equal(false);
    }
  });
});

describe('package.json', () => {
  it('lists what the program, its build and the demo import, since they run without other packages @extended', async () => {
    const { metafile } = await build({
      absWorkingDir: fileURLToPath(new URL('../../../../', import.meta.url)),
      entryPoints: ['src/main.ts', 'scripts/build/program.ts', 'scripts/demo.ts'],
      bundle: true,
      packages: 'external',
      platform: 'node',
      format: 'esm',
      outdir: 'unused',
      write: false,
      metafile: true,
    });
    const imported = Object.values(metafile.inputs)
      .flatMap(({ imports }) => imports)
      .filter(({ path, external }) => external && !isBuiltin(path))
      .map(({ path }) => /^(?:@[^/]+\/)?[^/]+/.exec(path)?.[0]);
    const { devDependencies } = JSON.parse(
      readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8'),
    );
    expect(imported).to.include('esbuild').and.include('got');
    expect([...new Set(imported)].filter((name = '') => !(name in devDependencies))).to.deep.equal([]);
  });
});

describe('package-lock.json', () => {
  const text = readFileSync(new URL('../../../../package-lock.json', import.meta.url), 'utf8');
  const locked: {
    packages: Record<string, { version?: string; optionalDependencies?: Record<string, string> }>;
  } = JSON.parse(text);

  // If a version lacks a binary for some platform, npm silently omits it from the lock file, and every later
  // `npm ci` fails. Choose another version in that case.
  it('holds the optional packages of every platform', () => {
    const present = new Set(Object.keys(locked.packages).map((path) => path.split('node_modules/').at(-1)));
    const wanted = Object.values(locked.packages).flatMap(({ optionalDependencies }) =>
      Object.keys(optionalDependencies ?? {}),
    );
    expect(wanted).to.include('@biomejs/cli-darwin-arm64');
    expect(wanted.filter((name) => !present.has(name))).to.deep.equal([]);
  });

  it('puts the packages of every manifest where all files find them', () => {
    const elsewhere = Object.keys(locked.packages).filter((path) =>
      /^(?!node_modules).*node_modules/.test(path),
    );
    expect(elsewhere).to.deep.equal([]);
  });

  it('names no registry', () => {
    expect(text).to.not.match(/"resolved": "\w+:/);
  });
});

describe('the PATH', () => {
  const machine = ['/usr/local/bin', '/usr/bin'].join(delimiter);
  const bin = join('/checkout', 'node_modules', '.bin');

  it('has the commands of the checkout first, once', () => {
    const expected = [bin, machine].join(delimiter);
    expect(withProjectCommands('/checkout', machine)).to.equal(expected);
    expect(withProjectCommands('/checkout', expected)).to.equal(expected);
  });

  it('for npm itself is the machine’s own', () => {
    const nested = ['/home/node_modules/.bin', bin, machine].join(delimiter);
    expect(withoutPackageCommands(nested)).to.equal(machine);
  });
});
