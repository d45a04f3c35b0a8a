import { Cron, CronPattern } from 'croner';
import type { BalancePolicySpec, MigrationWindow } from '../api/generated/balance-policy.ts';
import { isTimeZone } from '../api/validation/schedule-warnings.ts';
import { type Until, untilTime, type Wait } from '../api/wait.ts';
import { getOrCreate } from '../lib/collections.ts';
import { DAY_MS, parseDuration } from '../lib/duration.ts';
import { messageOf, OperatorError } from '../lib/errors.ts';

export type WindowState =
  /** Times are milliseconds since the epoch. `closes` is undefined if there are no windows. */
  | { readonly kind: 'Open'; readonly closes: number | undefined }
  | { readonly kind: 'Closed'; readonly opens: number };

// The backward search for window starts excludes its starting time. Adding this offset to the current time
// lets the search find a window that opens exactly now.
const SEARCH_OFFSET_MS = 1_000;

/**
 * Returns whether any migration window is open. Daylight saving changes are handled as follows:
 * - A window's duration is always elapsed time.
 * - If the clocks skip a window's start time, the window opens right after the skipped hour.
 * - If the start time occurs twice, the window opens only once.
 * - Exception: the last two rules do not apply to a schedule with `*` in its minute or hour field. Such a
 *   schedule matches in every hour that actually occurs.
 *
 * @throws OperatorError InvalidSpec if a schedule or time zone is invalid, or a schedule never matches.
 */
export function windowState(windows: readonly MigrationWindow[], now: number): WindowState {
  if (windows.length === 0) return { kind: 'Open', closes: undefined };
  const spans = windows.map(parseWindow).map(({ cron, durationMs }) => {
    const { last, next } = startsAround(cron, now);
    return { closes: last + durationMs, opens: next };
  });
  const closes = Math.max(...spans.map((window) => window.closes));
  return closes > now
    ? { kind: 'Open', closes }
    : { kind: 'Closed', opens: Math.min(...spans.map((window) => window.opens)) };
}

interface Starts {
  /** It is 0 if the schedule has no earlier start. */
  readonly last: number;
  readonly next: number;
}

/** Caches each schedule's last and next start time. An entry is valid while the time is between the two. */
const startsCache = new WeakMap<Cron, Starts>();

/** Returns the most recent start and the next one. The search is slow, so the result is cached. */
function startsAround(cron: Cron, now: number): Starts {
  const cachedStarts = startsCache.get(cron);
  if (cachedStarts && cachedStarts.last <= now && now < cachedStarts.next) return cachedStarts;
  const runs = cron.previousRuns(2, new Date(now + SEARCH_OFFSET_MS)).map((run) => run.getTime());
  const starts = { last: runs.find((run) => run <= now) ?? 0, next: nextStart(cron, now) };
  startsCache.set(cron, starts);
  return starts;
}

/**
 * How many start times `lastOpening` and `nextGap` check. A schedule with this many back-to-back windows
 * is effectively always open.
 */
const MAX_STARTS = 50;

/** Returns when the current or most recent window opened, if any. Windows without a gap between them count as one. */
export function lastOpening(windows: readonly MigrationWindow[], now: number): number | undefined {
  const schedules = windows.map(parseWindow);
  let time = now;
  for (let count = 0; count < MAX_STARTS * windows.length; count += 1) {
    const start = Math.max(...schedules.map(({ cron }) => startsAround(cron, time).last));
    if (start === 0) return undefined;
    time = start - 1;
    if (windowState(windows, time).kind === 'Closed') return start;
  }
  return undefined;
}

/**
 * Returns when the open window closes and the next one opens. Windows without a gap between them count as one.
 * Returns undefined if no window is open, or if no gap is in sight.
 */
export function nextGap(
  windows: readonly MigrationWindow[],
  now: number,
): { readonly closes: number; readonly opens: number } | undefined {
  let state = windowState(windows, now);
  for (let count = 0; count < MAX_STARTS && state.kind === 'Open' && state.closes !== undefined; count += 1) {
    const { closes } = state;
    state = windowState(windows, closes);
    if (state.kind === 'Closed') return { closes, opens: state.opens };
  }
  return undefined;
}

/** Returns the length of the longest window. If the open one is joined to others, they count as one. */
export function longestWindowMs(windows: readonly MigrationWindow[], now: number): number {
  const openMs = (nextGap(windows, now)?.closes ?? now) - (lastOpening(windows, now) ?? now);
  return Math.max(openMs, ...windows.map(parseWindow).map(({ durationMs }) => durationMs));
}

/** The early part of a window is its first half, but at most this long. */
const MAX_EARLY_MS = 3_600_000;

/** Whether a window is open, and a plan can still afford to wait in it. */
export function isEarlyInWindow(windows: readonly MigrationWindow[], now: number): boolean {
  const gap = nextGap(windows, now);
  const openedAt = gap && lastOpening(windows, now);
  if (gap === undefined || openedAt === undefined) return false;
  return now - openedAt < Math.min(MAX_EARLY_MS, (gap.closes - openedAt) / 2);
}

