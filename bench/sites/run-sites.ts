import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { countOf } from '../../src/lib/text/listing.ts';
import { describeSite } from './draw/describe-site.ts';
import { drawSite } from './draw/draw-site.ts';
import type { DrawnSite } from './draw/site.ts';
import type { SitesOptions } from './options.ts';
import type { PlayedSite } from './play/play-site.ts';
import { compareScores, SITE_VERDICTS, type SiteVerdict } from './results/compare-scores.ts';
import { formatResult, formatResults, parseResults, type SiteResult } from './results/results-file.ts';

type Print = (line: string) => void;

/** Plays the chosen sites, and lists those that differ from the file. Returns the exit code. */
export async function runSites(
  { seeds, file, writes, tellsStory }: SitesOptions,
  play: (site: DrawnSite) => Promise<PlayedSite>,
  print: Print,
): Promise<0 | 1> {
  const stored = writes && !existsSync(file) ? [] : parseResults(readFileSync(file, 'utf8'), file);
  const results = new Map(stored.map((result) => [result.seed, result]));
  const verdicts: (SiteVerdict | 'new')[] = [];
  for (const seed of seeds) {
    const site = drawSite(seed);
    const { score, story } = await play(site);
    const result = { seed, score, description: describeSite(site) };
    if (tellsStory) print([...story, '', formatResult(result)].join('\n'));
    verdicts.push(reportSite(results.get(seed), result, print));
    results.set(seed, result);
  }
  const counts = [...SITE_VERDICTS, 'new'].map(
    (verdict) => `${verdicts.filter((each) => each === verdict).length} ${verdict}`,
  );
  print(`${countOf(seeds.length, 'site')}: ${counts.join(', ')}.`);
  if (writes) {
    writeFileSync(file, formatResults([...results.values()]));
    print(`Wrote ${file}.`);
    return 0;
  }
  if (verdicts.some((verdict) => verdict !== 'same'))
    print('Replay a site with --story SEED. Accept the results with --write.');
  return verdicts.includes('harmed') ? 1 : 0;
}

/** Prints how a site has changed. It is new if the file lacks its seed, or has another site for that seed. */
function reportSite(stored: SiteResult | undefined, result: SiteResult, print: Print): SiteVerdict | 'new' {
  if (stored?.description !== result.description) {
    print(`new     ${formatResult(result)}`);
    return 'new';
  }
  const { verdict, changes } = compareScores(stored.score, result.score);
  const texts = changes.map(
    (change) =>
      `${change.name} ${change.before} -> ${change.after}${change.verdict === 'harmed' ? ' (harm)' : ''}`,
  );
  if (verdict !== 'same')
    print(`${verdict.padEnd(7)} ${result.seed} ${texts.join(', ')} | ${result.description}`);
  return verdict;
}
