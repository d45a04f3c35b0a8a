import { type Margin, MEASURE_NAMES, MEASURES, type MeasureName, type SiteScore } from './measures.ts';

/** The verdicts, the gravest first. `similar` is a difference within the noise. */
export const SITE_VERDICTS = ['harmed', 'worse', 'better', 'similar', 'same'] as const;
export type SiteVerdict = (typeof SITE_VERDICTS)[number];

/** Compares two scores of a site. The gravest verdict of any measure counts, so that no gain hides a loss. */
export function compareScores(before: SiteScore, after: SiteScore) {
  const changes = MEASURE_NAMES.filter((name) => before[name] !== after[name]).map((name) => ({
    name,
    before: before[name],
    after: after[name],
    verdict: judgeChange(name, before[name], after[name]),
  }));
  const verdict = SITE_VERDICTS.find((each) => changes.some((change) => change.verdict === each)) ?? 'same';
  return { verdict, changes };
}

function judgeChange(name: MeasureName, before: number, after: number): SiteVerdict {
  const { noise, harm } = MEASURES[name];
  const exceeds = ({ amount, share }: Margin) =>
    Math.abs(after - before) > amount + share * Math.min(before, after);
  if (!exceeds(noise)) return 'similar';
  if (after < before) return 'better';
  return exceeds(harm) ? 'harmed' : 'worse';
}
