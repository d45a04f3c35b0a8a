import { useMemo, useState } from 'preact/hooks';
import { abbreviateList, countOf, listAlternatives } from '../../lib/text/listing.ts';
import type { ClusterView } from '../../presentation/cluster-view.ts';
import { migrationSinceReport } from '../../presentation/guest-migrations.ts';
import {
  type ExplainedGuest,
  explainGuest,
  type GuestExplanation,
  meaningOf,
} from '../../presentation/guest-reasons.ts';
import { Message, QuotedCode } from '../components/quoted-code.tsx';
import { VirtualList } from '../components/virtual-list.tsx';
import type { Source } from '../data/source.ts';
import { useGuests } from '../data/use-guests.ts';

interface GuestSearchProps extends ClusterView {
  readonly source: Source;
}

/** A search field that explains why a guest stays, where it could go, and which rules apply to it. */
export function GuestSearch({ source, blocked = [], ...cluster }: GuestSearchProps) {
  const { found, error } = useGuests(source, cluster);
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState<number>();
  const query = text.trim().toLowerCase();
  const { guests = [], nodes = [] } = found ?? {};
  const matching = useMemo(
    () =>
      query === ''
        ? []
        : guests.filter((guest) => guest.node.toLowerCase() === query || searchTextOf(guest).includes(query)),
    [guests, query],
  );
  const guest =
    guests.find(({ vmid }) => vmid === chosen) ?? (matching.length === 1 ? matching[0] : undefined);
  const migration = guest && migrationSinceReport(guest, cluster);

  return (
    <section aria-labelledby="why">
      <h2 id="why">
        Why does a guest stay?{' '}
        {guests.length > 1 && <small>{guests.length.toLocaleString('en')} guests</small>}
      </h2>
      {error && <p class="quiet failed">The guests could not be refreshed: {error}</p>}
      {found?.guests.length === 0 ? (
        <p class="quiet">
          No guests are reported yet. If the next evaluation reports none either, update the operator and its
          CRDs.
        </p>
      ) : (
        <input
          type="search"
          placeholder="Name, VMID, tag or node"
          aria-label="Name, VMID, tag or node of a guest"
          value={text}
          onInput={({ currentTarget }) => {
            setText(currentTarget.value);
            setChosen(undefined);
          }}
        />
      )}
      {found && query !== '' && matching.length === 0 && (
        <p class="quiet" role="status">
          No guest has “{text.trim()}” in its name, VMID or tags, or is on a node of that name.
        </p>
      )}
      {guest === undefined && matching.length > 0 && (
        <VirtualList items={matching} label="Guests" height={46}>
          {(each) => (
            <button type="button" key={each.vmid} onClick={() => setChosen(each.vmid)}>
              <b>{each.name ?? 'unknown'}</b> {each.vmid} <small>on {each.node}</small>
            </button>
          )}
        </VirtualList>
      )}
      {migration && (
        <p class="answer said" role="status">
          {migration}
        </p>
      )}
      {guest && !migration && (
        <GuestExplanationPanel {...explainGuest(guest, nodes, cluster.strategyAdvice)} />
      )}
      {guest && chosen !== undefined && matching.length > 1 && (
        <button type="button" class="more" onClick={() => setChosen(undefined)}>
          Back to {matching.length.toLocaleString('en')} guests
        </button>
      )}
      {query === '' && cluster.movability && <Message class="quiet" text={cluster.movability} />}
      {query === '' && <Blocked blocked={blocked} />}
    </section>
  );
}

function searchTextOf({ vmid, name = '', tags, kubernetesNode = '' }: ExplainedGuest): string {
  return [vmid, name, kubernetesNode, ...tags].join('\n').toLowerCase();
}

/** Shows why a guest stays and where it could go. */
export function GuestExplanationPanel(explanation: GuestExplanation) {
  const { why, strategyAdvice, rules, possible, possibleLead, uncertainty, obstacles } = explanation;
  return (
    <div class="answer" role="status">
      <Message class="said" text={why} />
      {strategyAdvice && <Message text={strategyAdvice.message} />}
      {rules.length > 0 && (
        <p>
          Held by <b>{rules.join(', ')}</b>.
        </p>
      )}
      {possible.length === 0 ? (
        <Message text={uncertainty ?? 'It could go to no other node.'} />
      ) : (
        <p>
          {possibleLead} <b>{listAlternatives(possible)}</b>, if enough memory is free.
        </p>
      )}
      {obstacles.length > 0 && (
        <details>
          <summary>Why not to {abbreviateList(obstacles.flatMap(({ nodes }) => nodes))}</summary>
          <ul>
            {obstacles.map(({ why: obstacle }) => (
              <Message as="li" key={obstacle} text={obstacle} />
            ))}
          </ul>
        </details>
      )}
    </div>
  );
}

const MAX_LISTED_REASONS = 6;

/** Lists the most common reasons why guests stay. Shown while the search field is empty. */
function Blocked({ blocked }: Required<Pick<ClusterView, 'blocked'>>) {
  if (blocked.length === 0) return null;
  return (
    <ul class="blocked">
      {blocked.slice(0, MAX_LISTED_REASONS).map(({ reason, count }) => (
        <li key={reason}>
          <b>{countOf(count, 'guest')}:</b> <QuotedCode text={meaningOf(reason)} />
        </li>
      ))}
    </ul>
  );
}
