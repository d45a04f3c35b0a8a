import { expect } from 'chai';
import { earliestOpenTime, windowProblem } from '../../../src/policy/windows.ts';

/** This is a Wednesday. August 2026 begins on a Saturday. */
const NOW = Date.parse('2026-07-01T12:01:00Z');
const MINUTE = 60_000;

/** Each kind of schedule, an example, and its next two starts after `NOW`, in UTC. */
const SCHEDULES = [
  ['plain numbers', '30 22 4 7 *', '2026-07-04 22:30', '2027-07-04 22:30'],
  ['leading zeros', '05 02 * * *', '2026-07-02 02:05', '2026-07-03 02:05'],
  ['a list', '0 2,14 * * *', '2026-07-01 14:00', '2026-07-02 02:00'],
  ['a range', '0 22-23 * * *', '2026-07-01 22:00', '2026-07-01 23:00'],
  ['a step', '*/20 * * * *', '2026-07-01 12:20', '2026-07-01 12:40'],
  ['a step as long as its field', '*/60 */24 * * *', '2026-07-02 00:00', '2026-07-03 00:00'],
  ['a range with a step', '0 1-17/4 * * *', '2026-07-01 13:00', '2026-07-01 17:00'],
  ['a list of ranges and steps', '0 1-2,*/16 * * *', '2026-07-01 16:00', '2026-07-02 00:00'],
  ['stepped minutes that end beyond 59', '5-60/30 * * * *', '2026-07-01 12:05', '2026-07-01 12:35'],
  ['stepped hours that end beyond 23', '0 1-24/2 * * *', '2026-07-01 13:00', '2026-07-01 15:00'],
  ['stepped days that end beyond 31', '0 2 1-32/2 * *', '2026-07-03 02:00', '2026-07-05 02:00'],
  ['stepped months that end beyond 12', '0 2 1 2-13/2 *', '2026-08-01 02:00', '2026-10-01 02:00'],
  ['stepped weekdays that end beyond 7', '0 2 * * 1-8/2', '2026-07-03 02:00', '2026-07-05 02:00'],
  ['a question mark for a day', '0 2 ? * 1', '2026-07-06 02:00', '2026-07-13 02:00'],
  ['a question mark for a weekday', '0 2 15 * ?', '2026-07-15 02:00', '2026-08-15 02:00'],
  ['names of months in any case', '0 2 1 jan,DEC *', '2026-12-01 02:00', '2027-01-01 02:00'],
  ['named months with a step', '0 2 1 feb-dec/3 *', '2026-08-01 02:00', '2026-11-01 02:00'],
  ['names of weekdays in any case', '0 2 * * Mon-FRI', '2026-07-02 02:00', '2026-07-03 02:00'],
  ['Sunday as 0', '0 2 * * 0', '2026-07-05 02:00', '2026-07-12 02:00'],
  ['Sunday as 7', '0 2 * * 7', '2026-07-05 02:00', '2026-07-12 02:00'],
  ['a range that ends on Sunday', '0 2 * * sat-sun', '2026-07-04 02:00', '2026-07-05 02:00'],
  ['a week from Sunday to Sunday', '0 2 * * sun-sun', '2026-07-02 02:00', '2026-07-03 02:00'],
  ['the last day of the month', '0 2 L * *', '2026-07-31 02:00', '2026-08-31 02:00'],
  ['the last day in a list', '0 2 15,l * *', '2026-07-15 02:00', '2026-07-31 02:00'],
  ['the last working day', '0 2 LW 10,11 *', '2026-10-30 02:00', '2026-11-30 02:00'],
  ['the nearest working day', '0 2 15W * *', '2026-07-15 02:00', '2026-08-14 02:00'],
  ['the first Sunday', '0 2 * * 0#1', '2026-07-05 02:00', '2026-08-02 02:00'],
  ['a list of numbered weekdays', '0 2 * * sat#1,sat#3', '2026-07-04 02:00', '2026-07-18 02:00'],
  ['a range of numbered weekdays', '0 2 * * 1-2#2', '2026-07-13 02:00', '2026-07-14 02:00'],
  ['the last Friday as 5L', '0 2 * * 5L', '2026-07-31 02:00', '2026-08-28 02:00'],
  ['the last Friday as fri#L', '0 2 * * fri#L', '2026-07-31 02:00', '2026-08-28 02:00'],
  ['a day or a weekday', '0 2 3 * mon', '2026-07-03 02:00', '2026-07-06 02:00'],
  ['a day that must also be a weekday', '0 2 1-7 * +mon', '2026-07-06 02:00', '2026-08-03 02:00'],
  ['an asterisk in a list of days', '0 2 *,1 * mon', '2026-07-02 02:00', '2026-07-03 02:00'],
  ['29 February', '0 2 29 2 *', '2028-02-29 02:00', '2032-02-29 02:00'],
] as const;

describe('a schedule that 0.1.0 accepts', () => {
  for (const [kind, schedule, ...starts] of SCHEDULES) {
    it(`is still valid, and opens at the same times, with ${kind}: ${schedule}`, () => {
      const windows = [{ schedule, duration: '1m' }];
      expect(windowProblem(windows)).to.equal(undefined);
      const first = earliestOpenTime(windows, NOW);
      const second = earliestOpenTime(windows, first + MINUTE);
      expect([first, second]).to.deep.equal(starts.map((start) => Date.parse(`${start.replace(' ', 'T')}Z`)));
    });
  }
});
