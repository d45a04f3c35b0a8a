import { expect } from 'chai';
import { readSnapshot } from '../../../../src/commands/connection/loaded-cluster.ts';
import { planPage } from '../../../../src/commands/ui/plan-feed.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';
import { createPlanFolder, SKEWED } from '../../../support/commands/plan-folder.ts';

describe('the problems of cslb ui', () => {
  it('include guests whose configurations are unreadable, but not guests that have yet to be read', async () => {
    const folder = createPlanFolder();
    const seen = await readSnapshot(folder.save('lab.json', SKEWED.snapshot), recordedIo()).finally(
      folder.remove,
    );
    const problemsOf = async (cluster: typeof seen) =>
      (await planPage(cluster, new Map())).view.problems.filter(({ kind }) => kind === 'DataIncomplete');
    expect(await problemsOf(seen)).to.deep.equal([]);

    const [problem] = await problemsOf({
      ...seen,
      examine: async () => ({ kind: 'Unread', detail: 'its node has failed' }),
    });
    expect(problem?.message).to.match(/^Guest \d+ is left out of the plan: its node has failed\./);
  });
});
