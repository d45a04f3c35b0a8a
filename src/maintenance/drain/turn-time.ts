import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { returnsAllGuests } from '../../api/maintenance-actions.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { sumBy } from '../../lib/collections.ts';
import { absentGuests, type GuestHome, type Homes, isTied } from '../homes/guest-homes.ts';
import { movesOf } from '../homes/note-homes.ts';
import { createMigrationTimer, type MigrationPace } from '../moves/migration-pace.ts';
import { timeoutOf } from '../state/maintenance-context.ts';
import type { DrainDecision } from './decide-drain.ts';

/** Estimates how long a reboot's turn takes (docs/development/decisions/reboot-windows.md). This module does no I/O. */

/** What is left of a node's turn. Every time but `drainMs` includes `timeouts.reboot`. */
export interface TurnTime {
  /** The way out. */
  readonly drainMs: number;
  /** The whole turn, with both ways. */
  readonly totalMs: number;
  /** The time until the tied guests are home again, which return first. */
  readonly untilTiedReturnMs: number;
  /** The turn of the tied guests alone, once all other guests have left. */
  readonly tiedMs: number;
  /** The tied guests that have yet to leave, with the kinds of their ties. */
  readonly leavingTied: readonly (Guest & Pick<GuestHome, 'ties'>)[];
  /** Whether a tied guest has left the node already. */
  readonly hasAbsentTied: boolean;
}

export interface TurnQuestion {
  readonly node: string;
  readonly spec: NodeMaintenanceSpec;
  readonly decision: DrainDecision;
  /** Whether the node's drain has begun, so that its other guests are away during a wait. */
  readonly hasTurnBegun: boolean;
  /** Whether the node waits with guests away, because its drain was interrupted. */
  readonly isInterrupted?: boolean;
  /** The homes of the guests that have moved so far. */
  readonly homes: Homes;
  readonly pace: MigrationPace;
}

export function estimateTurn({ node, spec, decision, homes, pace }: TurnQuestion): TurnTime {
  const { drain } = decision;
  const { cluster } = drain;
  const migrationMs = createMigrationTimer(indexCluster(cluster, drain.settings), pace);
  const timeOf = (vmids: readonly number[]) =>
    sumBy(
      cluster.guests.filter(({ vmid }) => vmids.includes(vmid)),
      migrationMs,
    );
  const vmidsOf = (guests: readonly { readonly vmid: number }[]) => guests.map(({ vmid }) => vmid);
  const moves = movesOf(drain);
  const leavingTied = moves.flatMap(({ guest, ties }) =>
    ties.length === 0 ? [] : { ...guest, ties: ties.map(({ kind }) => kind) },
  );
  const awayGuests = absentGuests(homes, cluster);
  const absentTied = awayGuests.filter((guest) => isTied(guest) && guest.home === node);
  const leavingVmids = [...vmidsOf(moves.map(({ guest }) => guest)), ...vmidsOf(decision.guests)];
  const tiedVmids = vmidsOf([...leavingTied, ...absentTied]);
  const returningVmids = returnsAllGuests(spec) ? [...leavingVmids, ...vmidsOf(awayGuests)] : tiedVmids;
  const rebootMs = timeoutOf(spec, 'reboot');
  const drainMs = timeOf(leavingVmids);
  return {
    drainMs,
    totalMs: drainMs + rebootMs + timeOf(returningVmids),
    untilTiedReturnMs: drainMs + rebootMs + timeOf(tiedVmids),
    tiedMs: timeOf(vmidsOf(leavingTied)) + rebootMs + timeOf(tiedVmids),
    leavingTied,
    hasAbsentTied: absentTied.length > 0,
  };
}
