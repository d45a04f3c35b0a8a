import { countOf } from '../lib/listing.ts';
import type { HistoryView, PastMigration } from '../presentation/cluster-view.ts';
import { DAY_MS, durationOf } from '../presentation/relative-time.ts';
import { FirstItems } from './first-items.tsx';
import { dayOf, shortTime, useNow } from './times.tsx';

/** Lists the recorded migrations. */
export function History({ entries, forgotten }: HistoryView) {
  const oldest = entries.at(-1);
  if (oldest === undefined) {
    return (
      <section aria-labelledby="history">
        <h2 id="history">History</h2>
        <p class="quiet">This policy has not migrated anything yet.</p>
      </section>
    );
  }
  const failed = entries.filter(({ outcome }) => outcome !== 'Succeeded').length;
  return (
    <section class="past" aria-labelledby="history">
      <h2 id="history">
        History{' '}
        <small>
          {countOf(entries.length, 'migration')}
          {failed > 0 && `, ${failed} did not work`}
        </small>
      </h2>
      <TimeLine entries={entries} />
      <FirstItems items={entries} most={5}>
        {(entry) => <Past key={entry.id} {...entry} />}
      </FirstItems>
      <p class="quiet">
        The record begins {shortTime(oldest.endTime)}.
        {forgotten > 0 && ` ${forgotten} earlier migrations are no longer in it.`}
      </p>
    </section>
  );
}

function Past(entry: PastMigration) {
  const { name, vmid, source, target, outcome, message, reason, endTime, undo } = entry;
  const worked = outcome === 'Succeeded';
  return (
    <li>
      <details>
        <summary>
          <time dateTime={endTime} title={endTime}>
            {shortTime(endTime)}
          </time>
          <span>
            <b>{name}</b> {vmid}
          </span>
          <span class="way">
            {source} → <b>{target}</b>
          </span>
          <span class={worked ? 'state' : 'state failed'}>
            {worked ? durationOf(entry) || 'done' : `✕ ${outcome}`}
          </span>
        </summary>
        <div class="more-of-it">
          {reason && <p>{reason}</p>}
          {!worked && message && <p>{message}</p>}
          {entry.downtime && <p>Downtime: {entry.downtime}</p>}
          {undo && (
            <>
              <p>To migrate it back, run this as root on {target}:</p>
              <pre>{undo}</pre>
            </>
          )}
        </div>
      </details>
    </li>
  );
}

const COLUMNS = 90;
const ROWS = 6;
const STEP = 10;

/** Draws a dot for each migration. Migrations that ended at about the same time are stacked. */
function TimeLine({ entries }: Pick<HistoryView, 'entries'>) {
  const times = entries.map(({ endTime }) => Date.parse(endTime));
  // The cluster's clock may be ahead of the browser's.
  const now = Math.max(useNow(), ...times);
  const first = Math.min(...times);
  const span = Math.max(now - first, 3_600_000) * 1.02;
  const start = now - span;
  const columns = Map.groupBy(entries.toReversed(), ({ endTime }) =>
    Math.round(((Date.parse(endTime) - start) / span) * COLUMNS),
  );
  const highest = Math.min(ROWS, Math.max(...[...columns.values()].map(({ length }) => length)));
  const height = highest * STEP + 8;
  return (
    <div class="time-line">
      <svg width="100%" height={height} aria-hidden="true">
        {[...columns].map(([column, ended]) =>
          ended.map(({ id, outcome, name }, row) => (
            <svg key={id} x={`${(column / COLUMNS) * 100}%`} y={height - 8 - Math.min(row, ROWS - 1) * STEP}>
              <title>{name}</title>
              {outcome === 'Succeeded' ? (
                <circle class="done" fill="currentColor" r="4" />
              ) : (
                <path
                  class="failed"
                  stroke="currentColor"
                  stroke-width="2.5"
                  d="M-3.500-3.500 3.500 3.500M3.500-3.500-3.500 3.500"
                />
              )}
            </svg>
          )),
        )}
        <line class="axis" x2="100%" y1={height - 1} y2={height - 1} />
      </svg>
      <div class="days" aria-hidden="true">
        {ticks(start, now).map(({ time, text }) => (
          <span key={time} style={{ left: `${((time - start) / span) * 100}%` }}>
            {text}
          </span>
        ))}
        <span style={{ right: '0' }}>now</span>
      </div>
    </div>
  );
}

/** Returns up to seven axis ticks: midnights, or full hours if the range is shorter than two days. */
function ticks(start: number, now: number): readonly { readonly time: number; readonly text: string }[] {
  const isShort = now - start < 2 * DAY_MS;
  const unit = isShort ? 3_600_000 : DAY_MS;
  const each = Math.max(1, Math.ceil((now - start) / unit / 7));
  const found = [];
  const date = new Date(now);
  date.setHours(isShort ? date.getHours() : 0, 0, 0, 0);
  while (date.getTime() > start) {
    const time = date.getTime();
    found.push({ time, text: isShort ? shortTime(time, now).slice(-5) : dayOf(time, now) });
    if (isShort) date.setHours(date.getHours() - each);
    else date.setDate(date.getDate() - each);
  }
  // Drop a tick that would overlap the "now" label.
  return found.filter(({ time }) => now - time > (now - start) * 0.08);
}
