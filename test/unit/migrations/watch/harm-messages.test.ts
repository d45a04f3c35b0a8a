import { expect } from 'chai';
import { describeHarm, describeNewlyHarmed } from '../../../../src/migrations/watch/harm-messages.ts';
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

describe('the message about several harmed guests', () => {
  const stopped = (vmid: number, changes: object = {}) =>
    harmed({ vmid, name: `vm-${vmid}`, state: 'Stopped', ...changes });

  it('opens with the stop of all work, and describes guests in the same state once', () => {
    expect(describeHarm([stopped(100), stopped(101)], 'ACCEPT')).to.equal(
      'All work has stopped, because guests 100, 101 were harmed. They went down on pve2 after their migrations. ' +
        'A guest that powers itself off looks the same. ' +
        'Find and fix the cause, then run `qm start 100` on pve2, and `qm start 101` on pve2. To go on anyway: `ACCEPT`.',
    );
  });

  for (const [difference, changes, text] of [
    ['state', { state: 'Paused' }, '`qm resume 101` on pve2'],
    ['node', { node: 'pve3', target: 'pve3' }, '`qm start 101` on pve3'],
    ['error', { detail: 'no bridge' }, 'It did not start (no bridge).'],
    ['way back', { type: 'lxc', retreat: 'Due' }, 'It is migrated back to pve1'],
  ] as const) {
    it(`describes each guest by itself if they differ in their ${difference}`, () => {
      expect(describeHarm([stopped(100), stopped(101, changes)], 'ACCEPT'))
        .to.match(/^All work has stopped, because guests 100, 101 were harmed\. Guest 100 /)
        .and.include(text);
    });
  }

  it('fits into a condition with 100 guests', () => {
    const guests = Array.from({ length: 100 }, (_, at) => stopped(100_000 + at));
    expect(describeHarm(guests, 'x'.repeat(200)))
      .to.include('qm start 100000')
      .and.have.length.below(1_024);
  });
});
