import { countOf } from '../../lib/text/listing.ts';
import type { HistoryView, PastMigration } from '../../presentation/cluster-view.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import { FirstItems } from '../components/first-items.tsx';
import { Message } from '../components/quoted-code.tsx';
import { Reason } from '../components/reason.tsx';
import { shortTime } from '../components/times.tsx';

/** Lists the recorded migrations. */
export function History({ entries, droppedCount }: HistoryView) {
  const oldest = entries.at(-1);
  if (oldest === undefined) {
    return (
      <section aria-labelledby="history">
        <h2 id="history">History</h2>
        <p class="quiet">No migration has finished yet.</p>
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
          {failed > 0 && `, ${failed} did not succeed`}
        </small>
      </h2>
      <FirstItems items={entries} most={5}>
        {(entry) => <HistoryItem key={entry.id} {...entry} />}
      </FirstItems>
      <p class="quiet">
        The record begins {shortTime(oldest.endTime)}.
        {droppedCount > 0 && ` ${droppedCount} earlier migrations are no longer in it.`}
      </p>
    </section>
  );
}

function HistoryItem(entry: PastMigration) {
  const { name, vmid, source, target, outcome, message, reason, endTime, undo } = entry;
  const hasSucceeded = outcome === 'Succeeded';
  return (
    <li>
      <details>
        <summary>
          <time dateTime={endTime} title={endTime}>
            {shortTime(endTime)}
          </time>
          <span>
            <b>{name}</b> {vmid} {entry.maintenance && <small>maintenance {entry.maintenance}</small>}
          </span>
          <span class="way">
            {source} → <b>{target}</b>
          </span>
          <span class={hasSucceeded ? 'state' : 'state failed'}>
            {hasSucceeded ? durationOf(entry) || 'done' : `✕ ${outcome}`}
          </span>
        </summary>
        <div class="more-of-it">
          {reason && <Reason purpose={entry.purpose} reason={reason} />}
          {!hasSucceeded && message && <Message text={message} />}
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
