import { formatLoad } from '../../presentation/charts/node-summaries.ts';
import type { MigrationView, NodesView, NodeView, Scale } from '../../presentation/cluster-view.ts';
import { isInFlight } from '../../presentation/guest-migrations.ts';
import { MigrationCell, ROW_PX } from './migration-arrows.tsx';
import { StateBadge, Verdict } from './node-labels.tsx';
import { Mark, percent } from './parts.tsx';

export interface NodeSelection {
  readonly selected: string | undefined;
  readonly select: (node: string) => void;
}

interface NodeRowsProps extends NodesView, NodeSelection {
  /** The migrations to draw as arrows. */
  readonly migrations: readonly MigrationView[];
}

/** A table with each node's arriving guests, loads and failover verdict. */
export function NodeRows({ nodes, scales, migrations, selected, select }: NodeRowsProps) {
  const hasVerdicts = nodes.some(({ failover }) => failover);
  const hasArrows = migrations.some(({ target }) => nodes.some(({ name }) => name === target));
  return (
    <div class="rows">
      <table>
        <thead>
          <tr>
            <th scope="col">Node</th>
            {hasArrows && (
              <th scope="col" class="arrows">
                {migrations.some(isInFlight) ? 'Migrating' : 'Planned'}
              </th>
            )}
            {scales.map((scale) => (
              <th scope="col" key={scale.name} style={{ width: percent(1 / scales.length) }}>
                {scale.title}
                <div class="ticks" aria-hidden="true">
                  {[0, scale.end / 2, scale.end].map((load) => (
                    <span key={load}>{formatLoad(scale, load)}</span>
                  ))}
                </div>
              </th>
            ))}
            <th scope="col" class="count">
              Guests
            </th>
            {hasVerdicts && <th scope="col">Can I lose it?</th>}
          </tr>
        </thead>
        <tbody>
          {nodes.map((node, row) => (
            <tr key={node.name} onClick={() => select(node.name)}>
              <th scope="row">
                <button type="button" aria-expanded={node.name === selected}>
                  {node.name}
                </button>{' '}
                <StateBadge state={node.state} />
              </th>
              {hasArrows && <MigrationCell row={row} nodes={nodes} migrations={migrations} />}
              {scales.map((scale) => (
                <Track key={scale.name} scale={scale} node={node} />
              ))}
              <td class="count">{node.guests ?? 'unknown'}</td>
              {hasVerdicts && (
                <td title={node.failover?.message}>{node.failover && <Verdict {...node.failover} />}</td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Track({ scale, node }: { readonly scale: Scale; readonly node: NodeView }) {
  const load = node.loads[scale.name];
  if (load === undefined) {
    return <td class="no-load">{node.state === 'Overloaded' ? 'off the scale' : 'not measured'}</td>;
  }
  const { band, end } = scale;
  const { now, after = now, isOut } = load;
  const x = (value: number) => percent(value / end);
  const changes = formatLoad(scale, after) !== formatLoad(scale, now);
  return (
    <td>
      <div class="track">
        <svg height={ROW_PX} aria-hidden="true">
          {band && (
            <rect class="band" x={x(band[0])} width={x(Math.min(end, band[1]) - band[0])} height="100%" />
          )}
          <line class="axis" x2="100%" y1="50%" y2="50%" />
          <line class={isOut ? 'stem out' : 'stem'} x2={x(now)} y1="50%" y2="50%" />
          {changes && <Mark kind="after" x={x(after)} />}
          <Mark kind={isOut ? 'out' : 'now'} x={x(now)} />
        </svg>
        <span class={isOut ? 'figure is-out' : 'figure'}>
          {node.isEstimated && '≈'}
          {formatLoad(scale, now)}
          {changes && <span class="then"> → {formatLoad(scale, after)}</span>}
        </span>
      </div>
    </td>
  );
}
