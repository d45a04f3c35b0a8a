/** Reads on which days and how often a job's schedule runs (docs/development/proxmox-api.md §4.16). */

/** A schedule without its times of day. */
export interface Cadence {
  /** The days of the week, from 0 for Monday. */
  readonly weekdays: readonly number[];
  /** The years, months and days to which the schedule is limited, or undefined. The text is only compared. */
  readonly dates: string | undefined;
  readonly runsPerDay: number;
}

const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const KEYWORDS = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:0'],
  ['daily', '0:0'],
  ['weekly', 'mon'],
  ['monthly', '*-1'],
  ['quarterly', '1,4,7,10-1'],
  ['semiannually', '1,7-1'],
  ['semi-annually', '1,7-1'],
  ['yearly', '1-1'],
  ['annually', '1-1'],
]);
const MINUTES_PER_DAY = 24 * 60;

const FIELD = String.raw`\*(?:/\d+)?|\d[\d.,/]*`;
/** The weekdays, the date and the time are each optional, and so is the space between them. */
const SCHEDULE = new RegExp(
  String.raw`^([a-z][a-z.,]*)?\s*(?:(?:(${FIELD})-)?(${FIELD})-(${FIELD}))?\s*((?:${FIELD})(?::(?:${FIELD})){0,2})?$`,
);

/** A schedule that cannot be parsed gets a cadence that only the same text makes up for. */
export function cadenceOf(schedule: string): Cadence {
  const text = schedule.toLowerCase().trim().replace(/utc$/, '').trim();
  const [isParsed, days = 'mon..sun', year = '*', month = '*', day = '*', time = '0:0'] =
    SCHEDULE.exec(KEYWORDS.get(text) ?? text) ?? [];
  const weekdays = weekdaysOf(days);
  const runsPerDay = countRuns(time);
  if (isParsed === undefined || weekdays.length === 0 || runsPerDay === 0)
    return { weekdays: [...WEEKDAYS.keys()], dates: schedule, runsPerDay: MINUTES_PER_DAY };
  const [months, monthDays] = [valuesOf(month, 1, 12), valuesOf(day, 1, 31)];
  const isEveryDate = year === '*' && months.length === 12 && monthDays.length === 31;
  return { weekdays, dates: isEveryDate ? undefined : `${year}-${months}-${monthDays}`, runsPerDay };
}

/** Expands a list of weekdays and ranges. A range such as `sat..mon` wraps around the end of the week. */
function weekdaysOf(field: string): readonly number[] {
  const ranges = field
    .split(',')
    .map((range) => range.split('..').map((day) => WEEKDAYS.indexOf(day.slice(0, 3))));
  if (ranges.flat().includes(-1)) return [];
  const daysFrom = (first: number, day: number) => (day - first + 7) % 7;
  return [...WEEKDAYS.keys()].filter((day) =>
    ranges.some(([first = 0, last = first]) => daysFrom(first, day) <= daysFrom(first, last)),
  );
}

/**
 * Counts the minutes of a day in which a job starts, because the scheduler starts it at most once a minute. Proxmox
 * takes the first of two fields for minutes if it has a number that is too large for an hour.
 */
function countRuns(time: string): number {
  const [first = '', second] = time.split(':');
  const hasHours = second !== undefined && first.split(/\D+/).every((digits) => Number(digits) < 24);
  const [hours, minutes] = hasHours ? [first, second] : ['*', first];
  return valuesOf(hours, 0, 23).length * valuesOf(minutes, 0, 59).length;
}

/** Expands a list of values, ranges and repetitions, such as `1,8..18/2`. A step of 0 leaves only the first value. */
function valuesOf(field: string, lowest: number, highest: number): readonly number[] {
  const tests = field.split(',').map((part) => {
    const [, from, until, step] = /^(\*|\d+)(?:\.\.(\d+))?(?:\/(\d+))?$/.exec(part) ?? [];
    const first = from === '*' ? lowest : Number(from);
    const last = Number(until ?? (from === '*' || step ? highest : first));
    return (value: number) =>
      value === first || (value > first && value <= last && (value - first) % Number(step ?? 1) === 0);
  });
  return [...Array(highest + 1).keys()]
    .slice(lowest)
    .filter((value) => tests.some((includes) => includes(value)));
}
