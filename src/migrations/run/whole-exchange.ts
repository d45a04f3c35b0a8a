import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { relievesNode } from '../../balancing/model/plan-basis.ts';
import type { Run } from '../migration-scratch.ts';
import type { RunState } from './run-order.ts';

/** Keeps a guest from coming to a node in return for a guest that stays there. This file does no I/O. */

/** Whether a migration is of no use without the rest of its exchange. In a plan with repairs, that holds only if its target is relieved. */
export function needsWholeExchange({ target }: PlannedMigration, { settings }: Run): boolean {
  const { planBasis, memoryCeiling } = settings;
  if (planBasis === undefined) return memoryCeiling !== undefined;
  return planBasis.repairedGuests === 0 || relievesNode(planBasis, target);
}

/** Returns an earlier migration that has not made the room that this one, or the rest of its exchange, counts on. */
export function awaitedDeparture(migration: PlannedMigration, run: Run): PlannedMigration | undefined {
  const { planned } = run;
  const makesRoomForReturn =
    needsWholeExchange(migration, run) &&
    planned
      .slice(planned.indexOf(migration))
      .some(({ source, target }) => source === migration.target && target === migration.source);
  const nodes = makesRoomForReturn ? [migration.target, migration.source] : [migration.target];
  return planned
    .slice(0, planned.indexOf(migration))
    .find((move) => nodes.includes(move.source) && !hasLeftSource(move, run));
}

function hasLeftSource({ vmid, source }: PlannedMigration, { ended }: Run): boolean {
  return ended.some((move) => move.succeeded && move.vmid === vmid && move.source === source);
}

/** Returns the migrations of a run that were dropped or have failed. */
export function lostMigrations(
  run: Run,
  inFlight: readonly { readonly vmid: number }[],
): readonly PlannedMigration[] {
  const openVmids = new Set([...run.remaining, ...inFlight].map(({ vmid }) => vmid));
  return run.planned.filter((step) => !openVmids.has(step.vmid) && !hasLeftSource(step, run));
}

/** Whether the departure that a migration awaits is still pending or in flight, and so may yet succeed. */
export function isDepartureAhead(
  migration: PlannedMigration,
  run: Run,
  { before, inFlight }: RunState,
): boolean {
  const departure = awaitedDeparture(migration, run);
  return [...before, ...inFlight].some(({ vmid }) => vmid === departure?.vmid);
}
