import { withGuestsMoved } from '../../balancing/capacity/model/what-if.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { type PlannedMigration, targetsOf } from '../../balancing/model/plan.ts';
import { relievesNode } from '../../balancing/model/plan-basis.ts';
import type { Run } from '../migration-scratch.ts';

/** Keeps a guest from coming to a node in return for a guest that stays there. This file does no I/O. */

/** Whether a migration is of no use without the rest of its exchange. One for a drain or a required rule has its own use. */
export function needsWholeExchange({ target }: PlannedMigration, { settings }: Run): boolean {
  const { planBasis, memoryCeiling } = settings;
  if (planBasis === undefined) return memoryCeiling !== undefined;
  return planBasis.repairedGuests === 0 || relievesNode(planBasis, target);
}

/** Returns an earlier migration that has not made the room that this one, or the rest of its exchange, counts on. */
export function awaitedDeparture(migration: PlannedMigration, run: Run): PlannedMigration | undefined {
  const { planned, ended } = run;
  const hasLeft = ({ vmid, source }: PlannedMigration) =>
    ended.some((move) => move.succeeded && move.vmid === vmid && move.source === source);
  const makesRoomForReturn =
    needsWholeExchange(migration, run) &&
    laterDepartures(migration, run).some(({ target }) => target === migration.source);
  const nodes = makesRoomForReturn ? [migration.target, migration.source] : [migration.target];
  return planned
    .slice(0, planned.indexOf(migration))
    .find((earlier) => nodes.includes(earlier.source) && !hasLeft(earlier));
}

/**
 * Returns why an approved plan must not begin with this migration: a guest that should then leave its target can no
 * longer do so. Once a migration has begun, the statistics lag too much for this prediction.
 */
export function whyNoDepartureFollows(
  migration: PlannedMigration,
  run: Run,
  cluster: Cluster,
  whyPrevented: (later: PlannedMigration, predicted: Cluster) => string | undefined,
): string | undefined {
  const { remaining, ended, isApproved } = run;
  if (!isApproved || ended.length + cluster.incoming.length > 0 || !needsWholeExchange(migration, run))
    return undefined;
  for (const later of laterDepartures(migration, run)) {
    const before = remaining.slice(0, Math.max(0, remaining.indexOf(later)));
    const reason = whyPrevented(later, withGuestsMoved(cluster, targetsOf(before)));
    if (reason !== undefined)
      return `guest ${later.vmid} could not leave ${later.source} in return: ${reason}`;
  }
  return undefined;
}

function laterDepartures(migration: PlannedMigration, { planned }: Run): readonly PlannedMigration[] {
  return planned.slice(planned.indexOf(migration)).filter(({ source }) => source === migration.target);
}
