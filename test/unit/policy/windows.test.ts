import { expect } from 'chai';
import fc from 'fast-check';
import {
  earliestOpenTime,
  endOfNextWindow,
  isEarlyInWindow,
  lastOpening,
  nextGap,
  planWaits,
  windowState,
} from '../../../src/policy/windows.ts';

const NIGHTS = { schedule: '0 22 * * *', duration: '6h', timeZone: 'Europe/Berlin' };
const HOUR = 3_600_000;

function stateAt(time: string, ...windows: (typeof NIGHTS)[]): string {
  const state = windowState(windows, Date.parse(time));
  if (state.kind === 'Closed') return `Closed until ${new Date(state.opens).toISOString()}`;
  return state.closes === undefined ? 'Open' : `Open until ${new Date(state.closes).toISOString()}`;
}

describe('windows', () => {
  it('are always open if there are none', () => {
    expect(stateAt('2026-07-01T12:00:00Z')).to.equal('Open');
  });

  it('open exactly on schedule and close after their duration', () => {
    expect(stateAt('2026-07-01T19:59:59.999Z', NIGHTS)).to.equal('Closed until 2026-07-01T20:00:00.000Z');
    expect(stateAt('2026-07-01T20:00:00Z', NIGHTS)).to.equal('Open until 2026-07-02T02:00:00.000Z');
    expect(stateAt('2026-07-02T01:59:59.999Z', NIGHTS)).to.equal('Open until 2026-07-02T02:00:00.000Z');
    expect(stateAt('2026-07-02T02:00:00Z', NIGHTS)).to.equal('Closed until 2026-07-02T20:00:00.000Z');
  });

  it('that follow each other without a break opened with the first of them', () => {
    const both = [
      { schedule: '0 1,2 * * *', duration: '2h' },
      { schedule: '0 4 * * *', duration: '1h' },
    ];
    const opened = (time: string) => lastOpening(both, Date.parse(time));
    expect(opened('2026-07-02T03:30:00Z')).to.equal(Date.parse('2026-07-02T01:00:00Z'));
    expect(opened('2026-07-02T23:00:00Z')).to.equal(Date.parse('2026-07-02T01:00:00Z'));
    expect(opened('2026-07-03T01:00:00Z')).to.equal(Date.parse('2026-07-03T01:00:00Z'));
    expect(lastOpening([{ schedule: '* * * * *', duration: '1h' }], Date.now())).to.equal(undefined);
  });

  it('know the weekdays of a month, such as its first Sunday', () => {
    const first = { schedule: '0 2 * * 0#1', duration: '4h', timeZone: 'UTC' };
    expect(stateAt('2026-07-06T00:00:00Z', first)).to.equal('Closed until 2026-08-02T02:00:00.000Z');
  });

  it('last their duration when the clocks change meanwhile, in both directions', () => {
    expect(stateAt('2026-03-28T23:00:00Z', NIGHTS)).to.equal('Open until 2026-03-29T03:00:00.000Z');
    expect(stateAt('2026-10-24T23:00:00Z', NIGHTS)).to.equal('Open until 2026-10-25T02:00:00.000Z');
  });

  it('open right after the gap when the clocks skip their start', () => {
    const early = { ...NIGHTS, schedule: '30 2 * * *', duration: '1h' };
    expect(stateAt('2026-03-29T00:59:00Z', early)).to.equal('Closed until 2026-03-29T01:00:00.000Z');
    expect(stateAt('2026-03-29T01:00:00Z', early)).to.equal('Open until 2026-03-29T02:00:00.000Z');
  });

  it('open once when the clocks repeat their start', () => {
    const early = { ...NIGHTS, schedule: '30 2 * * *', duration: '10m' };
    expect(stateAt('2026-10-25T00:30:00Z', early)).to.equal('Open until 2026-10-25T00:40:00.000Z');
    expect(stateAt('2026-10-25T01:30:00Z', early)).to.equal('Closed until 2026-10-26T01:30:00.000Z');
  });

  it('behave the same if their starts are a list or a range', () => {
    const twice = { ...NIGHTS, schedule: '15,45 2 * * *', duration: '10m' };
    expect(stateAt('2026-03-29T00:59:00Z', twice)).to.equal('Closed until 2026-03-29T01:00:00.000Z');
    expect(stateAt('2026-03-29T01:05:00Z', twice)).to.equal('Open until 2026-03-29T01:10:00.000Z');
    expect(stateAt('2026-03-29T01:15:00Z', twice)).to.equal('Closed until 2026-03-30T00:15:00.000Z');
    expect(stateAt('2026-10-25T00:50:00Z', twice)).to.equal('Open until 2026-10-25T00:55:00.000Z');
    expect(stateAt('2026-10-25T01:20:00Z', twice)).to.equal('Closed until 2026-10-26T01:15:00.000Z');
    const range = { ...NIGHTS, schedule: '30 1-2 * * *', duration: '20m' };
    expect(stateAt('2026-10-25T00:45:00Z', range)).to.equal('Open until 2026-10-25T00:50:00.000Z');
    expect(stateAt('2026-10-25T01:45:00Z', range)).to.equal(
      'Closed until 2026-10-25T23:30:00.000Z'.replace('25T23:30', '26T00:30'),
    );
  });

  it('follow elapsed time if hourly, and open twice in a repeated hour', () => {
    const hourly = { ...NIGHTS, schedule: '0 * * * *', duration: '10m' };
    expect(stateAt('2026-10-25T00:05:00Z', hourly)).to.equal('Open until 2026-10-25T00:10:00.000Z');
    expect(stateAt('2026-10-25T01:05:00Z', hourly)).to.equal('Open until 2026-10-25T01:10:00.000Z');
    expect(stateAt('2026-03-29T01:05:00Z', hourly)).to.equal('Open until 2026-03-29T01:10:00.000Z');
    const even = { ...NIGHTS, schedule: '0 */2 * * *', duration: '10m' };
    expect(stateAt('2026-03-29T00:30:00Z', even)).to.equal('Closed until 2026-03-29T02:00:00.000Z');
  });

  it('longer than the time between their starts are always open', () => {
    const daily = { ...NIGHTS, duration: '30h' };
    fc.assert(
      fc.property(fc.integer({ min: Date.UTC(2026, 0), max: Date.UTC(2027, 0) }), (now) => {
        expect(windowState([daily], now).kind).to.equal('Open');
      }),
    );
  });

  it('stay open right before they open again', () => {
    const daily = { ...NIGHTS, duration: '30h' };
    expect(stateAt('2026-07-01T19:59:59.500Z', daily)).to.equal('Open until 2026-07-02T02:00:00.000Z');
  });

  it('are the same whatever was asked before, even if the clock is set back @extended', () => {
    const schedules = ['0 22 * * *', '30 2 * * *', '0 */2 * * *', '15 1,2 * * *', '* * * * *', '0 4 * * 0#1'];
    const DAY = 24 * HOUR;
    fc.assert(
      fc.property(
        fc.constantFrom(...schedules),
        fc.constantFrom('10m', '3h', '30h'),
        // These are the two daylight saving time transitions.
        fc.constantFrom(Date.UTC(2026, 2, 29), Date.UTC(2026, 9, 25)),
        fc.array(fc.integer({ min: -DAY, max: DAY }), { minLength: 2, maxLength: 5 }),
        (schedule, duration, day, offsets) => {
          const windows = [{ ...NIGHTS, schedule, duration }];
          const states = offsets.map((offset) => windowState(windows, day + offset));
          const afresh = offsets.map((offset) => {
            windowState(windows, day + 100 * DAY);
            return windowState(windows, day + offset);
          });
          expect(states).to.deep.equal(afresh);
        },
      ),
    );
  });

  it('are open while one of several is, until the last of them closes', () => {
    const noon = { schedule: '0 12 * * *', duration: '1h', timeZone: 'UTC' };
    const longer = { schedule: '30 12 * * *', duration: '2h', timeZone: 'UTC' };
    expect(stateAt('2026-07-01T12:45:00Z', noon, longer)).to.equal('Open until 2026-07-01T14:30:00.000Z');
    expect(stateAt('2026-07-01T11:00:00Z', longer, noon)).to.equal('Closed until 2026-07-01T12:00:00.000Z');
  });

  it('are open at a time exactly when a start lies no longer ago than the duration', () => {
    const hourly = { schedule: '15 * * * *', duration: '20m', timeZone: 'Europe/Berlin' };
    fc.assert(
      fc.property(fc.integer({ min: Date.UTC(2026, 0), max: Date.UTC(2027, 0) }), (now) => {
        const sinceQuarterPast = (((now - HOUR / 4) % HOUR) + HOUR) % HOUR;
        expect(windowState([hourly], now).kind).to.equal(sinceQuarterPast < 1_200_000 ? 'Open' : 'Closed');
      }),
    );
  });

  it('stay open on Monday if they open on Saturday and on Sunday for 48 hours', () => {
    const onMonday = (schedule: string) =>
      windowState([{ schedule, duration: '48h' }], Date.parse('2026-07-06T12:00:00Z')).kind;
    expect(['0 0 * * sat-sun', '0 0 * * sat'].map(onMonday)).to.deep.equal(['Open', 'Closed']);
  });

  for (const [problem, window, text] of [
    ['a schedule that is none', { ...NIGHTS, schedule: 'at ten in the evening' }, 'is not a cron schedule'],
    ['a schedule of four fields', { ...NIGHTS, schedule: '0 22 * *' }, 'use five fields'],
    ['the minute 60', { ...NIGHTS, schedule: '60 22 * * *' }, ": the minute '60' is invalid, use 0-59."],
    ['the hour 24', { ...NIGHTS, schedule: '0 24 * * *' }, ": the hour '24' is invalid, use 0-23."],
    ['the day 32', { ...NIGHTS, schedule: '0 0 32 * *' }, ": the day of the month '32' is invalid"],
    ['the month 13', { ...NIGHTS, schedule: '0 0 * 13 *' }, ": the month '13' is invalid"],
    ['the day su', { ...NIGHTS, schedule: '0 0 * * su' }, ": the day of the week 'su' is invalid"],
    ['hours across midnight', { ...NIGHTS, schedule: '0 22-4 * * *' }, 'ranges from low to high'],
    ['a time of day as the hour', { ...NIGHTS, schedule: '0 22:00 * * *' }, ": the hour '22:00' is invalid"],
    ['two wrong fields', { ...NIGHTS, schedule: '0 24 * * su' }, "0-23; the day of the week 'su'"],
    ['a schedule that never matches', { ...NIGHTS, schedule: '0 0 31 2 *' }, 'never matches'],
    ['a duration that is none', { ...NIGHTS, duration: 'long' }, "`duration` is 'long'"],
    ['four fields of which one is wrong', { ...NIGHTS, schedule: '0 24 * *' }, 'use five fields'],
    ['an unknown time zone', { ...NIGHTS, timeZone: 'Mars/Olympus' }, "there is no time zone 'Mars/Olympus'"],
  ] as const) {
    it(`reject ${problem}, naming which window it is`, () => {
      expect(() => windowState([NIGHTS, window], Date.UTC(2026, 6)))
        .to.throw(text)
        .with.property('code', 'InvalidSpec');
      expect(() => windowState([NIGHTS, window], Date.UTC(2026, 6))).to.throw('`spec.windows[1]`');
    });
  }
});

