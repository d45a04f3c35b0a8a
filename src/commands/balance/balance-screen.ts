import type { PlannedMigration } from '../../balancing/model/plan.ts';
import type { PolicyStore } from '../../policy/policy.ts';
import type { MigrationView } from '../../presentation/cluster-view.ts';
import { viewPlanned } from '../../presentation/guest-migrations.ts';
import type { CommandIo } from '../command.ts';
import { migrationTable, nodeTable, type Observation, observe } from '../terminal/dashboard.ts';
import { createLiveScreen, type View } from '../terminal/live-screen.ts';
import type { Style } from '../terminal/style.ts';
import { widest } from '../terminal/table.ts';

/** Creates the live table that shows a run's migrations on a terminal. */
export function createBalanceScreen(
  record: PolicyStore,
  io: Pick<CommandIo, 'clock' | 'stdout' | 'stderr' | 'screenSize'>,
  style: Style,
) {
  const screen = createLiveScreen(io);
  const earlierIds = new Set(record.status.history?.map(({ id }) => id));
  const now = () => io.clock.now();
  let observation = observe(undefined, record.status, now());

  function refresh(): void {
    const { status } = record;
    const history = (status.history ?? []).filter(({ id }) => !earlierIds.has(id));
    observation = observe(observation, { ...status, history }, now());
  }

  return {
    stdout: screen.above(io.stdout),
    stderr: screen.above(io.stderr),
    /** Redraws the table from the current policy status. */
    update(remaining: readonly PlannedMigration[]): void {
      refresh();
      const waiting = viewPlanned(remaining);
      screen.show((size) => renderScreen(observation, waiting, { ...size, now: now(), style }));
    },
    /** Removes the table until the next update, so that redrawing cannot overwrite a question. */
    hide: () => screen.show(() => []),
    /** Stops redrawing, and prints the final table without truncating it. */
    end(): void {
      refresh();
      // The node loads are omitted, because they were measured before the run.
      screen.end((size) => withGap(migrationTable(observation, [], { ...size, now: now(), style })));
    },
  };
}

function withGap(lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', ...lines];
}

/**
 * Renders the migration table. If the screen is large enough, the loads of the source and target nodes are
 * shown above the table.
 */
function renderScreen(
  observation: Observation,
  waiting: readonly MigrationView[],
  view: View,
): readonly string[] {
  const { status } = observation;
  const moves = [...(status.migrations ?? []), ...waiting, ...(status.history ?? [])];
  const nodes = (status.nodes ?? []).filter(({ name }) =>
    moves.some(({ source, target }) => name === source || name === target),
  );
  const migrations = migrationTable(observation, waiting, { ...view, rows: view.rows - 2 });
  const loads = nodeTable(observation, nodes, view);
  const loadsFit =
    nodes.length > 0 && loads.length + migrations.length + 3 < view.rows && widest(loads) < view.columns;
  return withGap(loadsFit && migrations.length > 0 ? [...loads, '', ...migrations] : migrations);
}
