import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import project from '../../../package.json' with { type: 'json' };
import { buildCommit } from '../../../src/commands/build-commit.ts';
import { builtMain } from '../../support/commands/built-program.ts';
import { runCommand } from '../../support/processes/run-command.ts';

describe("a build's commit", () => {
  let directory: string;
  const git = (...args: readonly string[]) =>
    execFileSync('git', args, { cwd: directory, encoding: 'utf8', env: { PATH: process.env.PATH } }).trim();

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'pve-cslb-commit-'));
    git('init', '--quiet');
    git('-c', 'user.name=Test', '-c', 'user.email=test@localhost', 'commit', '--allow-empty', '-m', 'Start');
  });

  after(() => rmSync(directory, { recursive: true }));

  it('is the commit of its checkout', () => {
    expect(buildCommit(pathToFileURL(`${directory}/`))).to.equal(git('log', '--format=%H'));
  });

  it('is unknown for unpacked sources, even inside another repository', () => {
    mkdirSync(join(directory, 'sources'));
    expect(buildCommit(pathToFileURL(`${directory}/sources/`))).to.equal('unknown');
  });

  it('is printed by --version --verbose on a machine without Git @extended', async () => {
    const args = [await builtMain(), '--version', '--verbose'];
    const { stdout } = await runCommand(process.execPath, args, { PATH: directory });
    expect(stdout).to.equal(`cslb ${project.version}\ncommit ${buildCommit()}\n`);
  });
});
