import type { MigrationView, NodeView } from '../../presentation/cluster-view.ts';
import { isInFlight } from '../../presentation/guest-migrations.ts';

/** The height of a row in the node table. It must match charts.css. */
export const ROW_PX = 34;
const LANE_PX = 8;
const MAX_ARROWS = 5;

interface MigrationCellProps {
  readonly row: number;
  readonly nodes: readonly NodeView[];
  readonly migrations: readonly MigrationView[];
}

/** A table cell that names the guests migrating to a node, with an arrow from each source node's row. */
export function MigrationCell({ row, nodes, migrations }: MigrationCellProps) {
  const rowOf = (node: string) => nodes.findIndex(({ name }) => name === node);
  const routes = [
    ...new Map(
      migrations.map((migration) => [`${migration.source} ${migration.target}`, migration]),
    ).values(),
  ]
    .map((migration) => ({ migration, from: rowOf(migration.source), to: rowOf(migration.target) }))
    .filter(({ from, to }) => from >= 0 && to >= 0)
    .toSorted((a, b) => Math.abs(a.to - a.from) - Math.abs(b.to - b.from));
  // With more than `MAX_ARROWS` routes, draw no arrows, because showing only some would mislead. The text
  // labels then name the source nodes.
  const lanes = routes.length > MAX_ARROWS ? [] : routes;
  const arriving = migrations.filter(({ target }) => target === nodes[row]?.name);
  const [first] = arriving;
  const routeOf = ({ name, source }: MigrationView) => `${name} from ${source}`;
  return (
    <td class="arrows">
      <svg width={lanes.length && 20 + lanes.length * LANE_PX} height={ROW_PX} aria-hidden="true">
        {lanes.map(({ migration, from, to }, lane) =>
          to === row ? (
            <Arrow key={migration.source} rows={from - to} lane={lane} isPlanned={!isInFlight(migration)} />
          ) : null,
        )}
      </svg>
      {first && (
        <span title={arriving.map(routeOf).join('\n')}>
          {lanes.some(({ to }) => to === row) ? first.name : routeOf(first)}
          {arriving.length > 1 && ` +${arriving.length - 1}`}
        </span>
      )}
    </td>
  );
}

interface ArrowProps {
  /** The offset in table rows from the target to the source. Negative if the source is further up. */
  readonly rows: number;
  readonly lane: number;
  readonly isPlanned: boolean;
}

function Arrow({ rows, lane, isPlanned }: ArrowProps) {
  const [from, to] = [(rows + 0.5) * ROW_PX, ROW_PX / 2];
  const x = 20 + lane * LANE_PX;
  const bend = rows < 0 ? 8 : -8;
  return (
    <g fill="currentColor">
      <circle cx="3" cy={from} r="2.5" />
      <path
        class={isPlanned ? 'shaft planned' : 'shaft'}
        d={`M3 ${from}H${x - 8}q8 0 8 ${bend}V${to - bend}q0 ${bend} -8 ${bend}H7`}
      />
      <path class="head" d={`M0 ${to}l8 -4.5v9Z`} />
    </g>
  );
}
