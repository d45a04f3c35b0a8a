import { expect } from 'chai';
import { describeWait } from '../../../../src/api/wait.ts';
import { balanceTerms } from '../../../../src/commands/files/advice-terms.ts';
import { type Activity, waitDuring } from '../../../../src/policy/status/activity.ts';

const KUBERNETES = /status\.|pve-cslb\.io|kubectl/;

describe('the messages of `cslb balance`', () => {
  const activities: readonly Exclude<Activity, { kind: 'Acting' }>[] = [
    { kind: 'MigrationsFailing', failures: 3, until: 0 },
    { kind: 'CooldownsFull' },
  ];
  for (const activity of activities) {
    it(`name nothing that only an object in Kubernetes has: ${activity.kind}`, () => {
      expect(describeWait(waitDuring(activity))).to.match(KUBERNETES);
      expect(describeWait(waitDuring(activity, balanceTerms({ hasPolicy: true })))).not.to.match(KUBERNETES);
    });
  }
});
