import { expect } from 'chai';
import type { MaintainedNode } from '../../../src/api/generated/node-maintenance.ts';
import { describePause, findLongPause } from '../../../src/commands/maintenance/earlier-work/long-pause.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';

const hour = (hours: number) => Date.parse('2026-01-01T00:00:00Z') + hours * 3_600_000;
const at = (hours: number) => formatTime(hour(hours));
const done = (name: string, rebootHour: number, doneHour = rebootHour): MaintainedNode => ({
  name,
  state: 'Done',
  since: at(doneHour),
  rebootTime: at(rebootHour),
  doneTime: at(doneHour),
});

describe('A reboot that was accepted at hour 0', () => {
  const failedAgain: MaintainedNode = { name: 'pve1', state: 'Failed', since: at(23), drainTime: at(1) };
  const cases: readonly (readonly [string, readonly MaintainedNode[], number, number | undefined])[] = [
    ['has had no long pause on the next morning', [done('pve1', 1)], 10, undefined],
    ['has had no long pause after a day of steady progress', [done('a', 10), done('b', 20)], 24, undefined],
    ['has had a long pause on the next evening', [done('pve1', 1)], 24, 1],
    ['has had a long pause if it never began', [], 24, 0],
    ['keeps its long pause once an open reboot is finished', [done('pve1', 1, 720)], 720, 1],
    ['has had a long pause although its step has just failed again', [failedAgain], 24, 1],
    ['ignores the progress of an earlier round', [done('pve1', -720)], 1, undefined],
    ['has had a long pause if the clock was set back by a day', [], -24, 0],
  ];
  for (const [title, nodes, nowHour, startHour] of cases)
    it(title, () => {
      const pause = findLongPause({ status: { nodes } }, at(0), hour(nowHour));
      expect(pause?.start).to.equal(startHour === undefined ? undefined : hour(startHour));
    });

  it('is described with its age in days after a month', () => {
    expect(describePause('night', { start: hour(0), rebooted: [] }, hour(720))).to.include('30 days ago');
  });
});
