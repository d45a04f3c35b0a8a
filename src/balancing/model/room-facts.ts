import { abbreviateList } from '../../lib/text/listing.ts';

/** What a node needs memory for, besides its running guests (docs/development/decisions/kept-room.md). */
export interface RoomFacts {
  /** What each node uses besides the reported memory of its guests and of its ZFS cache, by name. */
  readonly hostBytes: ReadonlyMap<string, number>;
  /** The stopped guests that are known not to have run for a week. Every other stopped guest may start again soon. */
  readonly dormantVmids: ReadonlySet<number>;
}

/**
 * Says in a clause what a node keeps room for.
 *
 * @param stopped The labels of the stopped guests that it keeps room for.
 */
export function describeKeptRoom(node: string, stopped: readonly string[]): string {
  if (stopped.length === 0)
    return `${node} keeps room for the host and for its guests at their configured memory`;
  return `${node} keeps room for ${abbreviateList(stopped, 2)}, which ${stopped.length === 1 ? 'is' : 'are'} stopped and may start again`;
}
