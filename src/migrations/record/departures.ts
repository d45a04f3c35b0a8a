import type { Departure } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { descending, minBy } from '../../lib/collections.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { PastMove } from './cooldowns.ts';
import type { MigrationRecord } from './migration-record.ts';

/**
 * Maintains `status.departures`, which records which guest left which node in the last 24 hours. A policy
 * does not move a guest back to such a node just to balance load. If the list is full, the oldest
 * entry is dropped. Times use the operator's clock.
 */

const RETENTION_MS = 86_400_000;
/**
 * How much two timestamps may differ and still refer to the same departure. The Proxmox and operator clocks
 * drift apart, so the end time computed for one migration varies between evaluations.
 */
const CLOCK_DRIFT_TOLERANCE_MS = 60_000;

/** Returns the time from which the guest may return to the node. */
export function returnTimeOf({ time }: Departure): number {
  return Date.parse(time) + RETENTION_MS;
}

export function liveDepartures({ departures = [] }: MigrationRecord, now: number): readonly Departure[] {
  return departures.filter((each) => now < returnTimeOf(each));
}

/** Returns which node the guest has left last, and when. */
export function lastDeparture({ departures = [] }: MigrationRecord, vmid: number): Departure | undefined {
  return minBy(
    departures.filter((each) => each.vmid === vmid),
    ({ time }) => -Date.parse(time),
  );
}

/** Whether the guest has left the node at that time, or later. */
export function hasDeparture(
  { departures = [] }: MigrationRecord,
  { vmid, node }: Omit<Departure, 'time'>,
  time: number,
): boolean {
  return departures.some(
    (each) =>
      each.vmid === vmid && each.node === node && Date.parse(each.time) >= time - CLOCK_DRIFT_TOLERANCE_MS,
  );
}

/** Whether the list is full of later departures, so that it has dropped any from that time. */
export function hasForgotten({ departures = [] }: MigrationRecord, time: number): boolean {
  return (
    departures.length >= POLICY_LIMITS.departures && departures.every((each) => Date.parse(each.time) > time)
  );
}

/** Returns the status with another record's departures. Of a guest's departures from one node, the last is kept. */
export function mergeDepartures<S extends MigrationRecord>(status: S, newEntries: readonly Departure[]): S {
  const timeOf = ({ time }: Departure) => Date.parse(time);
  const newestFirst = [...newEntries, ...(status.departures ?? [])].sort(descending(timeOf));
  const groups = [...Map.groupBy(newestFirst, ({ vmid, node }) => `${vmid} ${node}`).values()];
  return {
    ...status,
    departures: groups.flatMap(([entry]) => entry ?? []).slice(0, POLICY_LIMITS.departures),
  };
}

/** Returns the status with a departure added for each move that is not recorded yet. */
export function withDepartures<S extends MigrationRecord>(
  status: S,
  moves: readonly PastMove[],
  now: number,
): S {
  const entries = liveDepartures(status, now);
  const newEntries = moves.flatMap(({ vmid, source: node, millisecondsAgo }): readonly Departure[] => {
    if (millisecondsAgo >= RETENTION_MS) return [];
    const time = now - Math.max(0, millisecondsAgo);
    return hasDeparture({ departures: entries }, { vmid, node }, time)
      ? []
      : [{ vmid, node, time: formatTime(time) }];
  });
  return newEntries.length === 0 ? status : mergeDepartures({ ...status, departures: entries }, newEntries);
}
