// @extended: It runs the whole product for hours of virtual time.
import { expect } from 'chai';
import { drawCluster } from '../../bench/sites/draw/draw-cluster.ts';
import { NO_QUIRKS } from '../../bench/sites/draw/draw-quirks.ts';
import { drawSite } from '../../bench/sites/draw/draw-site.ts';
import { playSite } from '../../bench/sites/play/play-site.ts';
import { formatResult } from '../../bench/sites/results/results-file.ts';
import { sumBy } from '../../src/lib/collections.ts';
import { runCommand } from '../support/processes/run-command.ts';
import { searchUnless } from '../support/properties/searches.ts';

function benchSites(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  return runCommand(process.execPath, ['bench/sites/main.ts', ...args], { ...process.env, ...env });
}

describe('npm run bench:sites', () => {
  for (const [runner, seed] of [
    ['the operator', 11],
    ['a command', 18],
  ] as const) {
    it(`gives a site with ${runner} the same score and tasks in another process and time zone${searchUnless(runner === 'a command')}`, async () => {
      const { score, story } = await playSite(drawSite(seed));
      const { stdout } = await benchSites(['--story', String(seed)], { TZ: 'Asia/Kathmandu' });
      const tasksOf = (lines: readonly string[]) => lines.filter((line) => line.includes(' Task: '));

      expect(score.migrations).to.be.above(0);
      expect(stdout).to.include(formatResult({ seed, score, description: '' }));
      expect(tasksOf(stdout.split('\n'))).to.deep.equal(tasksOf(story));
    });
  }

  it('scores the copied disks and the downtime of containers in a drain', async () => {
    const site = { ...drawSite(4), quirks: NO_QUIRKS };
    const drained = drawCluster(site).guests?.filter(({ node }) => node === 'pve1') ?? [];
    const gibOf = (guests: typeof drained) =>
      sumBy(guests, ({ disks }) => Number.parseInt(String(disks?.[0]?.size), 10));
    const containerMib = 1_024 * gibOf(drained.filter(({ type }) => type === 'lxc'));

    const { score } = await playSite(site);

    expect(score.copied).to.equal(gibOf(drained));
    expect(score.downtime).to.be.closeTo(containerMib / Number(site.hardware.limitMiB) / 60, 1);
  });

  it('counts plan IDs in Approve mode, and none in Automatic mode', async () => {
    const [approved, automatic] = [await playSite(drawSite(2)), await playSite(drawSite(6))];

    expect(approved.score.planIds).to.be.above(0);
    expect(automatic.score.migrations).to.be.above(0);
    expect(automatic.score.planIds).to.equal(0);
  });

  it('lets guests start shortly before the product, and a migration fail', async () => {
    const site = drawSite(6);
    const tasksWith = async (quirks: Partial<typeof site.quirks>) => {
      const { story } = await playSite({ ...site, quirks: { ...NO_QUIRKS, ...quirks } });
      return story.filter((line) => line.includes(' Task: qmigrate'));
    };

    const [usual] = await tasksWith({});
    const [delayed] = await tasksWith({ startedGuests: 'all' });
    const [failed, ...later] = await tasksWith({ failingMigration: 'once' });

    expect(usual).to.include(', OK at');
    expect(String(delayed) > String(usual), `${delayed} follows ${usual}`).to.equal(true);
    expect(failed).to.include(', migration aborted at');
    expect(later.at(-1)).to.include(', OK at');
  });

  it('exits with 2 if the file with the results is missing', async () => {
    const { code, stderr } = await benchSites(['--results', 'bench/results/missing.txt']);
    expect(code).to.equal(2);
    expect(stderr).to.include('missing.txt');
  });

  it('finds no site that is harmed, compared with the committed results @search', async function () {
    // The sites take ten CPU minutes, and share the cores with the other searches.
    this.timeout('2h');
    const { code, stdout, stderr } = await benchSites([]);
    expect(code, stdout + stderr).to.equal(0);
  });
});
