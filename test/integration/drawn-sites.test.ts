// @extended: It runs the whole product for hours of virtual time.
import { expect } from 'chai';
import { drawSite } from '../../bench/sites/draw/draw-site.ts';
import { playSite } from '../../bench/sites/play/play-site.ts';
import { formatResult } from '../../bench/sites/results/results-file.ts';
import { runCommand } from '../support/processes/run-command.ts';

function benchSites(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  return runCommand(process.execPath, ['bench/sites/main.ts', ...args], { ...process.env, ...env });
}

describe('npm run bench:sites', () => {
  for (const [runner, seed] of [
    ['the operator', 11],
    ['a command', 18],
  ] as const) {
    it(`gives a site with ${runner} the same score and tasks in another process and time zone`, async () => {
      const { score, story } = await playSite(drawSite(seed));
      const { stdout } = await benchSites(['--story', String(seed)], { TZ: 'Asia/Kathmandu' });
      const tasksOf = (lines: readonly string[]) => lines.filter((line) => line.includes(' Task: '));

      expect(score.migrations).to.be.above(0);
      expect(stdout).to.include(formatResult({ seed, score, description: '' }));
      expect(tasksOf(stdout.split('\n'))).to.deep.equal(tasksOf(story));
    });
  }

  it('exits with 2 if the file with the results is missing', async () => {
    const { code, stderr } = await benchSites(['--results', 'bench/results/missing.txt']);
    expect(code).to.equal(2);
    expect(stderr).to.include('missing.txt');
  });

  it('finds no site that is harmed, compared with the committed results @search', async () => {
    const { code, stdout, stderr } = await benchSites([]);
    expect(code, stdout + stderr).to.equal(0);
  });
});
