import { expect } from 'chai';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import { componentText } from '../../support/browser/component-text.ts';
import { minutesAgo, NOW, planFor, policyWith } from '../../support/policies/cluster-states.ts';
import { endedEntry } from '../../support/policies/demo-policy.ts';

describe("the web UI's history", () => {
  it("shows a run's effect once, at the run's last migration", async () => {
    const { id } = planFor(101, 102);
    const imbalance = { before: '61.0%', after: '30.0%' };
    const history = [102, 101].map((vmid, age) =>
      endedEntry(vmid, { id: `${id}-${vmid}-0a1b2c3d`, endTime: minutesAgo(10 + age), imbalance }),
    );
    const [cluster] = viewClusters(
      { policies: [policyWith({ history })], clusters: [], maintenances: [] },
      NOW,
    );
    const render = await componentText('sections/history.tsx', 'History');

    const text = render({ ...cluster?.history, cluster });

    const effect = 'The imbalance was 61.0% before this run, and 30.0% after it.';
    const [before, after, ...rest] = text.split(effect);
    expect(before).to.include('vm-102').and.not.include('vm-101');
    expect(after).to.include('vm-101');
    expect(rest).to.deep.equal([]);
  });
});
