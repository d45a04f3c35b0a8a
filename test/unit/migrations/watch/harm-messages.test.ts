import { expect } from 'chai';
import { describeHarmedGuest } from '../../../../src/migrations/record/harm-messages.ts';
import { harmed } from '../../../support/policies/watch-entries.ts';

describe('describeHarmedGuest', () => {
  for (const [title, changes, isDoubted] of [
    ['is stopped', {}, true],
    ['is stopped and locked', { locked: true }, false],
    ['did not start', { detail: 'no bridge' }, false],
    ['went down with its node', { nodeWentDown: true }, false],
  ] as const)
    it(`${isDoubted ? 'suggests' : 'does not suggest'} a power-off for a guest that ${title}`, () =>
      expect(describeHarmedGuest(harmed(changes)).includes('powers itself off')).to.equal(isDoubted));
});
