import { expect } from 'chai';
import { describeWait } from '../../../../src/api/wait.ts';
import { balanceTerms } from '../../../../src/commands/files/advice-terms.ts';
import { waitDuring } from '../../../../src/policy/status/activity.ts';

const KUBERNETES = /status\.|pve-cslb\.io|kubectl/;

describe('the messages of `cslb balance`', () => {
  it('name nothing that only an object in Kubernetes has if the list of cooldowns is full', () => {
    const activity = { kind: 'CooldownsFull' } as const;
    expect(describeWait(waitDuring(activity))).to.match(KUBERNETES);
    expect(describeWait(waitDuring(activity, balanceTerms({ hasPolicy: true })))).not.to.match(KUBERNETES);
  });
});
