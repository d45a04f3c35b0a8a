import { useState } from 'preact/hooks';
import {
  notableNodes,
  summarizeNodeFailover,
  summarizeScale,
} from '../../presentation/charts/node-summaries.ts';
import type { ClusterView, NodesView } from '../../presentation/cluster-view.ts';
import { isInFlight } from '../../presentation/guest-migrations.ts';
import { Ago } from '../components/times.tsx';
import type { Source } from '../data/source.ts';
import { NodeDetails } from './node-details.tsx';
import { RankedNodesChart } from './node-field.tsx';
import { NodeRows } from './node-rows.tsx';
import { Mark } from './parts.tsx';

/**
 * The maximum number of nodes that get a table row each. A larger cluster gets one chart per load metric, and
 * table rows only for the nodes that need attention.
 */
const MAX_ROWS = 16;
const MAX_NOTABLE_ROWS = 10;
/** The CRD's bound on `status.nodes`. */
const MAX_STORED_NODES = 128;

interface NodesProps {
  readonly cluster: ClusterView;
  readonly source: Source;
}

/** Shows how the load is spread over the nodes, what the plan changes, and the selected node's details. */
export function Nodes({ cluster, source }: NodesProps) {
  const { nodes, scales, evaluated, plan } = cluster;
  const [selected, setSelected] = useState<string>();
  const [showsAll, setShowsAll] = useState(false);
  const selection = { selected, select: (name: string) => setSelected(name === selected ? undefined : name) };
  const inFlight = plan?.migrations.filter(isInFlight) ?? [];
  const planned =
    plan?.migrations.filter(({ state, error }) => state === 'Waiting' && error === undefined) ?? [];
  const isLarge = nodes.length > MAX_ROWS;
  const notable = notableNodes(
    nodes,
    inFlight.flatMap((migration) => [migration.source, migration.target]),
  );
  const rows = isLarge && !showsAll ? notable.slice(0, MAX_NOTABLE_ROWS) : nodes;
  const node = nodes.find(({ name }) => name === selected);
  return (
    <section class="nodes" aria-labelledby="nodes">
      <h2 id="nodes">
        Nodes{' '}
        <small>
          Select a node to see its guests.{' '}
          {evaluated && (
            <>
              Read <Ago time={evaluated} />.
            </>
          )}
        </small>
      </h2>
      <div class="chart-card">
        {isLarge ? (
          <div class="figures">
            {scales.map((scale) => (
              <RankedNodesChart key={scale.name} scale={scale} nodes={nodes} {...selection} />
            ))}
          </div>
        ) : (
          <Outliers nodes={nodes} scales={scales} />
        )}
        {rows.length > 0 && (
          <NodeRows
            nodes={rows}
            scales={scales}
            migrations={inFlight.length > 0 ? inFlight : planned}
            {...selection}
          />
        )}
        {isLarge && (
          <button type="button" class="more" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Show only the nodes that stand out' : `Show all ${nodes.length} nodes`}
            {notable.length > rows.length && ` (${notable.length - rows.length} more stand out)`}
          </button>
        )}
        <Legend nodes={nodes} scales={scales} />
        {nodes.length === MAX_STORED_NODES && (
          <p class="chart-note">
            Only the first {MAX_STORED_NODES} nodes are stored. The cluster may have more.
          </p>
        )}
        <FailoverNote nodes={nodes} />
        {node && (
          <NodeDetails
            key={node.name}
            node={node}
            cluster={cluster}
            source={source}
            close={() => setSelected(undefined)}
          />
        )}
      </div>
    </section>
  );
}

function Outliers({ nodes, scales }: NodesView) {
  return (
    <>
      {scales
        .filter(({ name }) => nodes.some(({ loads }) => loads[name]?.isOut))
        .map((scale) => (
          <p class="finding" key={scale.name}>
            <b>{scale.title}</b> {summarizeScale(scale, nodes)}
          </p>
        ))}
    </>
  );
}

function FailoverNote({ nodes }: Pick<NodesView, 'nodes'>) {
  const summary = summarizeNodeFailover(nodes);
  if (summary === undefined) {
    return (
      <p class="chart-note">
        <b>Can I lose a node?</b> Not checked. Set <code>spec.placement.failures</code> in the policy, or run{' '}
        <code>cslb check</code>.
      </p>
    );
  }
  return (
    <>
      {nodes.length > MAX_ROWS && (
        <p class="chart-note">
          <b>Can I lose a node?</b> {summary}
        </p>
      )}
      <p class="chart-note">
        You can lose a node if its guests can restart elsewhere. Guests without HA must then be started by
        hand.
      </p>
    </>
  );
}

function Legend({ nodes, scales }: NodesView) {
  const loads = nodes.flatMap((node) => Object.values(node.loads));
  const icon = (kind: 'now' | 'out' | 'after') => (
    <svg width="14" height="14" aria-hidden="true">
      <Mark kind={kind} />
    </svg>
  );
  return (
    <>
      <ul class="legend" aria-label="Legend of the nodes">
        <li>{icon('now')} load</li>
        {loads.some(({ isOut }) => isOut) && <li>{icon('out')} outlier</li>}
        {loads.some(({ after }) => after !== undefined) && <li>{icon('after')} after the plan</li>}
        {scales.some(({ band }) => band) && (
          <li>
            <i class="band" /> as wide as the tolerance, around the middle node
          </li>
        )}
        {nodes.some(({ isEstimated }) => isEstimated) && <li>≈ estimated after a migration</li>}
      </ul>
      {scales.some(({ name }) => name === 'weight') && (
        <p class="chart-note">
          <b>Load score</b> is the number that the Cslb strategy gives a node for its CPU and memory: 100 is
          idle, 200 half used, 400 three quarters used.
        </p>
      )}
    </>
  );
}