/** Whether a policy's new plan has to wait, for an approval or for a window. */
export function planWaits(
  { mode, windows }: Pick<BalancePolicySpec, 'mode' | 'windows'>,
  now: number,
): boolean {
  return mode === 'Approve' || windowState(windows, now).kind === 'Closed';
}

/** Returns `now` if a window is open, and otherwise when the next one opens. */
export function earliestOpenTime(windows: readonly MigrationWindow[], now: number): number {
  const state = windowState(windows, now);
  return state.kind === 'Closed' ? state.opens : now;
}

/** Returns when the first window that opens after `now` closes. One whose end is not in sight counts as a day long. */
export function endOfNextWindow(windows: readonly MigrationWindow[], now: number): number | undefined {
  const openTime = nextGap(windows, now)?.opens ?? earliestOpenTime(windows, now);
  return openTime > now ? (nextGap(windows, openTime)?.closes ?? openTime + DAY_MS) : undefined;
}

/** Returns an error message if a window is invalid. The CRD schema cannot detect hour 25 or 30 February. */
export function windowProblem(windows: readonly MigrationWindow[]): string | undefined {
  try {
    windows.forEach(parseWindow);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

function parseWindow(window: MigrationWindow, index: number) {
  const durationMs = parseDuration(window.duration);
  if (durationMs === undefined) {
    throw invalidWindow(index, `\`duration\` is '${window.duration}', it must be a duration such as '6h'`);
  }
  return { cron: cronOf(window, index), durationMs };
}

/**
 * Parsed schedules, by time zone and expression. Policies check their windows every few seconds, and parsing
 * is the main cost.
 */
const crons = new Map<string, Cron>();
const MAX_CACHED_CRONS = 1_000;

function cronOf({ schedule, timeZone = 'UTC' }: MigrationWindow, index: number): Cron {
  const key = `${timeZone} ${schedule}`;
  if (crons.size > MAX_CACHED_CRONS) crons.clear();
  return getOrCreate(crons, key, () => parseCron(schedule, timeZone, index));
}

function parseCron(schedule: string, timezone: string, index: number): Cron {
  if (!isTimeZone(timezone)) {
    throw invalidWindow(index, `there is no time zone '${timezone}', use one such as 'Europe/Berlin'`);
  }
  try {
    const cron = new Cron(schedule, {
      mode: '5-part',
      timezone,
      paused: true,
      // Treat a schedule as having fixed times unless its minute or hour is `*`. Daylight saving changes then
      // neither skip nor repeat a start, even with several starts a day, as in `0 2,14 * * *`.
      fixedTimeRule: 'no-wildcard',
    });
    if (cron.nextRun() !== null) return cron;
    // The parser takes a schedule with a colon for a single date.
    if (!isCronPattern(schedule)) throw notASchedule(schedule, index);
    throw invalidWindow(index, `the schedule '${schedule}' never matches (like 30 February)`);
  } catch (error) {
    if (error instanceof OperatorError) throw error;
    throw notASchedule(schedule, index);
  }
}

function notASchedule(schedule: string, index: number): OperatorError {
  return invalidWindow(index, `'${schedule}' is not a cron schedule: ${describeScheduleFault(schedule)}`);
}

/** The fields of a schedule, in their order. */
const CRON_FIELDS = [
  { name: 'minute', values: '0-59' },
  { name: 'hour', values: '0-23' },
  { name: 'day of the month', values: '1-31' },
  { name: 'month', values: '1-12 or jan-dec' },
  { name: 'day of the week', values: '0-7 or sun-sat' },
] as const;

/** Names the wrong fields of an invalid schedule. Each is parsed alone, because the parser's errors are only text. */
function describeScheduleFault(schedule: string): string {
  const fields = schedule.trim().split(/\s+/);
  const faults = CRON_FIELDS.flatMap(({ name, values }, position) => {
    const field = fields[position] ?? '*';
    const pattern = CRON_FIELDS.map((_, at) => (at === position ? field : '*')).join(' ');
    if (isCronPattern(pattern)) return [];
    const forms = /[-/]/.test(field) ? ', with ranges from low to high and steps such as */2' : '';
    return `the ${name} '${field}' is invalid, use ${values}${forms}`;
  });
  if (fields.length !== CRON_FIELDS.length || faults.length === 0)
    return "use five fields such as '0 22 * * *'";
  return faults.join('; ');
}

function isCronPattern(schedule: string): boolean {
  try {
    new CronPattern(schedule, undefined, { mode: '5-part' });
    return true;
  } catch {
    return false;
  }
}

function nextStart(cron: Cron, now: number): number {
  const nextRun = cron.nextRun(new Date(now));
  if (nextRun) return nextRun.getTime();
  throw new OperatorError('InvalidSpec', `The schedule '${cron.getPattern()}' never matches again`);
}

function invalidWindow(index: number, problem: string): OperatorError {
  return new OperatorError('InvalidSpec', `\`spec.windows[${index}]\`: ${problem}.`);
}

export function untilNextWindow(openTime: number): Until {
  return untilTime(openTime, (time) => `The next one opens at ${time}.`);
}

export function closedWindowWait(opens: number): Wait {
  return { reason: 'OutsideWindow', cause: 'No window is open.', until: untilNextWindow(opens) };
}
