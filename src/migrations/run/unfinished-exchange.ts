import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import type { Run } from '../migration-scratch.ts';

/**
 * Returns why a run must end, if one of its migrations has overfilled a node and a migration that was to relieve
 * that node has failed or was dropped. The next plan relieves the node, and must not wait for the rest of this one.
 */
export function whyStuckHalfway(
  { halfwayLimits, planned, remaining, ended }: Run,
  inFlight: readonly MigrationEntry[] = [],
): string | undefined {
  const hasSucceeded = ({ vmid, target }: PlannedMigration) =>
    ended.some((move) => move.succeeded && move.vmid === vmid && move.target === target);
  const isLost = (migration: PlannedMigration) =>
    !hasSucceeded(migration) &&
    !remaining.includes(migration) &&
    !inFlight.some(({ vmid }) => vmid === migration.vmid);
  const stuckMove = [...(halfwayLimits?.keys() ?? [])]
    .filter(hasSucceeded)
    .find((arrival) =>
      planned.slice(planned.indexOf(arrival)).some((move) => move.source === arrival.target && isLost(move)),
    );
  return stuckMove && `an exchange of guests has stopped halfway, and ${stuckMove.target} is relieved first`;
}
