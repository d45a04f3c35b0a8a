/** The schedules of Proxmox's jobs (docs/development/proxmox-api.md §4.16). The simulated nodes' time zone is UTC. */

const DAY_MS = 86_400_000;
/** Dates fall on the same weekdays again after 28 years. */
const SEARCHED_DAYS = 28 * 366;
const WEEKDAYS = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];
const KEYWORDS = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:0'],
  ['daily', '0:0'],
  ['weekly', 'mon'],
  ['monthly', '*-1'],
  ['quarterly', '1/3-1'],
  ['semiannually', '1/6-1'],
  ['semi-annually', '1/6-1'],
  ['yearly', '1-1'],
  ['annually', '1-1'],
]);

/** Returns the first start after a time, or infinity if there is none. Both are in milliseconds since the epoch. */
export type CalendarEvent = (after: number) => number;

type Values = readonly number[];

/** Parses a schedule such as `sun..thu 01:00`, `0/15` or `sat *-1..7 15:00`. Returns undefined if Proxmox refuses it. */
export function parseCalendarEvent(schedule: string): CalendarEvent | undefined {
  const local = schedule.trim().replace(/UTC$/, '').trimEnd();
  if (local === '') return undefined;
  const [days, afterDays] = take(/^[a-z][a-z,.]*/i, KEYWORDS.get(local) ?? local);
  const [date, time] = take(/^(?:[\d*.,/]+-)+(?:\*(?:\/\d+)?|[\d.,/]+)/, afterDays);
  const weekdays = parseWeekdays(days ?? 'mon..sun');
  const isDate = parseDate(date ?? '*-*');
  const [hours, minutes, seconds] = parseTime(time || '0:0');
  if (!weekdays || !isDate || !hours || !minutes || !seconds) return undefined;
  const times = hours.flatMap((hour) =>
    minutes.flatMap((minute) => seconds.map((second) => 1_000 * (3_600 * hour + 60 * minute + second))),
  );
  return (after) => {
    for (let step = 0; step < SEARCHED_DAYS; step += 1) {
      const midnight = (Math.floor(after / DAY_MS) + step) * DAY_MS;
      const day = new Date(midnight);
      if (!weekdays.includes((day.getUTCDay() + 6) % 7) || !isDate(day)) continue;
      const start = times.find((each) => midnight + each > after);
      if (start !== undefined) return midnight + start;
    }
    return Number.POSITIVE_INFINITY;
  };
}

/** Splits a part off the start of a schedule, if it is there. The space after the part is optional. */
function take(part: RegExp, text: string): readonly [string | undefined, string] {
  const [found] = part.exec(text) ?? [];
  return [found, text.slice(found?.length).trimStart()];
}

/** Expands a list of days and ranges, from 0 for Monday. A range may wrap around the end of the week. */
function parseWeekdays(field: string): Values | undefined {
  const days: number[] = [];
  for (const part of field.toLowerCase().split(',')) {
    const ends = part
      .split('..')
      .map((name) => WEEKDAYS.findIndex((day) => [day, day.slice(0, 3)].includes(name)));
    const [first = -1, last = first] = ends;
    if (ends.length > 2 || ends.includes(-1)) return undefined;
    for (let day = first; day <= (last < first ? last + 7 : last); day += 1) days.push(day % 7);
  }
  return days;
}

function parseDate(text: string): ((date: Date) => boolean) | undefined {
  const [day = '', month = '', year = '*', ...rest] = text.split('-').reverse();
  const [years, months, days] = [valuesOf(year, 2199), valuesOf(month, 12, 1), valuesOf(day, 31, 1)];
  if (!years || !months || !days || rest.length > 0) return undefined;
  return (date) =>
    days.includes(date.getUTCDate()) &&
    months.includes(date.getUTCMonth() + 1) &&
    years.includes(date.getUTCFullYear());
}

/** Returns the hours, minutes and seconds. A first field that is no valid list of hours holds the minutes. */
function parseTime(text: string): readonly (Values | undefined)[] {
  const fields = text.split(':');
  const hours = fields.length > 1 ? valuesOf(fields[0] ?? '', 23) : undefined;
  const [minute = '', second = '0', ...rest] = fields.slice(hours ? 1 : 0);
  return rest.length > 0 ? [] : [hours ?? valuesOf('*', 23), valuesOf(minute, 59), valuesOf(second, 59)];
}

/**
 * Expands a list of values, ranges and repetitions, in ascending order. Returns undefined if one is invalid.
 *
 * @param lowest The value at which `*` begins.
 */
function valuesOf(field: string, highest: number, lowest = 0): Values | undefined {
  const values = new Set<number>();
  const isWildcard = /^\*(?:\/0*[1-9]\d*)?$/.test(field);
  for (const part of (isWildcard ? field.replace('*', `${lowest}..${highest}`) : field).split(',')) {
    const [, from, until, repetition] = /^(\d+)(?:\.\.(\d+))?(?:\/(\d+))?$/.exec(part) ?? [];
    const first = Number(from);
    const last = Number(until ?? (repetition ? highest : first));
    const step = Number(repetition ?? 1);
    if (!(first <= last && last <= highest && step <= highest)) return undefined;
    // A step of 0 leaves only the first value.
    for (let value = first; value <= last; value += step || Number.POSITIVE_INFINITY) values.add(value);
  }
  return [...values].sort((left, right) => left - right);
}
