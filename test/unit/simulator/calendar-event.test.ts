// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import { parseCalendarEvent } from '../../../simulator/scenario/calendar-event.ts';
import { cadenceOf } from '../../../src/proxmox/guests/ties/job-cadence.ts';

/** The last second before Thursday, 1 January 2026. */
const START = Date.UTC(2026, 0, 1) - 1_000;
const WEEK_MS = 7 * 86_400_000;

/** Returns the starts of a schedule after `START`, as long as `isWanted` says. */
function startsOf(schedule: string, isWanted: (time: number, count: number) => boolean): readonly Date[] {
  const next = parseCalendarEvent(schedule) ?? expect.fail(`${schedule} is refused`);
  const starts: Date[] = [];
  for (let time = next(START); Number.isFinite(time) && isWanted(time, starts.length); time = next(time))
    starts.push(new Date(time));
  return starts;
}

describe('a schedule in the simulator', () => {
  for (const [schedule, expected] of [
    ['sun..thu 21:00', ['01-01T21:00:00', '01-04T21:00:00', '01-05T21:00:00']],
    ['Wednesday,sat..Mon', ['01-03T00:00:00', '01-04T00:00:00', '01-05T00:00:00']],
    ['sat*-1..7 15:00 UTC', ['01-03T15:00:00', '02-07T15:00:00', '03-07T15:00:00']],
    ['quarterly', ['01-01T00:00:00', '04-01T00:00:00', '07-01T00:00:00']],
    ['*-*/2 1:2:3', ['01-01T01:02:03', '01-03T01:02:03', '01-05T01:02:03']],
    ['30:15', ['01-01T00:30:15', '01-01T01:30:15', '01-01T02:30:15']],
    ['2/0:00', ['01-01T02:00:00', '01-02T02:00:00', '01-03T02:00:00']],
    ['2026-02-03', ['02-03T00:00:00']],
    ['2020-02-03', []],
  ] as const) {
    it(`starts ${schedule} when Proxmox does`, () => {
      const starts = startsOf(schedule, (_, count) => count < 3);
      expect(starts.map((start) => start.toISOString().slice(5, 19))).to.deep.equal(expected);
    });
  }

  for (const schedule of [
    '',
    'Daily',
    'mond',
    'mon..',
    '22..2:00',
    '*,5',
    '*/0',
    '0/60',
    '13-1',
    '30:0:0',
    '1:0 utc',
  ]) {
    it(`is refused as "${schedule}", as in Proxmox`, () => {
      expect(parseCalendarEvent(schedule)).to.equal(undefined);
    });
  }

  for (const schedule of [
    'sun..thu 21:00',
    'tue,fri..mon2,22:30',
    'sat..sat 8..30/11:00',
    '5/0',
    'hourly',
    '*-* 7..18/2:0/15',
  ]) {
    it(`runs ${schedule} on the weekdays and as often as the operator expects`, () => {
      const starts = startsOf(schedule, (time) => time <= START + WEEK_MS);
      const { weekdays, runsPerDay, dates } = cadenceOf(schedule);
      expect(weekdays).to.have.members([...new Set(starts.map((start) => (start.getUTCDay() + 6) % 7))]);
      expect([weekdays.length * runsPerDay, dates]).to.deep.equal([starts.length, undefined]);
    });
  }
});
