import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import { DAY_MS, formatDuration } from '../lib/duration.ts';
import type { PlanHeading } from './cluster-view.ts';

/** Formats an RFC 3339 time relative to now, such as `is in 4m30s` or `was due 3d ago`. */
export function relativeTime(time: string, now: number, future: string, past: string): string {
  const distance = Date.parse(time) - now;
  return distance > 0
    ? `${future} in ${formatCoarseDuration(distance)}`
    : `${past} ${formatCoarseDuration(-distance)} ago`;
}

/** Says how long something has lasted since an RFC 3339 time, such as `4m30s`. */
export function ageOf(time: string, now: number): string {
  return formatCoarseDuration(Math.max(0, now - Date.parse(time)));
}

/** Formats a duration, dropping the small units from long ones. */
function formatCoarseDuration(milliseconds: number): string {
  if (milliseconds >= 2 * DAY_MS) return `${Math.floor(milliseconds / DAY_MS)}d`;
  const unit = milliseconds >= 3_600_000 ? 60_000 : 1_000;
  return formatDuration(Math.floor(milliseconds / unit) * unit);
}

/** Formats a duration in one unit, such as `16s`, `5m` or `24h`. A negative one, from a clock that lags, is `0s`. */
function formatRoundedDuration(milliseconds: number): string {
  const unit = [3_600_000, 60_000].find((each) => milliseconds >= each) ?? 1_000;
  return formatCoarseDuration(Math.round(Math.max(0, milliseconds) / unit) * unit);
}

/** When and where a person reads a text. */
export interface Reader {
  /** In epoch milliseconds. */
  readonly now: number;
  /** The name of a time zone, such as `Europe/Berlin`. The default is the system's. */
  readonly timeZone?: string | undefined;
}

/** A date that is further away needs its year. */
const NEAR_MS = 180 * DAY_MS;

/** Formats an RFC 3339 time as `22:00 CET` today, and as `22:00 CET on Fri 8 Jan` on another day. */
export function localTime(time: string, { now, timeZone }: Reader): string {
  const timeMs = Date.parse(time);
  const format = (options: Intl.DateTimeFormatOptions, ms = timeMs) =>
    new Intl.DateTimeFormat('en-GB', { ...options, timeZone }).format(ms).replace(',', '');
  const clock = format({ hour: '2-digit', minute: '2-digit', timeZoneName: 'short' });
  if (format({}) === format({}, now)) return clock;
  const year = Math.abs(timeMs - now) > NEAR_MS ? 'numeric' : undefined;
  return `${clock} on ${format({ weekday: 'short', day: 'numeric', month: 'short', year })}`;
}

/** Matches a command in backquotes, or else captures an RFC 3339 time that is a word of its own. */
const COMMAND_OR_TIME = /`[^`]*`|(?<!\S)(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)(?=[.,;:)]*(?:\s|$))/g;

/**
 * Renders each timestamp of a message as a local time with its distance, such as `22:00 CET (in 7h5m)`. A timestamp
 * in a command or in a quoted name stays (docs/development/decisions/status.md#times-and-warnings).
 */
export function withLocalTimes(message: string, reader: Reader): string {
  return message.replace(COMMAND_OR_TIME, (match, time: string | undefined) =>
    time === undefined || Number.isNaN(Date.parse(time))
      ? match
      : `${localTime(time, reader)} (${relativeTime(time, reader.now, '', '').trim()})`,
  );
}

/**
 * Returns a sentence such as `Plan 2-7bf1d971b8ff for lab awaits approval (made 16s ago, expires in 24h).`
 * @param reader Adds the local time of the expiry, for a view whose lines have room for it.
 */
export function describePlanState(
  { subject, state, made, expires }: PlanHeading,
  now: number,
  reader?: Reader,
): string {
  const age = `made ${formatRoundedDuration(now - Date.parse(made))} ago`;
  if (expires === undefined) return `${subject} (${age}) ${state}.`;
  const remainingMs = Date.parse(expires) - now;
  if (remainingMs <= 0) return `${subject} ${state} (${age}, expired).`;
  const time = reader ? `, at ${localTime(expires, reader)}` : '';
  return `${subject} ${state} (${age}, expires in ${formatRoundedDuration(remainingMs)}${time}).`;
}

/** Gives the local time of the expiry whose distance `describePlanState` gives. Returns undefined if none is ahead. */
export function describePlanExpiry({ expires }: PlanHeading, reader: Reader): string | undefined {
  if (expires === undefined || Date.parse(expires) <= reader.now) return undefined;
  return `The plan expires at ${localTime(expires, reader)}.`;
}

/** Returns the migration's duration by the Proxmox clock, or an empty string if its start is unknown. */
export function durationOf({ startTime, endTime }: Pick<HistoryEntry, 'startTime' | 'endTime'>): string {
  return startTime === undefined ? '' : formatDuration(Date.parse(endTime) - Date.parse(startTime));
}

/** Returns a message such as `The next evaluation is in 4m30s.` */
export function nextEvaluation(time: string, now: number): string {
  return `${relativeTime(time, now, 'The next evaluation is', 'The next evaluation was due')}.`;
}
