import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { partition } from '../../lib/collections.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { layOutTreemap } from '../../presentation/charts/treemap.ts';
import type { ClusterView, NodeView } from '../../presentation/cluster-view.ts';
import type { ReportedGuests } from '../../presentation/guest-reasons.ts';
import { guestsOfNode, type NodeGuest, type ShownMobility } from '../../presentation/node-guests.ts';
import { Message, QuotedCode } from '../components/quoted-code.tsx';
import type { Source } from '../data/source.ts';
import { useGuests } from '../data/use-guests.ts';
import { Story } from '../sections/guest-search.tsx';
import { StateBadge, Verdict } from './node-labels.tsx';
import { percent } from './parts.tsx';

interface NodeDetailsProps {
  readonly node: NodeView;
  readonly cluster: ClusterView;
  readonly source: Source;
  readonly close: () => void;
}

/** Shows what happens if a node is lost, and which guests are on it. */
export function NodeDetails({ node: { name, state, failover }, cluster, source, close }: NodeDetailsProps) {
  const { found, error } = useGuests(source, cluster);
  const panel = useRef<HTMLElement>(null);
  const isLoaded = found !== undefined;
  useEffect(() => void panel.current?.scrollIntoView({ block: 'nearest' }), [isLoaded]);
  return (
    <section class="node-details" aria-label={`Node ${name}`} ref={panel}>
      <div class="node-title">
        <h3>{name}</h3>
        <StateBadge state={state} />
        <button type="button" class="more" onClick={close}>
          Hide
        </button>
      </div>
      {failover && (
        <p class="finding">
          <b>Can I lose it?</b> <Verdict {...failover} /> <QuotedCode text={failover.message} />
        </p>
      )}
      {error && <Message class="finding tone-bad" text={`The guests could not be refreshed: ${error}`} />}
      {found && <Guests node={name} reports={found} cluster={cluster} />}
      {!found && !error && <p class="finding">Reading the guests …</p>}
    </section>
  );
}

/** The labels that say whether a guest can migrate, in the order of the legend. */
const LABELS: Readonly<Record<ShownMobility, string>> = {
  Blocked: 'cannot move',
  Held: 'held for now',
  Unknown: 'not checked',
  Planned: 'planned to move',
  Movable: 'may move',
  Stopped: 'stopped',
};

/** The treemap is laid out at this width and then stretched, which makes the tiles wide enough for names. */
const LAYOUT_WIDTH_PX = 360;

function Guests({
  node,
  reports,
  cluster,
}: Pick<NodeDetailsProps, 'cluster'> & { readonly node: string; readonly reports: ReportedGuests }) {
  const [selected, setSelected] = useState<number>();
  const guests = useMemo(
    () => guestsOfNode(node, { ...cluster, ...reports }, Date.now()),
    [node, cluster, reports],
  );
  if (!reports.nodes.some(({ name }) => name === node)) {
    return <p class="finding">Its guests are unknown, because no GuestReport covers this node yet.</p>;
  }
  if (guests.length === 0 && !reports.isComplete) {
    return <p class="finding">Its guests are unknown, because a GuestReport may be missing.</p>;
  }
  if (guests.length === 0) return <p class="finding">No guest was last seen on this node.</p>;
  const [sized, others] = partition(guests, ({ bytes, mobility }) => bytes > 0 && mobility !== 'Stopped');
  const area = { x: 0, y: 0, width: LAYOUT_WIDTH_PX, height: Math.min(420, 50 * Math.sqrt(sized.length)) };
  const guest = guests.find(({ vmid }) => vmid === selected);
  const report = guest && reports.guests.find(({ vmid }) => vmid === selected);
  const tile = (each: NodeGuest) => <Tile guest={each} isSelected={each === guest} select={setSelected} />;
  return (
    <>
      <p class="finding">
        {!reports.isComplete && 'At least '}
        <b>{countOf(guests.length, 'guest')}</b> as last seen
        {sized.length > 0 && ', sized by configured memory'}. Select one to see where it can go.
      </p>
      {sized.length > 0 && (
        <ul class="treemap" aria-label="By size" style={{ height: `${area.height}px` }}>
          {layOutTreemap(sized, area).map(({ item, x, y, width, height }) => (
            <li
              key={item.vmid}
              style={{
                left: percent(x / area.width),
                top: percent(y / area.height),
                width: percent(width / area.width),
                height: percent(height / area.height),
              }}
            >
              {tile(item)}
            </li>
          ))}
        </ul>
      )}
      {others.length > 0 && (
        <ul class="unsized" aria-label="Stopped, or of unknown size">
          {others.map((each) => (
            <li key={each.vmid}>{tile(each)}</li>
          ))}
        </ul>
      )}
      <ul class="legend" aria-label="Legend of the tiles">
        {Object.entries(LABELS).map(([mobility, label]) => {
          const count = guests.filter((each) => each.mobility === mobility).length;
          return count === 0 ? null : (
            <li key={mobility}>
              <i data-mobility={mobility} />
              {count} {label}
            </li>
          );
        })}
      </ul>
      {report && <Story guest={report} sources={{ ...cluster, ...reports }} />}
    </>
  );
}

/** A longer explanation is not shown on a guest's tile, but only for the selected guest. */
const MAX_DETAIL_LENGTH = 30;

interface TileProps {
  readonly guest: NodeGuest;
  readonly isSelected: boolean;
  readonly select: (vmid: number) => void;
}

function Tile({ guest, isSelected, select }: TileProps) {
  const { vmid, name = `Guest ${vmid}`, memory = 'size unknown', mobility, target, detail } = guest;
  const label = target === undefined ? LABELS[mobility] : `planned for ${target}`;
  const hasShortDetail = detail !== undefined && detail.length <= MAX_DETAIL_LENGTH;
  const facts = present([memory, mobility !== 'Movable' && label, hasShortDetail && detail]).join(' · ');
  // A small tile hides its text, so the tooltip and the accessible name repeat it.
  const description = `${name} ${facts} (VMID ${vmid})`;
  return (
    <button
      type="button"
      data-mobility={mobility}
      title={description}
      aria-label={description}
      aria-pressed={isSelected}
      onClick={() => select(vmid)}
    >
      <b>{name}</b> <span>{facts}</span>
    </button>
  );
}
