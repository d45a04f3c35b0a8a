import { abbreviateList } from '../../lib/text/listing.ts';
import { guestLabel } from './guest-name.ts';

/** What a node needs memory for, besides what its guests use now (docs/development/decisions/committed-memory.md). */
export interface Commitments {
  /** What each node uses besides the reported memory of its guests and of its ZFS cache, by name. */
  readonly hostBytes: ReadonlyMap<string, number>;
  /** The stopped guests that are known not to have run for a week. */
  readonly dormantVmids: ReadonlySet<number>;
  /** The stopped guests and the containers whose history could not be read. They need their configured memory. */
  readonly unreadVmids?: ReadonlySet<number>;
  /**
   * The stopped guests and the containers whose history has not been asked for. They count with their present use,
   * and `commitmentsOnDemand` reads the history before a plan uses any further memory that they might need.
   */
  readonly deferredVmids?: ReadonlySet<number>;
  /** The highest use of each container within the week, by VMID. */
  readonly containerBytes?: ReadonlyMap<number, number>;
  /** The running containers that are too new to have a history. They need their limit. */
  readonly newVmids?: ReadonlySet<number>;
}

interface ClaimingGuest {
  readonly vmid: number;
  readonly name: string;
  readonly status: string;
  readonly template: boolean;
}

/** Whether the guest runs, or may start again. */
export function needsRoom({ vmid, status, template }: ClaimingGuest, facts: Commitments): boolean {
  if (template) return false;
  return status !== 'stopped' || !(facts.dormantVmids.has(vmid) || facts.deferredVmids?.has(vmid));
}

/** The labels of the guests for which a node commits memory. */
export interface Claimants {
  /** The stopped guests. */
  readonly stoppedGuests?: readonly string[];
  /** The running containers that have used more memory than they do now. */
  readonly peakingContainers?: readonly string[];
  /** The running containers that have no history yet. */
  readonly newContainers?: readonly string[];
  /** The further stopped guests that have memory committed only because their history could not be read. */
  readonly unreadGuests?: readonly string[];
  /** The running containers whose history could not be read. */
  readonly unreadContainers?: readonly string[];
}

export function labelClaimants(
  guests: readonly ClaimingGuest[],
  { unreadVmids, newVmids }: Commitments,
): Claimants {
  const { stoppedGuests = [], ...others } = Object.groupBy(guests, ({ vmid, status }): keyof Claimants => {
    if (status === 'stopped') return unreadVmids?.has(vmid) ? 'unreadGuests' : 'stoppedGuests';
    if (unreadVmids?.has(vmid)) return 'unreadContainers';
    return newVmids?.has(vmid) ? 'newContainers' : 'peakingContainers';
  });
  const groups = Object.entries({ stoppedGuests, ...others });
  return Object.fromEntries(groups.map(([kind, some]) => [kind, some.map(guestLabel)]));
}

/** What is said about one holder of each kind, and about several. */
const CLAIMANT_CLAUSES: Readonly<Record<keyof Claimants, readonly [string, string]>> = {
  stoppedGuests: ['which is stopped and may start again', 'which are stopped and may start again'],
  peakingContainers: [
    'which has used more memory within the week',
    'which have used more memory within the week',
  ],
  newContainers: ['which is new and may grow to its limit', 'which are new and may grow to their limits'],
  unreadGuests: [
    'which is stopped and whose history could not be read',
    'which are stopped and whose history could not be read',
  ],
  unreadContainers: ['whose history could not be read', 'whose history could not be read'],
};

/** Says in a clause to whom a node's free memory is committed. */
export function describeCommittedMemory(node: string, holders: Claimants): string {
  const clauses = Object.entries(CLAIMANT_CLAUSES).flatMap(([kind, [ofOne, ofSeveral]]) => {
    const labels = holders[kind as keyof Claimants] ?? [];
    return labels.length === 0
      ? []
      : [`${abbreviateList(labels, 2)}, ${labels.length === 1 ? ofOne : ofSeveral}`];
  });
  return `${node} has committed its free memory to ${clauses.join(', and to ') || 'the host and to its guests at their configured memory'}`;
}
