import type { Departure } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { minBy } from '../../lib/collections.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { PastMove } from './cooldowns.ts';
import type { MigrationRecord } from './migration-record.ts';

/**
 * Maintains `status.departures`, which records which guest left which node in the last 24 hours. The Optimize
 * strategy does not move a guest back to such a node just to balance load. If the list is full, the oldest
 * entry is dropped. Times use the operator's clock.
 */

const RETENTION_MS = 86_400_000;
/**
 * How much two timestamps may differ and still refer to the same departure. The Proxmox and operator clocks
 * drift apart, so the end time computed for one migration varies between evaluations.
 */
const CLOCK_DRIFT_TOLERANCE_MS = 60_000;

export function liveDepartures({ departures = [] }: MigrationRecord, now: number): readonly Departure[] {
  return departures.filter(({ time }) => now - Date.parse(time) < RETENTION_MS);
}

/** Returns which node the guest has left last, and when. */
export function lastDeparture({ departures = [] }: MigrationRecord, vmid: number): Departure | undefined {
  return minBy(
    departures.filter((each) => each.vmid === vmid),
    ({ time }) => -Date.parse(time),
  );
}

/** Returns the status with a departure added for each move that is not recorded yet. */
export function withDepartures<S extends MigrationRecord>(
  status: S,
  moves: readonly PastMove[],
  now: number,
): S {
  const known = liveDepartures(status, now);
  const added = moves.flatMap(({ vmid, source: node, millisecondsAgo }): readonly Departure[] => {
    if (node === undefined || millisecondsAgo >= RETENTION_MS) return [];
    const time = now - Math.max(0, millisecondsAgo);
    const isKnown = known.some(
      (each) =>
        each.vmid === vmid && each.node === node && Date.parse(each.time) >= time - CLOCK_DRIFT_TOLERANCE_MS,
    );
    return isKnown ? [] : [{ vmid, node, time: formatTime(time) }];
  });
  if (added.length === 0) return status;
  const others = known.filter(
    ({ vmid, node }) => !added.some((each) => each.vmid === vmid && each.node === node),
  );
  return { ...status, departures: [...added, ...others].slice(0, POLICY_LIMITS.departures) };
}
