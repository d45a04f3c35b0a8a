import { expect } from 'chai';
import { describeNewlyHarmed } from '../../../../src/migrations/watch/harm-messages.ts';
import { harmed } from '../../../support/policies/watch-entries.ts';

describe('describeNewlyHarmed', () => {
  for (const [title, changes, isDoubted] of [
    ['is stopped', {}, true],
    ['is stopped and locked', { locked: true }, false],
    ['did not start', { detail: 'no bridge' }, false],
    ['went down with its node', { nodeWentDown: true }, false],
  ] as const)
    it(`${isDoubted ? 'suggests' : 'does not suggest'} a power-off for a guest that ${title}`, () =>
      expect(describeNewlyHarmed(harmed(changes)).includes('powers itself off')).to.equal(isDoubted));

  for (const [changes, command] of [
    [{ type: 'lxc', detail: 'no bridge' }, 'pct start 101'],
    [{ state: 'Stopped' }, 'qm start 101'],
    [{ state: 'Paused' }, 'qm resume 101'],
    [{ state: 'IoError' }, 'qm resume 101'],
    [{ state: 'Halted' }, 'qm stop 101 && sleep 20 && qm start 101'],
    [{ state: 'Paused', locked: true }, 'qm unlock 101 && qm resume 101'],
  ] as const)
    it(`advises \`${command}\` for a guest with ${JSON.stringify(changes)}`, () =>
      expect(describeNewlyHarmed(harmed(changes))).to.contain(`run \`${command}\` on pve2`));
});
