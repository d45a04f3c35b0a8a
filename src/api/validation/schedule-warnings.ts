const SHORT_NAME = /^[A-Z]{3}$/i;

/**
 * Returns a time zone's canonical name, such as `Europe/Berlin` for `europe/berlin`. Undefined if unknown.
 */
function canonicalTimeZone(timeZone: string): string | undefined {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
  } catch {
    return undefined;
  }
}

export function isTimeZone(timeZone: string): boolean {
  return canonicalTimeZone(timeZone) !== undefined;
}

/** Returns a warning for a time zone that the API server accepts but that is unknown or ambiguous. */
export function timeZoneWarning(timeZone: string): string | undefined {
  const fullName = canonicalTimeZone(timeZone);
  if (fullName === undefined) {
    return `there is no time zone '${timeZone}', so the operator will reject it: use one such as 'Europe/Berlin'.`;
  }
  if (!SHORT_NAME.test(timeZone) || fullName === 'UTC') return undefined;
  return `the time zone '${timeZone}' is ambiguous and is read as '${fullName}': write the full name.`;
}

/** The cron day-of-month ranges for the first four weeks of a month. */
const WEEKS = ['1-7', '8-14', '15-21', '22-28'];

/**
 * Warns about a cron schedule that restricts both the day of the month and the day of the week. Cron runs
 * when either field matches, whereas most users expect that both must match.
 */
export function scheduleWarning(schedule: string): string | undefined {
  const [minute, hour, day = '*', month, weekday = '*'] = schedule.split(' ');
  if ([day, weekday].some((field) => field === '*' || field === '?')) return undefined;
  const ordinal = WEEKS.indexOf(day) + 1;
  const isOneDay = /^\w+$/.test(weekday);
  const advice =
    ordinal > 0 && isOneDay
      ? `for one week of the month, write '${minute} ${hour} * ${month} ${weekday}#${ordinal}'`
      : "for the first Sunday of each month, write '0 2 * * 0#1'";
  return `'${schedule}' is every day of the month that matches '${day}', and also every day of the week that matches '${weekday}'; ${advice}.`;
}
