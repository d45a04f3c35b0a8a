import { expect } from 'chai';
import { metricBreaks } from '../../support/released/metric-breaks.ts';
import { readReleases } from '../../support/released/release-folder.ts';
import { METRICS_ENDPOINTS } from '../../support/released/reviewed-breaks.ts';

describe('alerts and dashboards', () => {
  for (const release of readReleases()) {
    const page = METRICS_ENDPOINTS[release.name] ?? '/metrics';
    it(`find the series of ${release.name} at ${page}`, async () => {
      expect(await metricBreaks(release, page)).to.deep.equal([]);
    });
  }
});
