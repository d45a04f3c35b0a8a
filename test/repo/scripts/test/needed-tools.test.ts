// @extended: It is slow.

import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { neededTools } from '../../../../scripts/test/needed-tools.ts';
import { filesOfTier } from '../../../../scripts/test/tiers.ts';

const CONTROL_PLANE = ['etcd', 'kubectl', 'kube-apiserver'];
const ALL_FILES = globSync('test/**/*.test.ts');

describe('the tools that are fetched', () => {
  for (const [selection, files, names] of [
    ['the core tier', filesOfTier(ALL_FILES, 'core'), [...CONTROL_PLANE, 'helm']],
    ['the extended tier', filesOfTier(ALL_FILES, 'extended'), [...CONTROL_PLANE, 'helm']],
    ['all tiers', ALL_FILES, [...CONTROL_PLANE, 'helm', 'kubectl-krew', 'argocd-diff']],
    [
      'the suites without a control plane',
      globSync('test/{unit,repo,property,integration}/**/*.test.ts'),
      [],
    ],
    ['the test of the CRDs', ['test/e2e/crds.test.ts'], CONTROL_PLANE],
    ['the test of the demo', ['test/e2e/demo.test.ts'], [...CONTROL_PLANE, 'helm']],
  ] as const) {
    it(`for ${selection} are ${names.join(', ') || 'none'}`, () => {
      expect(neededTools(files).flatMap(({ tools }) => tools)).to.have.members(names);
    });
  }
});

describe('npm test, with an empty cache and no downloads,', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'pve-cslb-no-tools-'));
    symlinkSync(process.execPath, join(folder, 'node'));
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  function npmTest(file: string, variables: NodeJS.ProcessEnv = {}) {
    const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
    const env = { PATH: folder, XDG_CACHE_HOME: folder, TOOL_DOWNLOADS: 'off', ...variables };
    return spawnSync(`${scripts.test} ${file}`, { shell: true, env, encoding: 'utf8' });
  }

  it('runs a unit file', () => {
    expect(npmTest('test/unit/lib/bytes.test.ts')).to.include({ stderr: '', status: 0 });
  });

  it('starts no test that needs a control plane, and names the command that works without one', () => {
    const result = npmTest('test/e2e/crds.test.ts');
    expect(result.stderr).to.match(/^To get etcd.*\n.*\n`npm run test:unit` works without etcd.*\n$/);
    expect(result).to.include({ status: 1, stdout: '' });
  });

  it('names Helm if only that is missing', () => {
    for (const name of CONTROL_PLANE) writeFileSync(join(folder, name), '');
    const result = npmTest('test/chart/validity.test.ts', { KUBEBUILDER_ASSETS: folder });
    expect(result.stderr).to.include('`npm run test:unit` works without helm.');
    expect(result).to.include({ status: 1, stdout: '' });
  });
});
