import { useMemo, useState } from 'preact/hooks';
import { abbreviateList, countOf, listAlternatives } from '../../lib/text/listing.ts';
import type { ClusterView } from '../../presentation/cluster-view.ts';
import { describeBackoffAdvice } from '../../presentation/guest-holds.ts';
import { type ExplainedGuest, type GuestExplanation, meaningOf } from '../../presentation/guest-reasons.ts';
import { type GuestSources, presentNode, tellGuestStory } from '../../presentation/guest-story.ts';
import { Message, QuotedCode } from '../components/quoted-code.tsx';
import { useNow } from '../components/times.tsx';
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
  const sources = { ...cluster, ...(found ?? { guests: [], nodes: [], isComplete: false }) };
  const { guests } = sources;
  const isOnNode = (guest: ExplainedGuest) => presentNode(guest, sources).toLowerCase() === query;
  const matching = useMemo(
    () =>
      query === '' ? [] : guests.filter((guest) => searchTextOf(guest).includes(query) || isOnNode(guest)),
    [guests, query, cluster.history],
  );
  const guest =
    guests.find(({ vmid }) => vmid === chosen) ?? (matching.length === 1 ? matching[0] : undefined);

  return (
    <section aria-labelledby="why">
      <h2 id="why">
        Why does a guest stay?{' '}
        {guests.length > 1 && <small>{guests.length.toLocaleString('en')} guests</small>}
      </h2>
      {error && <Message class="quiet failed" text={`The guests could not be refreshed: ${error}`} />}
      {found?.guests.length === 0 ? (
        <p class="quiet">
          {found.isComplete
            ? 'The last evaluation found no guests.'
            : 'The guests are loading. They appear after an evaluation.'}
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
              <b>{each.name ?? 'unknown'}</b> {each.vmid} <small>on {presentNode(each, sources)}</small>
            </button>
          )}
        </VirtualList>
      )}
      {guest && <Story guest={guest} sources={sources} />}
      {guest && chosen !== undefined && matching.length > 1 && (
        <button type="button" class="more" onClick={() => setChosen(undefined)}>
          Back to {matching.length.toLocaleString('en')} guests
        </button>
      )}
      {query === '' && cluster.movability && <Message class="quiet" text={cluster.movability} />}
      {query === '' && !cluster.maintenances.some(({ isRunning }) => isRunning) && (
        <Blocked blocked={blocked} />
      )}
    </section>
  );
}

function searchTextOf({ vmid, name = '', tags, kubernetesNode = '' }: ExplainedGuest): string {
  return [vmid, name, kubernetesNode, ...tags].join('\n').toLowerCase();
}

/** Shows what happens to a guest, where it could go, and its last migration. */
export function Story({
  guest,
  sources,
}: {
  readonly guest: ExplainedGuest;
  readonly sources: GuestSources;
}) {
  const story = tellGuestStory(guest, sources, useNow());
  const { title, harm, facts, explanation, lastSeen, past, strategyAdvice, backoff } = story;
  return (
    <div class="answer" role="status">
      <p class="said">
        <b>{title}</b>
      </p>
      {harm && <Message text={harm} />}
      {facts.map(({ message }) => (
        <Message key={message} text={message} />
      ))}
      {strategyAdvice && <Message text={strategyAdvice.message} />}
      {explanation && <Targets {...explanation} />}
      {lastSeen && <Message text={lastSeen} />}
      {past.map(({ message }) => (
        <Message key={message} text={message} />
      ))}
      {backoff && <Message text={describeBackoffAdvice(backoff)} />}
    </div>
  );
}

function Targets({ rules, possible, possibleLead, uncertainty, obstacles }: GuestExplanation) {
  return (
    <>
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
    </>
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
