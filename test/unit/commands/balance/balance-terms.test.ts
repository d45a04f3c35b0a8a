import { expect } from 'chai';
import { balanceTerms } from '../../../../src/commands/files/advice-terms.ts';
import { type Activity, reportActivity } from '../../../../src/policy/status/activity.ts';

const KUBERNETES = /status\.|pve-cslb\.io|kubectl/;

describe('the messages of `cslb balance`', () => {
  const activities: readonly Exclude<Activity, { kind: 'Acting' }>[] = [
    { kind: 'MigrationsFailing', failures: 3, until: 0 },
    { kind: 'CooldownsFull' },
  ];
  for (const activity of activities) {
    it(`name nothing that only an object in Kubernetes has: ${activity.kind}`, () => {
      expect(reportActivity(activity).message).to.match(KUBERNETES);
      expect(reportActivity(activity, balanceTerms({ hasPolicy: true })).message).not.to.match(KUBERNETES);
    });
  }
});
