import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { OutcomeName } from '../record/migration-record.ts';
import {
  type Ended,
  evaluateGuest,
  type GuestFindings,
  isGuestInError,
  type Verdict,
} from './evaluate-guest.ts';

/**
 * Decides the outcome of a migration run by Proxmox HA, which may move a group of guests together. Each guest
 * is evaluated separately, and the migration ends once every guest has an outcome. This file does no I/O.
 */

/**
 * How long to wait for HA to bring a group's guests back onto one node. This is long enough for several HA
 * manager cycles and a container restart.
 */
const REGROUP_TIMEOUT_MS = 180_000;

type EndedGuest = GuestFindings & Ended;

/**
 * Combines the per-guest verdicts into one verdict for the migration.
 *
 * @param guests The guest named in the migrate request, followed by the guests that HA moves with it.
 * @param sinceApartMs How long the guests have been on different nodes while HA was idle.
 */
export function evaluateMigration(
  { source, target }: Pick<MigrationEntry, 'source' | 'target'>,
  guests: readonly GuestFindings[],
  sinceApartMs: number,
): Verdict {
  const endedGuests = guests.flatMap((each): readonly EndedGuest[] => {
    const verdict = evaluateGuest(each);
    return verdict.kind === 'Ended' ? [{ ...each, ...verdict }] : [];
  });
  const [lead, ...companions] = endedGuests;
  if (lead === undefined || endedGuests.length < guests.length) return { kind: 'Undecided' };
  const end = (outcome: OutcomeName, message: string): Ended => ({ kind: 'Ended', outcome, message });
  if (companions.length === 0) return end(lead.outcome, lead.message);

  const onTarget = endedGuests.filter((each) => each.target.kind === 'Present');
  const onSource = endedGuests.filter((each) => each.source.kind === 'Present');
  const isApart = onTarget.length > 0 && onSource.length > 0;
  if (isApart && !endedGuests.some(isGuestInError) && sinceApartMs < REGROUP_TIMEOUT_MS)
    return { kind: 'Undecided', isApart };

  const companionList = listVmids(companions);
  const abnormalGuest = endedGuests.find((each) => each.outcome !== 'Succeeded' || !isStartedOnTarget(each));
  if (abnormalGuest === undefined) return end('Succeeded', `Migrated by HA, together with ${companionList}.`);
  const outcome = groupOutcome(endedGuests);
  if (outcome === 'Refused') return end(outcome, `With ${companionList}: ${lead.message}`);
  const lostGuests = endedGuests.filter((each) => !onTarget.includes(each) && !onSource.includes(each));
  const places = [
    [target, onTarget],
    [source, onSource],
    ['neither node', lostGuests],
  ] as const;
  const reportedGuest = endedGuests.find((each) => each.outcome === 'Failed') ?? abnormalGuest;
  const namedCause = `Guest ${reportedGuest.vmid}: ${reportedGuest.message}`;
  const [commonNode] = places.find(([, group]) => group.length === endedGuests.length) ?? [];
  if (commonNode !== undefined) {
    const cause = reportedGuest === lead ? lead.message : namedCause;
    return end(
      outcome,
      `${cause} Guests ${listVmids(endedGuests)}, which HA keeps together, ended up on ${commonNode}.`,
    );
  }
  const placeTexts = places.flatMap(([node, group]) =>
    group.length === 0 ? [] : `${listVmids(group)} on ${node}`,
  );
  return end(outcome, `The guests ended up apart: ${placeTexts.join('; ')}. ${namedCause}`);
}

function listVmids(guests: readonly GuestFindings[]): string {
  return abbreviateList(guests.map(({ vmid }) => String(vmid)));
}

/** Returns the outcome that all guests share. Mixed outcomes are `Failed`, or `Unknown` if one is unknown and none has failed. */
function groupOutcome(guests: readonly EndedGuest[]): OutcomeName {
  const outcomes = new Set(guests.map(({ outcome }) => outcome));
  const [firstOutcome] = outcomes;
  if (outcomes.size === 1 && firstOutcome !== undefined) return firstOutcome;
  return outcomes.has('Unknown') && !outcomes.has('Failed') ? 'Unknown' : 'Failed';
}

function isStartedOnTarget({ target }: GuestFindings): boolean {
  return target.kind === 'Present' && target.haState === 'started' && target.lock === undefined;
}
