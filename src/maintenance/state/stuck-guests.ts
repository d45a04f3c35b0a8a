import type { Reason } from '../../api/reasons.ts';
import { REMEDIES, type Remedy } from '../../api/remedies.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { descending, unique } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { adviseRemedy, askForConsent, type MaintenanceProgram } from './advice.ts';
import { adviseOnHomes, type HomeWays } from './ha-advice.ts';

/** Why one guest cannot leave its node now. `stuckGuests` makes one wait of all guests' reasons. */
export interface StayReason {
  readonly reason: Reason;
  /** A phrase about the guest. */
  readonly message: string;
  /** Whether only a person can let the guest go. */
  readonly stalled?: boolean;
  /** What the guest needs in order to leave. */
  readonly remedies: readonly Remedy[];
  /**
   * The whole list for `migration.ignoreTies` with which the guest would migrate. It is an alternative to `remedies`,
   * unless they include `IgnoreTies`.
   */
  readonly ignoreTies?: readonly TieKind[] | undefined;
  /** The kinds in that list that hold the guest now. */
  readonly ties?: readonly TieKind[] | undefined;
  /** Set if the guest is stuck because only HA can move it. */
  readonly ways?: HomeWays;
}

/** A guest that has to leave the node before its reboot. */
export interface LeavingGuest {
  readonly vmid: number;
  readonly name: string;
  /** Why the guest cannot leave now. Undefined if it can. */
  readonly why: StayReason | undefined;
}

/** A longer list would push the command that follows it out of a node's message. */
const MAX_LIST_LENGTH = 240;

function listGuests(names: readonly string[]): string {
  const list = abbreviateList(names);
  return list.length > MAX_LIST_LENGTH ? abbreviateList(names, 2) : list;
}

/** Returns what keeps guests on the node, or undefined if all can leave. */
export function stuckGuests(
  node: string,
  guests: readonly LeavingGuest[],
  program: MaintenanceProgram,
  firstAdvice: readonly string[] = [],
): Wait | undefined {
  const blockedGuests = guests.flatMap(({ vmid, name, why }) => (why ? [{ vmid, name, why }] : []));
  // The message names only a few guests, so the guests that need user action come first.
  blockedGuests.sort(descending(({ why }) => Number(why.stalled ?? false)));
  const [firstGuest] = blockedGuests;
  if (!firstGuest) return undefined;
  const names = [...Map.groupBy(blockedGuests, ({ why }) => why.message)].map(
    ([cause, some]) => `${listGuests(some.map(vmidAndName))} (${cause})`,
  );
  const remedies = unique(blockedGuests.flatMap(({ why }) => (why.stalled && why.remedies) || []));
  const { reason, stalled } = firstGuest.why;
  const cause = `Guests that cannot leave ${node}: ${abbreviateList(names, 3, '; ')}.`;
  if (!stalled) return { reason, cause, until: untilEvent(REMEDIES.Wait) };
  const haAdvice = adviseOnHomes(
    blockedGuests.flatMap(({ why }) => why.ways ?? []),
    'Stall',
  );
  const ways = remedies
    .filter((remedy) => remedy !== 'IgnoreTies')
    .map((remedy) => (remedy === haAdvice?.remedy ? haAdvice.message : adviseRemedy(program, remedy)));
  const reasons = blockedGuests.map(({ why }) => why);
  const consent = askForConsent(program, reasons, remedies.includes('IgnoreTies'));
  const advice = [...firstAdvice, ...ways, ...consent].join(' ');
  return { reason, cause, advice, stalled };
}
