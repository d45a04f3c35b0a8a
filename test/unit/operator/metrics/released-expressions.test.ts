import { expect } from 'chai';
import { queryResultsFrom } from '../../../support/prometheus/evaluate.ts';
import {
  currentScrapes,
  type MetricsScrape,
  type ReleasedMetrics,
  releasedMetrics,
} from '../../../support/prometheus/released-page.ts';

/**
 * Standard metrics named after other projects' conventions. They depend on the process and its number of
 * controllers.
 */
const COMMON = /process_|workqueue_|controller_runtime_|rest_client_/;

/** Returns a release's expressions whose result has changed. */
function changed({ expressions, page }: ReleasedMetrics, now: MetricsScrape): readonly string[] {
  const [answerThen, answerNow] = [queryResultsFrom(page), queryResultsFrom(now)];
  return Object.values(expressions).filter(
    (expression) =>
      !COMMON.test(expression) &&
      JSON.stringify(answerThen(expression)) !== JSON.stringify(answerNow(expression)),
  );
}

/**
 * Drops the block reasons with zero guests, because the set of reasons has changed since the first release.
 */
function withoutIdleReasons(page: MetricsScrape): MetricsScrape {
  return new Map(
    [...page].filter(([series, value]) => value !== 0 || !series.startsWith('pve_cslb_blocked_guests')),
  );
}

describe('alerts and dashboards of a release', () => {
  const first = releasedMetrics('7f9d7f4');
  const second = releasedMetrics('0ecce1a');
  let small: MetricsScrape;
  let detailed: MetricsScrape;

  before(async () => {
    ({ small, detailed } = await currentScrapes());
  });

  it('get the same results from /metrics if they were written for 0ecce1a', () => {
    expect(changed(second, small)).to.deep.equal([]);
  });

  it('get the same results from /metrics/detailed if they were written for 7f9d7f4', () => {
    const then = { ...first, page: withoutIdleReasons(first.page) };
    expect(changed(then, withoutIdleReasons(detailed))).to.deep.equal([]);
  });

  it('find every series there that 7f9d7f4 served, with the same value', () => {
    expect(
      detailed.get('pve_cslb_blocked_guests{namespace="lab",policy="stalled",reason="Locked"}'),
    ).to.equal(0);
    const lost = [...withoutIdleReasons(first.page)].filter(
      ([series, value]) => !COMMON.test(series) && detailed.get(series) !== value,
    );
    expect(lost).to.deep.equal([]);
  });

  it('find every series of 0ecce1a at /metrics, with the same value, and of its metrics no other', () => {
    const metricOf = (series: string) => series.split('{')[0];
    const released = new Set([...second.page.keys()].map(metricOf));
    const ours = (page: MetricsScrape) =>
      [...page].filter(([series]) => !COMMON.test(series) && released.has(metricOf(series)));
    expect(ours(small)).to.have.deep.members(ours(second.page));
  });

  it('find how many guests run on a node at /metrics', () => {
    const guests = 'pve_cslb_node_guests{policy="balanced"}';
    expect(queryResultsFrom(small)(guests)).to.deep.equal(queryResultsFrom(first.page)(guests));
  });
});
