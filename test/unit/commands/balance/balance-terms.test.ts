import { expect } from 'chai';
import { BALANCE_TERMS } from '../../../../src/commands/balance/balance-progress.ts';
import {
  describeFailingTargets,
  withFailingTargets,
} from '../../../../src/migrations/record/failing-targets.ts';
import { type Activity, reportActivity } from '../../../../src/policy/status/activity.ts';
import { cluster, node } from '../../../support/balancing/cluster-model.ts';

const KUBERNETES = /status\.|pve-cslb\.io|kubectl/;

describe('the messages of `cslb balance`', () => {
  const activities: readonly Exclude<Activity, { kind: 'Acting' }>[] = [
    { kind: 'MigrationsFailing', failures: 3, until: 0 },
    { kind: 'CooldownsFull' },
  ];
  for (const activity of activities) {
    it(`name nothing that only an object in Kubernetes has: ${activity.kind}`, () => {
      expect(reportActivity(activity).message).to.match(KUBERNETES);
      expect(reportActivity(activity, BALANCE_TERMS).message).not.to.match(KUBERNETES);
    });
  }

  it('say what to do about a node on which guests do not start', () => {
    const failing = [{ node: 'pve2', since: '2026-07-01T00:00:00Z', failures: 1, downGuest: 100 }];
    const model = cluster({ nodes: [node('pve1'), node('pve2')], guests: [] });
    const now = Date.UTC(2026, 6, 1);

    expect(describeFailingTargets(withFailingTargets(model, failing, now)).join()).to.match(KUBERNETES);
    expect(describeFailingTargets(withFailingTargets(model, failing, now, { terms: BALANCE_TERMS })).join())
      .to.include('you can also remove `failingTargets` from the file of --state')
      .and.not.to.match(KUBERNETES);
  });
});
