// @extended: It is slow.

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { parse } from 'yaml';
import { builtMain } from '../../support/commands/built-program.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const example = (name: string) => readFileSync(join(ROOT, 'examples', name), 'utf8');
const WORKFLOW: {
  env: Record<'MANIFESTS' | 'SNAPSHOT', string>;
  jobs: { plan: { steps: { name?: string; run?: string; if?: string }[] } };
} = parse(example('ci/plan.yaml'));

/** Stand-ins for the programs that would reach a registry or GitHub. */
const PROGRAMS = {
  npm: 'true',
  gh: 'for last; do :; done; cp "$last" "$RUNNER_TEMP/comment"',
};

describe('the example workflow for pull requests', function () {
  this.timeout(180_000);
  let folder = '';
  let cslb = '';
  before(async () => {
    cslb = `exec '${process.execPath}' '${await builtMain()}' "$@"`;
  });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-workflow-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Commits both versions of the manifests, and runs the workflow's steps as GitHub does. */
  function runWorkflow(...versions: readonly Record<string, string>[]) {
    const cwd = join(folder, 'repository');
    const env = {
      ...WORKFLOW.env,
      PATH: `${folder}:${process.env.PATH}`,
      HOME: folder,
      RUNNER_TEMP: folder,
      GITHUB_STEP_SUMMARY: join(folder, 'summary'),
    };
    const shell = (script: string) =>
      spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', script], { cwd, env }).status;
    for (const [name, script] of Object.entries({ ...PROGRAMS, cslb }))
      writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    mkdirSync(dirname(join(cwd, env.SNAPSHOT)), { recursive: true });
    cpSync(join(ROOT, 'examples/snapshot.json'), join(cwd, env.SNAPSHOT));
    mkdirSync(join(cwd, env.MANIFESTS), { recursive: true });
    for (const files of versions) {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, env.MANIFESTS, name), text);
      const commit = 'git -c user.name=Test -c user.email=test@localhost commit -qm Change';
      expect(shell(`git init -q && git add . && ${commit}`)).to.equal(0);
    }
    const failed: string[] = [];
    for (const { name = '', run, if: condition } of WORKFLOW.jobs.plan.steps) {
      if (run === undefined || (failed.length > 0 && !condition?.includes('!cancelled()'))) continue;
      if (shell(run) !== 0) failed.push(name);
    }
    return { failed, comment: readFileSync(join(folder, 'comment'), 'utf8') };
  }

  it('comments with the plan of a policy and a drain that the pull request adds', () => {
    const added = { 'lab.yaml': example('minimal.yaml'), 'drain.yaml': example('drain.yaml') };
    const { failed, comment } = runWorkflow({}, added);
    expect(failed).to.deep.equal([]);
    expect(comment).to.include('new policy, DryRun; 1 drain added');
  });

  it('fails on a misspelled tag, and still comments', () => {
    const rules = example('rules.yaml');
    const changed = { 'lab.yaml': rules.replace('db-replica', 'db-replcia') };
    const { failed, comment } = runWorkflow({ 'lab.yaml': rules }, changed);
    expect(failed).to.deep.equal(['Plan']);
    expect(comment).to.include("rule 'db' matches no guest");
  });

  it('fails on an invalid manifest, and says that there is no plan', () => {
    const { failed, comment } = runWorkflow(
      {},
      { 'lab.yaml': example('rules.yaml').replace('DryRun', 'Dry') },
    );
    expect(failed).to.deep.equal(['Validate']);
    expect(comment).to.include('There is no plan');
  });
});
