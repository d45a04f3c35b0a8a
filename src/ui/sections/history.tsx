import { descending } from '../../lib/collections.ts';
import { countOf } from '../../lib/text/listing.ts';
import type { ClusterView, HistoryView, PastMigration } from '../../presentation/cluster-view.ts';
import { introduceUndo } from '../../presentation/guest-migrations.ts';
import { findWayBack, type LastEvaluation } from '../../presentation/guest-since-migration.ts';
import { describeEffect } from '../../presentation/history-totals.ts';
import { durationOf } from '../../presentation/relative-time.ts';
import { FirstItems } from '../components/first-items.tsx';
import { Message } from '../components/quoted-code.tsx';
import { Reason } from '../components/reason.tsx';
import { shortTime } from '../components/times.tsx';
import type { Source } from '../data/source.ts';
import { useGuests } from '../data/use-guests.ts';

interface HistoryProps extends HistoryView {
  readonly cluster: ClusterView;
  readonly source: Source;
}

/** Lists the recorded migrations and reboots, newest first. */
export function History({ entries, reboots, droppedCount, cluster, source }: HistoryProps) {
  const { found = { guests: [], isComplete: false } } = useGuests(source, cluster);
  const evaluation = { ...cluster, ...found };
  const items = [...entries, ...reboots].sort(descending(({ endTime }) => Date.parse(endTime)));
  const oldest = items.at(-1);
  if (oldest === undefined) {
    return (
      <section aria-labelledby="history">
        <h2 id="history">History</h2>
        <p class="quiet">
          {droppedCount === 0
            ? 'No migration has finished yet.'
            : `The history no longer has ${countOf(droppedCount, 'earlier migration')}. To keep new ones, raise historyLimit.`}
        </p>
      </section>
    );
  }
  const failed = items.filter(({ outcome }) => outcome !== 'Succeeded').length;
  return (
    <section class="past" aria-labelledby="history">
      <h2 id="history">
        History{' '}
        <small>
          {countOf(entries.length, 'migration')}
          {reboots.length > 0 && `, ${countOf(reboots.length, 'reboot')}`}
          {failed > 0 && `, of which ${failed} did not succeed`}
        </small>
      </h2>
      <FirstItems items={items} most={5}>
        {(item) =>
          'vmid' in item ? (
            <HistoryItem
              key={item.id}
              entry={item}
              effect={describeEffect(item, entries)}
              evaluation={evaluation}
            />
          ) : (
            <RebootItem key={`${item.node} ${item.startTime}`} {...item} />
          )
        }
      </FirstItems>
      <p class="quiet">
        The record begins {shortTime(oldest.endTime)}.
        {droppedCount > 0 && ` ${droppedCount} earlier migrations are no longer in it.`}
      </p>
    </section>
  );
}

function HistoryItem({
  entry,
  effect,
  evaluation,
}: {
  readonly entry: PastMigration;
  readonly effect: string | undefined;
  readonly evaluation: LastEvaluation;
}) {
  const { name, vmid, source, target, outcome, message, reason, endTime, undo } = entry;
  const wayBack = undo === undefined ? undefined : findWayBack(vmid, entry, evaluation);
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
            {entry.otherPolicy && <small>policy {entry.otherPolicy}</small>}
          </span>
          <span class="way">
            {source} → <b>{target}</b>
          </span>
          <span class={hasSucceeded ? 'state' : 'state failed'}>
            {hasSucceeded ? durationOf(entry) || 'done' : `✕ ${outcome}`}
          </span>
          {effect && <small class="effect">{effect}</small>}
        </summary>
        <div class="more-of-it">
          {reason && <Reason purpose={entry.purpose} reason={reason} />}
          {!hasSucceeded && message && <Message text={message} />}
          {entry.downtime && <p>Downtime: {entry.downtime}</p>}
          {wayBack?.warnings.map((warning) => (
            <p key={warning}>{warning}</p>
          ))}
          {wayBack?.node && (
            <>
              <p>{introduceUndo(entry, wayBack.node)}</p>
              <pre>{undo}</pre>
            </>
          )}
        </div>
      </details>
    </li>
  );
}

function RebootItem({
  node,
  maintenance,
  outcome,
  startTime,
  endTime,
  kernel,
}: HistoryView['reboots'][number]) {
  const hasSucceeded = outcome === 'Succeeded';
  return (
    <li>
      <details>
        <summary>
          <time dateTime={endTime} title={endTime}>
            {shortTime(endTime)}
          </time>
          <span>
            <b>{node}</b> <small>maintenance {maintenance}</small>
          </span>
          <span class="way">reboot</span>
          <span class={hasSucceeded ? 'state' : 'state failed'}>
            {hasSucceeded ? durationOf({ startTime, endTime }) : `✕ ${outcome}`}
          </span>
        </summary>
        <div class="more-of-it">
          <p>
            {hasSucceeded
              ? `${node} came back${kernel ? ` with the kernel ${kernel}` : ''}.`
              : `${node} did not become usable after its reboot.`}
          </p>
        </div>
      </details>
    </li>
  );
}
