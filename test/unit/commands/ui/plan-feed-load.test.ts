import { expect } from 'chai';
import { readSnapshot } from '../../../../src/commands/plan/cluster-source.ts';
import { createPlanFeed, explainForUi } from '../../../../src/commands/ui/plan-feed.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';
import { createPlanFolder, SKEWED } from '../../../support/commands/plan-folder.ts';

describe('the load series of cslb ui', () => {
  it('grows with each reading, and has a gap if readings are missing', async () => {
    const folder = createPlanFolder();
    const seen = await readSnapshot(folder.save('lab.json', SKEWED.snapshot), recordedIo()).finally(
      folder.remove,
    );
    const plan = await explainForUi(
      seen,
      { policy: undefined, strategy: undefined },
      new AbortController().signal,
    );
    const feed = createPlanFeed('A test', plan);
    const series = () => feed.state().clusters[0]?.loadSeries;
    expect(series()).to.equal(undefined);

    for (const laterMs of [30_000, 3_600_000])
      feed.show({ ...plan, explained: { ...plan.explained, time: plan.explained.time + laterMs } });
    expect(series()?.samples.map(({ followsGap }) => followsGap)).to.deep.equal([false, false, true]);
  });
});
