import { abbreviateList } from '../../lib/text/listing.ts';
import { guestLabel } from './guest-name.ts';

/** What a node needs memory for, besides its running guests (docs/development/decisions/kept-room.md). */
export interface RoomFacts {
  /** What each node uses besides the reported memory of its guests and of its ZFS cache, by name. */
  readonly hostBytes: ReadonlyMap<string, number>;
  /** The stopped guests that are known not to have run for a week. */
  readonly dormantVmids: ReadonlySet<number>;
  /** The stopped guests whose history could not be read. They keep their room. */
  readonly unreadVmids?: ReadonlySet<number>;
  /** The stopped guests whose history has not been asked for. `roomOnDemand` reads it before a plan uses their room. */
  readonly deferredVmids?: ReadonlySet<number>;
  /** The highest use of each stopped container that has run for a day within the week, by VMID. */
  readonly containerBytes?: ReadonlyMap<number, number>;
}

export function needsRoom(vmid: number, { dormantVmids, deferredVmids }: RoomFacts): boolean {
  return !dormantVmids.has(vmid) && !deferredVmids?.has(vmid);
}

/** The labels of the stopped guests for which a node keeps room. */
export interface RoomHolders {
  readonly keptFor?: readonly string[];
  /** The further guests that keep their room only because their history could not be read. */
  readonly keptForUnread?: readonly string[];
}

export function roomHolders(
  stopped: readonly { readonly vmid: number; readonly name: string }[],
  { unreadVmids }: RoomFacts,
): RoomHolders {
  const { read = [], unread } = Object.groupBy(stopped, ({ vmid }) =>
    unreadVmids?.has(vmid) ? 'unread' : 'read',
  );
  return { keptFor: read.map(guestLabel), ...(unread && { keptForUnread: unread.map(guestLabel) }) };
}

/** Says in a clause what a node keeps room for. */
export function describeKeptRoom(node: string, { keptFor = [], keptForUnread = [] }: RoomHolders): string {
  const describe = (labels: readonly string[], fact: string) =>
    labels.length === 0
      ? []
      : [`${abbreviateList(labels, 2)}, which ${labels.length === 1 ? 'is' : 'are'} stopped and ${fact}`];
  const holders = [
    ...describe(keptFor, 'may start again'),
    ...describe(keptForUnread, 'whose history could not be read'),
  ];
  return `${node} keeps room for ${holders.join(', and for ') || 'the host and for its guests at their configured memory'}`;
}
