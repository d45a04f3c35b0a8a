import { useEffect, useState } from 'preact/hooks';
import { DAY_MS } from '../../lib/duration.ts';
import type { PlanHeading } from '../../presentation/cluster-view.ts';
import {
  describePlanState,
  nextEvaluation,
  relativeTime,
  withLocalTimes,
} from '../../presentation/relative-time.ts';

/** Returns the current time, and re-renders every second while the tab is visible. */
export function useNow(): number {
  const [now, setNow] = useState(() => Date.now());
  useEffect(() => {
    const timer = setInterval(() => {
      if (!document.hidden) setNow(Date.now());
    }, 1_000);
    return () => clearInterval(timer);
  }, []);
  return now;
}

/** Shows a live countdown, such as `The next evaluation is in 4m30s.` */
export function Countdown({ to }: { readonly to: string }) {
  return <>{nextEvaluation(to, useNow())}</>;
}

/** Shows a plan's state, with its live age and expiry. */
export function PlanState(heading: PlanHeading) {
  const now = useNow();
  return <>{describePlanState(heading, now, { now })}</>;
}

/** Shows a message with its timestamps in local time. Only a message that has some follows the clock. */
export function LocalTimes({ text }: { readonly text: string }) {
  const hasTimes = withLocalTimes(text, { now: Date.now() }) !== text;
  return hasTimes ? <LiveTimes text={text} /> : text;
}

function LiveTimes({ text }: { readonly text: string }) {
  return <>{withLocalTimes(text, { now: useNow() })}</>;
}

/** Shows a live relative time, such as `4m30s ago`. A future time, caused by clock skew, counts as now. */
export function Ago({ time }: { readonly time: string }) {
  return (
    <time dateTime={time} title={time}>
      {relativeTime(time, Math.max(useNow(), Date.parse(time)), '', '').trim()}
    </time>
  );
}

const CLOCK = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const DAY = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const WEEKDAY = new Intl.DateTimeFormat('en-GB', { weekday: 'short' });

/** Formats a local time as `14:32` today, `Mon 14:32` within a week, and `14 Dec 14:32` otherwise. */
export function shortTime(time: string | number): string {
  const now = Date.now();
  const date = new Date(time);
  const clock = CLOCK.format(date);
  if (date.toDateString() === new Date(now).toDateString()) return clock;
  return `${now - date.getTime() < 6 * DAY_MS ? WEEKDAY.format(date) : DAY.format(date)} ${clock}`;
}