describe('the next gap between windows', () => {
  const now = Date.parse('2026-07-01T01:30:00Z');

  it('begins only after the last of several windows that follow each other', () => {
    expect(nextGap([{ schedule: '0 1,2,3 * * *', duration: '1h' }], now)).to.deep.equal({
      closes: Date.parse('2026-07-01T04:00:00Z'),
      opens: Date.parse('2026-07-02T01:00:00Z'),
    });
  });

  it('does not exist without windows, or if they never close', () => {
    expect(nextGap([], now)).to.equal(undefined);
    expect(nextGap([{ schedule: '0 * * * *', duration: '1h' }], now)).to.equal(undefined);
  });
});

describe('a nightly window at 01:00', () => {
  const lasting = (duration: string) => [{ schedule: '0 1 * * *', duration }];
  const at = (time: string, day = 1) => Date.parse(`2026-07-0${day}T${time}:00Z`);

  for (const [duration, time, isEarly] of [
    ['1h', '00:59', false],
    ['1h', '01:29', true],
    ['1h', '01:30', false],
    ['6h', '01:59', true],
    ['6h', '02:00', false],
    ['24h', '01:00', false],
  ] as const) {
    it(`of ${duration} is ${isEarly ? '' : 'not '}in its early part at ${time}`, () => {
      expect(isEarlyInWindow(lasting(duration), at(time))).to.equal(isEarly);
    });
  }

  it('lets a plan start only while it is open, and only without the mode Approve', () => {
    const windows = lasting('1h');
    expect(planWaits({ mode: 'Automatic', windows }, at('01:30'))).to.equal(false);
    expect(planWaits({ mode: 'Automatic', windows }, at('02:00'))).to.equal(true);
    expect(planWaits({ mode: 'Approve', windows }, at('01:30'))).to.equal(true);
  });

  it('is the next window until it opens', () => {
    expect(earliestOpenTime(lasting('1h'), at('00:30'))).to.equal(at('01:00'));
    expect(endOfNextWindow(lasting('1h'), at('00:30'))).to.equal(at('02:00'));
    expect(nextGap(lasting('1h'), at('00:30'))).to.equal(undefined);
  });

  it("is followed by the next night's window while it is open, unless it never closes", () => {
    expect(earliestOpenTime(lasting('1h'), at('01:30'))).to.equal(at('01:30'));
    expect(endOfNextWindow(lasting('1h'), at('01:30'))).to.equal(at('02:00', 2));
    expect(endOfNextWindow(lasting('24h'), at('01:30'))).to.equal(undefined);
  });
});
