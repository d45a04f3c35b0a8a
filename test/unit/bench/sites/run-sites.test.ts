// @extended: It tests a tool, and not the product.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { describeSite } from '../../../../bench/sites/draw/describe-site.ts';
import { drawSite, SITE_SEEDS } from '../../../../bench/sites/draw/draw-site.ts';
import { RESULTS_FILE, readSitesOptions } from '../../../../bench/sites/options.ts';
import { compareScores, type SiteVerdict } from '../../../../bench/sites/results/compare-scores.ts';
import type { SiteScore } from '../../../../bench/sites/results/measures.ts';
import { parseResults } from '../../../../bench/sites/results/results-file.ts';
import { runSites } from '../../../../bench/sites/run-sites.ts';

const SCORE: SiteScore = {
  overload: 50,
  unserved: 0,
  missed: 0,
  away: 0,
  undone: 0,
  stalls: 0,
  faults: 0,
  migrations: 3,
  restarts: 0,
  copied: 0,
  downtime: 0,
  minutes: 0,
  planIds: 1,
  warnings: 0,
  requests: 1_000,
};

describe('compareScores', () => {
  const cases: readonly (readonly [string, Partial<SiteScore>, SiteVerdict])[] = [
    ['no change', {}, 'same'],
    ['a few more requests', { requests: 1_100 }, 'similar'],
    ['less overload and a few more requests', { overload: 20, requests: 1_100 }, 'better'],
    ['a relief that is five minutes later', { overload: 55 }, 'worse'],
    ['less overload for one more migration', { overload: 20, migrations: 4 }, 'worse'],
    ['half an hour more overload', { overload: 80 }, 'harmed'],
    ['less overload for a missed backup', { overload: 0, missed: 1 }, 'harmed'],
    ['a guest left away', { away: 1 }, 'harmed'],
    ['a stall', { stalls: 1 }, 'harmed'],
    ['twelve plan IDs instead of one', { planIds: 12 }, 'harmed'],
  ];
  for (const [title, change, verdict] of cases) {
    it(`rates a site with ${title} as ${verdict}`, () => {
      expect(compareScores(SCORE, { ...SCORE, ...change }).verdict).to.equal(verdict);
    });
  }
});

describe('runSites', () => {
  let folder: string;

  /** Runs the command on sites that have `SCORE`, with the changes for their seed. */
  async function run(words: string, changes: Readonly<Record<number, Partial<SiteScore>>> = {}) {
    const lines: string[] = [];
    const code = await runSites(
      readSitesOptions([...words.split(' '), '--results', join(folder, 'sites.txt')]),
      async ({ seed }) => ({ score: { ...SCORE, ...changes[seed] }, story: [`The story of ${seed}`] }),
      (line) => lines.push(line),
    );
    return { code, text: lines.join('\n') };
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-sites-'));
    await run('--seeds 1-3 --write');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('prints only a summary if no site has changed', async () => {
    expect(await run('--seeds 1-3')).to.deep.equal({
      code: 0,
      text: '3 sites: 0 harmed, 0 worse, 0 better, 0 similar, 3 same, 0 new.',
    });
  });

  it('lists better, worse and new sites, and exits with 0', async () => {
    const { code, text } = await run('--seeds 1-4', { 1: { overload: 5 }, 3: { migrations: 4 } });
    expect(code).to.equal(0);
    expect(text).to.match(/^better +1 overload 50 -> 5 .*\nworse +3 migrations 3 -> 4 .*\nnew +4 /);
  });

  it('exits with 1 for a harmed site, and leaves the file as it is', async () => {
    const { code, text } = await run('--seeds 1-3', { 2: { missed: 2 } });
    expect(code).to.equal(1);
    expect(text).to.include('2 missed 0 -> 2 (harm)');
    expect((await run('--seeds 1-3')).text).to.include('3 same');
  });

  it('accepts harm with --write, and keeps the sites that did not run', async () => {
    expect((await run('--seeds 2 --write', { 2: { missed: 2 } })).code).to.equal(0);
    expect((await run('--seeds 1-3', { 2: { missed: 2 } })).text).to.include('3 same');
  });

  it("prints a site's story and its score with --story", async () => {
    expect((await run('--story 2')).text).to.include('The story of 2\n\n2 overload=50 migrations=3');
  });
});

describe('readSitesOptions', () => {
  it('expands ranges, and takes each seed once', () => {
    expect(readSitesOptions(['--seeds', '9,1-3,2']).seeds).to.deep.equal([9, 1, 2, 3]);
  });

  for (const words of [
    '--seeds 5-1',
    '--seeds all',
    '--seeds=',
    '--story 1-3',
    '--story 1 --seeds 2',
    '--renew',
    '7',
  ]) {
    it(`rejects "${words}" as a wrong argument`, () => {
      expect(() => readSitesOptions(words.split(' ')))
        .to.throw()
        .with.property('code');
    });
  }
});

describe('the results of bench:sites', () => {
  it('are committed for every site as it is drawn now', () => {
    const stored = parseResults(readFileSync(RESULTS_FILE, 'utf8'), RESULTS_FILE);
    expect(stored.map(({ seed, description }) => [seed, description])).to.deep.equal(
      SITE_SEEDS.map((seed) => [seed, describeSite(drawSite(seed))]),
    );
  });

  for (const line of ['<<<<<<< HEAD', '1 missed=x | Automatic', '1 unknown=1 | Automatic']) {
    it(`are rejected with the number of the line "${line}"`, () => {
      expect(() => parseResults(`# Comment\n${line}\n`, 'sites.txt')).to.throw('Line 2 of sites.txt');
    });
  }
});
