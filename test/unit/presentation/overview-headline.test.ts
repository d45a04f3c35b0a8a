import { expect } from 'chai';
import { overviewHeadline } from '../../../src/presentation/overview-headline.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import { demoPolicy } from '../../support/policies/demo-policy.ts';

describe("the headline of the web UI's overview", () => {
  // Two policies share the first cluster. A third is for a cluster of the same name in another namespace.
  const policies = ['one', 'one', 'two'].map((namespace, index) => {
    const policy = demoPolicy({});
    return { ...policy, metadata: { ...policy.metadata, namespace, name: `policy-${index}` } };
  });

  for (const [indicators, headline] of [
    [['Good', 'Good'], 'The cluster does not need you.'],
    [['Unknown', 'Asking'], 'The cluster needs you.'],
    [['Good', 'Unknown'], 'The state of the cluster is unknown.'],
    [['Good', 'Good', 'Good'], 'None of 2 clusters needs you.'],
    [['Asking', 'Asking', 'Good'], '1 of 2 clusters needs you.'],
    [['Asking', 'Good', 'Asking'], '2 of 2 clusters need you.'],
    [['Unknown', 'Unknown', 'Good'], 'The state of 1 of 2 clusters is unknown.'],
  ] as const) {
    it(`counts a cluster with two policies once, if the policies are ${indicators.join(', ')}`, () => {
      const rows = indicators.flatMap((indicator, index) => {
        const objects = { policies: policies.slice(index, index + 1), clusters: [], maintenances: [] };
        return viewClusters(objects, 0).map((view) => ({ ...view, indicator, problems: [] }));
      });
      expect(overviewHeadline(rows)).to.equal(headline);
    });
  }
});
