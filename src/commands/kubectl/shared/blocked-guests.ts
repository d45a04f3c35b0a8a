import { meaningOf } from '../../../api/block-reasons.ts';
import type { BlockedEntry } from '../../../api/generated/balance-policy.ts';
import { vmidAndName } from '../../../balancing/model/guest-name.ts';
import { descending } from '../../../lib/collections.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { countOf, extendToOthers, present } from '../../../lib/text/listing.ts';
import { asSentence } from '../../../lib/text/sentence.ts';
import { type ExplainedGuest, remedyFor } from '../../../presentation/guest-reasons.ts';
import { hasWaitEnded } from '../../../presentation/guest-story.ts';
import { withLocalTimes } from '../../../presentation/relative-time.ts';
import type { StoredPolicy } from '../../../resources/kinds.ts';
import { readerAt } from '../../terminal/fit-terminal.ts';
import { printable } from '../../terminal/table.ts';
import { readGuestReports } from './find-guest.ts';
import type { PolicyCommandInput, ViewInput } from './policy-command.ts';

/** Says why the guests in `status.plan.blocked` stay. The status has only their reason, and GuestReports have the cause. */

const MAX_CAUSES = 5;
const MAX_NAMED_GUESTS = 3;

/** Describes the entries of a policy's plan. Its GuestReports are large, so they are read only if there is an entry. */
export async function describeBlocks(
  entries: readonly BlockedEntry[],
  policy: StoredPolicy,
  request: PolicyCommandInput,
): Promise<readonly string[]> {
  if (entries.length === 0) return [];
  const describeAll = (guests: readonly ExplainedGuest[]) =>
    entries.flatMap((entry) => describeBlock(entry, guests, policy, request));
  return await readGuestReports(request, policy).then(
    ({ guests }) => describeAll(guests),
    (error: unknown) => {
      if (!isOperatorError(error)) throw error;
      // The reports only add the causes, so the plan is shown without them.
      return [
        ...describeAll([]),
        asSentence(`The exact causes could not be read: ${printable(error.message)}`),
      ];
    },
  );
}

/** Returns one text for each reported cause that still holds, or else the general meaning of the reason. */
function describeBlock(
  entry: BlockedEntry,
  reported: readonly ExplainedGuest[],
  policy: StoredPolicy,
  { io, commandFor }: ViewInput,
): readonly string[] {
  const { reason } = entry;
  const currentGuests = currentReportsOf(entry, reported, policy);
  const guests = currentGuests.filter((guest) => !hasWaitEnded(guest, io.clock.now()));
  if (currentGuests.length > 0 && guests.length === 0) return [];
  const [first] = guests;
  // The verdict on an exhausted plan has its own advice.
  const isAdvised = policy.status?.evaluation?.result === 'Exhausted';
  const remedy = !isAdvised && (guests.find(({ advice }) => advice)?.advice ?? remedyFor(first ?? entry));
  // A reason that is about targets has no detail, but `why` says what rules out each node.
  const hasObstacles = first && (first.obstacles.length > 0 || reason === 'TargetUnavailable');
  const pointer = hasObstacles && `For details, run \`${commandFor(`why ${first.vmid}`, policy)}\`.`;
  const [text = describeReason(entry), ...others] = describeCauses(guests);
  return [present([text, remedy, first?.detail === undefined && pointer]).join(' '), ...others].map((each) =>
    withLocalTimes(printable(each), readerAt(io)),
  );
}

/**
 * Returns the reported guests with the entry's reason, or none if the reports are older than the status. Reports are
 * written after the status, one by one. Only their contents show their age, because an unchanged report keeps its time.
 */
function currentReportsOf(
  { reason, count, examples = [] }: BlockedEntry,
  reported: readonly ExplainedGuest[],
  { status }: StoredPolicy,
): readonly ExplainedGuest[] {
  const evaluationTime = Date.parse(status?.lastEvaluationTime ?? '');
  const guests = reported.filter((guest) => guest.reason === reason && !hasWaitEnded(guest, evaluationTime));
  const hasExamples = examples.every(({ vmid }) => guests.some((guest) => guest.vmid === vmid));
  return hasExamples && guests.length >= count ? guests : [];
}

/** Describes the most frequent causes of guests that share a reason, and counts the guests with other causes. */
function describeCauses(guests: readonly ExplainedGuest[]): readonly string[] {
  const detailed = guests.filter(({ detail }) => detail !== undefined);
  const groups = [...Map.groupBy(detailed, ({ detail }) => detail).values()].sort(
    descending(({ length }) => length),
  );
  const rest = groups.slice(MAX_CAUSES).flat();
  return present([
    ...groups
      .slice(0, MAX_CAUSES)
      .map(
        ([first, ...others]) =>
          first &&
          stateForAll(
            `Guest ${vmidAndName(first)} (${first.reason}): ${first.detail}`,
            others.slice(0, MAX_NAMED_GUESTS - 1).map(vmidAndName),
            others.length,
          ),
      ),
    rest[0] &&
      describeReason({
        reason: rest[0].reason,
        count: rest.length,
        examples: rest.slice(0, MAX_NAMED_GUESTS),
      }),
  ]);
}

interface CountedGuests extends Pick<BlockedEntry, 'reason' | 'count'> {
  readonly examples?: readonly { readonly vmid: number }[];
}

function describeReason({ reason, count, examples: [first, ...rest] = [] }: CountedGuests): string {
  const subject = first ? `Guest ${first.vmid}` : countOf(count, 'guest');
  const vmids = rest.map(({ vmid }) => vmid);
  return stateForAll(`${subject} (${reason}): ${meaningOf(reason)}`, vmids, first ? count - 1 : 0);
}

/** The statement speaks of one guest, so the others follow it. */
function stateForAll(statement: string, named: readonly (string | number)[], otherCount: number): string {
  return extendToOthers(statement, listGuests(named, otherCount));
}

export function labelOf({ reason, count, examples = [] }: BlockedEntry): string {
  const vmids = examples.map(({ vmid }) => vmid);
  return `${reason} (${listGuests(vmids, count)})`;
}

function listGuests(named: readonly (string | number)[], count: number): string {
  const list = named.length > 0 && `${named.length === 1 ? 'guest' : 'guests'} ${named.join(', ')}`;
  return present([list, count > named.length && `${count - named.length} more`]).join(' and ');
}
