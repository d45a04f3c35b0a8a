import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { guestLabel } from '../../balancing/model/guest-name.ts';
import { sumBy } from '../../lib/collections.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import { balancingPausedUntil } from '../../migrations/watch/awaited-guests.ts';
import { describeHarm, describePossiblyHarmed, summarizeHarm } from '../../migrations/watch/harm-messages.ts';
import { openHarm } from '../../migrations/watch/watch-record.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import type { PastMigration, ProblemView } from '../cluster-view.ts';
import { acceptCommandFor, adviseOnBackoff, describeBackoffAdvice, viewGuestHolds } from '../guest-holds.ts';
import { movesGuest } from '../guest-migrations.ts';
import { statusesOf } from '../merged-history.ts';
import { clusterHistory } from '../view-migrations.ts';

/** The minimum time for which a failed migration is reported, unless a retry succeeds. */
const RECENT_FAILURE_MS = 3_600_000;

/** Reports the failed and the stuck migrations of the policy and of all maintenances. */
export function migrationProblems(facts: ClusterFacts, now: number): readonly ProblemView[] {
  return [
    ...harmedGuests(facts),
    ...possiblyHarmedGuests(facts),
    ...recentFailures(facts, now),
    ...slowMigrations(facts),
  ];
}

function harmedGuests({ cluster, commands }: ClusterFacts): readonly ProblemView[] {
  const guests = openHarm(cluster?.status ?? {});
  const [first] = guests;
  if (!cluster || !first) return [];
  const harmed =
    guests.length === 1 ? `${guestLabel(first)} needs attention` : `${guests.length} guests need attention`;
  const title = first.lostTarget ? summarizeHarm(first) : harmed;
  const message = describeHarm(guests, acceptCommandFor(guests, cluster, commands));
  return [{ kind: 'GuestHarmed', severity: 'Critical', title, message, since: first.harmTime }];
}

function possiblyHarmedGuests({ cluster, policy, commands }: ClusterFacts): readonly ProblemView[] {
  const guests = cluster?.status?.possiblyHarmedGuests ?? [];
  const newest = guests.at(-1);
  if (!cluster || !newest) return [];
  const subject = guests.length === 1 ? guestLabel(newest) : `${guests.length} guests`;
  const outlook = balancingPausedUntil(cluster.status ?? {}) === undefined ? 'GoesOn' : 'Pauses';
  // A policy that has seen the pause says itself how long that lasts.
  const isSaid = policy?.status?.activity === 'Watching';
  const message = `${describePossiblyHarmed(guests, isSaid ? 'Omitted' : outlook)} To dismiss this: \`${acceptCommandFor(guests, cluster, commands)}\`.`;
  const title = `${subject} may need attention`;
  return [{ kind: 'GuestPossiblyHarmed', severity: 'Warning', title, message, since: newest.harmTime }];
}

function recentFailures(facts: ClusterFacts, now: number): readonly ProblemView[] {
  const history = clusterHistory(facts);
  const plan = facts.policy?.status?.plan;
  const cooldowns = statusesOf(facts)
    .flatMap((status) => status.cooldowns ?? [])
    .filter(({ failures, until }) => failures > 0 && Date.parse(until) > now);
  const isCurrent = (entry: HistoryEntry) =>
    now - Date.parse(entry.endTime) < RECENT_FAILURE_MS ||
    (plan !== undefined && belongsToPlan(entry, plan.id)) ||
    cooldowns.some(({ vmid }) => vmid === entry.vmid);
  const harmed = openHarm(facts.cluster?.status ?? {});
  // The failures of a deleted owner are only history, because nothing retries them.
  const ownIds = new Set(statusesOf(facts).flatMap((status) => (status.history ?? []).map(({ id }) => id)));
  const failed = history
    .filter(({ id }) => ownIds.has(id))
    .filter(({ id }) => !harmed.some(({ migration }) => migration === id))
    .filter((entry) => entry.outcome !== 'Succeeded' && entry.outcome !== 'Superseded' && isCurrent(entry))
    .filter((entry) => history.find((other) => movesGuest(entry.vmid, other)) === entry);
  if (failed.length === 0) return [];
  const verb = failed.some(({ outcome }) => outcome === 'Unknown') ? 'may have failed' : 'failed';
  const title = `${countOf(failed.length, 'migration')} ${verb} recently`;
  const message = present([...describeErrors(failed), adviseOnFailures(failed, facts, now)]).join(' ');
  return [{ kind: 'MigrationFailed', severity: 'Warning', title, message }];
}

const MAX_DESCRIBED_ERRORS = 2;

/** Returns a sentence for each of the first errors, and one that counts the other migrations. */
function describeErrors(failed: readonly HistoryEntry[]): readonly string[] {
  const groups = [...Map.groupBy(failed, ({ message, outcome }) => message ?? outcome)];
  const otherCount = sumBy(groups.slice(MAX_DESCRIBED_ERRORS), ([, entries]) => entries.length);
  return present([
    ...groups
      .slice(0, MAX_DESCRIBED_ERRORS)
      .map(([error, entries]) => `${abbreviateList(entries.map(describeMove), 3)}: ${asPhrase(error)}.`),
    otherCount > 0 && `The history has the cause for ${countOf(otherCount, 'more migration')}.`,
  ]);
}

/** Says how to end the policy's backoff. While that backoff is what the policy waits for, its own message says so. */
function adviseOnFailures(
  failed: readonly PastMigration[],
  facts: ClusterFacts,
  now: number,
): string | undefined {
  const { activity } = facts.policy?.status ?? {};
  if (activity === 'CoolingDown' || activity === 'MigrationsFailing') return undefined;
  const holds = viewGuestHolds(facts, now);
  const advice = failed
    .filter(({ maintenance, otherPolicy }) => (maintenance ?? otherPolicy) === undefined)
    .map(({ vmid }) => adviseOnBackoff(vmid, holds))
    .find(Boolean);
  return advice && describeBackoffAdvice(advice);
}

function slowMigrations(facts: ClusterFacts): readonly ProblemView[] {
  // The Ready condition already reports the policy's own overdue migrations.
  const own = (facts.policy?.status?.migrations ?? []).filter(({ state }) => state !== 'Overdue');
  return [...own, ...facts.maintenances.flatMap(({ status }) => status?.migrations ?? [])]
    .filter(({ state, notConverging }) => state === 'Overdue' || notConverging)
    .map((entry) => ({
      kind: 'MigrationSlow',
      severity: entry.state === 'Overdue' ? 'Critical' : 'Warning',
      title: `A migration is ${entry.state === 'Overdue' ? 'overdue' : 'not converging'}`,
      message: `${describeMove(entry)}: check its task on ${entry.source}.`,
    }));
}

function describeMove(entry: Pick<HistoryEntry, 'vmid' | 'name' | 'target'>): string {
  return `${guestLabel(entry)} to ${entry.target}`;
}
