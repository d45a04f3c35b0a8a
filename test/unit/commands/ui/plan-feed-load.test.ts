import { expect } from 'chai';
import { readSnapshot } from '../../../../src/commands/connection/loaded-cluster.ts';
import { createPlanFeed, planPage } from '../../../../src/commands/ui/plan-feed.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';
import { createPlanFolder, SKEWED } from '../../../support/commands/plan-folder.ts';

describe('the load series of cslb ui', () => {
  it('grows with each reading, and has a gap if readings are missing', async () => {
    const folder = createPlanFolder();
    const seen = await readSnapshot(folder.save('lab.json', SKEWED.snapshot), recordedIo()).finally(
      folder.remove,
    );
    const plan = await planPage(seen, new Map());
    const feed = createPlanFeed('A test', plan);
    const series = () => feed.state().clusters[0]?.loadSeries;
    expect(series()).to.equal(undefined);

    for (const laterMs of [30_000, 3_600_000]) {
      const inventory = { ...seen.inventory, proxmoxTime: seen.inventory.proxmoxTime + laterMs };
      feed.show(await planPage({ ...seen, inventory }, new Map()));
    }
    expect(series()?.samples.map(({ followsGap }) => followsGap)).to.deep.equal([false, false, true]);
  });
});
