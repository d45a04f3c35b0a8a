import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { FailureCount, RecentFailures } from '../../balancing/model/recent-failures.ts';
import { isRecent } from '../../lib/clock.ts';
import { descending, unique } from '../../lib/collections.ts';
import { forgottenAt, liveCooldowns } from './cooldowns.ts';
import { FAILURE_RETENTION_MS, stillFailing } from './failing-targets.ts';
import { isFailure, type MigrationRestrictions } from './migration-record.ts';

type Records = Pick<MigrationRestrictions, 'cooldowns' | 'failingTargets'> & {
  readonly ended: readonly HistoryEntry[];
};

/** Returns the failures that still count, or undefined if there are none. */
export function recentFailures(
  records: Records,
  now: number,
  proxmoxTime: number,
): RecentFailures | undefined {
  const guests = liveCooldowns(records, now)
    .filter(({ failures }) => failures > 0)
    .map((entry) => [entry.vmid, { count: entry.failures, untilMs: forgottenAt(entry) }] as const);
  // A `historyLimit` of 0 leaves only these entries, which do not say how many guests have failed.
  const listedTargets = stillFailing(records.failingTargets, proxmoxTime).map(
    ({ node, since }) => [node, { count: 1, untilMs: Date.parse(since) + FAILURE_RETENTION_MS }] as const,
  );
  const targets = [...listedTargets, ...failedArrivals(records.ended, proxmoxTime)];
  if (guests.length + targets.length === 0) return undefined;
  return { guests: new Map(guests), targets: new Map(targets) };
}

/**
 * Counts the guests that have failed to reach each node since the last one arrived there. A guest that only returns
 * from its previous migration does not show that others can come.
 */
function failedArrivals(
  history: readonly HistoryEntry[],
  proxmoxTime: number,
): readonly (readonly [string, FailureCount])[] {
  if (!history.some(({ outcome }) => isFailure(outcome))) return [];
  const newestFirst = history.toSorted(descending(({ endTime }) => Date.parse(endTime)));
  const successes = newestFirst.filter(({ outcome }) => outcome === 'Succeeded');
  const arrivals = successes.filter(
    ({ vmid, target }, position) =>
      successes.slice(position + 1).find((each) => each.vmid === vmid)?.source !== target,
  );
  return [...Map.groupBy(newestFirst, ({ target }) => target)].flatMap(([node, entries]) => {
    const lastArrivalIndex = entries.findIndex((entry) => arrivals.includes(entry));
    const failures = entries
      .slice(0, lastArrivalIndex === -1 ? undefined : lastArrivalIndex)
      .filter(({ outcome }) => isFailure(outcome));
    const lastFailureTime = Date.parse(failures[0]?.endTime ?? '');
    if (!isRecent(lastFailureTime, proxmoxTime, FAILURE_RETENTION_MS)) return [];
    const count = unique(failures.map(({ vmid }) => vmid)).length;
    return [[node, { count, untilMs: lastFailureTime + FAILURE_RETENTION_MS }] as const];
  });
}
