/** The schedules of Proxmox's jobs, without dates and in UTC (docs/development/proxmox-api.md §4.16). */

const MINUTE_MS = 60_000;
const WEEK_MINUTES = 7 * 24 * 60;
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const KEYWORDS: Readonly<Record<string, string>> = {
  minutely: '*:*',
  hourly: '*:0',
  daily: '0:0',
  weekly: 'mon 0:0',
};

/** Returns the first start after a time. Both are in milliseconds since the epoch. */
export type CalendarEvent = (after: number) => number;

/** Parses a schedule such as `sun 01:00`, `0/15` or `mon..fri 8..17:30`. Returns undefined for any other form. */
export function parseCalendarEvent(schedule: string): CalendarEvent | undefined {
  const text = KEYWORDS[schedule] ?? schedule;
  const [, days = '*', time = '0:0'] = /^(?:([a-z][a-z,.]*) ?)?([\d*]\S*)?$/.exec(text) ?? [text, ''];
  const [minute = '', hour = '*', ...rest] = time.split(':').reverse();
  const numberedDays = days.replace(/[a-z]+/g, (day) => String(WEEKDAYS.indexOf(day)));
  const [weekdays, hours, minutes] = [valuesOf(numberedDays, 6), valuesOf(hour, 23), valuesOf(minute, 59)];
  if (!weekdays || !hours || !minutes || rest.length > 0) return undefined;
  return (after) => {
    const date = new Date(Math.floor(after / MINUTE_MS) * MINUTE_MS);
    for (let step = 0; step < WEEK_MINUTES; step += 1) {
      date.setTime(date.getTime() + MINUTE_MS);
      const isDay = weekdays.has((date.getUTCDay() + 6) % 7);
      if (isDay && hours.has(date.getUTCHours()) && minutes.has(date.getUTCMinutes())) break;
    }
    return date.getTime();
  };
}

/** Expands a list of values, ranges and repetitions. Returns undefined if one is invalid. */
function valuesOf(field: string, highest: number): ReadonlySet<number> | undefined {
  const values = new Set<number>();
  for (const part of field.split(',')) {
    const [, from, until, step] = /^(\*|\d+)(?:\.\.(\d+))?(?:\/([1-9]\d*))?$/.exec(part) ?? [];
    const first = from === '*' ? 0 : Number(from);
    const last = Number(until ?? (from === '*' || step ? highest : first));
    if (!(first <= last && last <= highest)) return undefined;
    for (let value = first; value <= last; value += Number(step ?? 1)) values.add(value);
  }
  return values;
}
