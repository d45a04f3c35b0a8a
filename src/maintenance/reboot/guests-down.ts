import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { shortenBefore } from '../../lib/text/shortened-text.ts';
import { startCommand } from '../hold/foreign-lock.ts';

/** Names the guests that a boot has left down, with the command that starts them. This module does no I/O. */

const MAX_NAMED_GUESTS = 16;
/** A condition has room for the commands of two nodes. */
const MAX_LENGTH_PER_NODE = 480;

/** Names those guests of a rebooted node that are not known to run. Undefined if there are none. */
export function describeGuestsDown(
  node: string,
  vmids: readonly number[],
  { guests }: Pick<Cluster, 'guests'>,
): string | undefined {
  const guestOf = (vmid: number) => guests.find((guest) => guest.vmid === vmid);
  const downVmids = vmids.filter((vmid) => guestOf(vmid)?.status !== 'running');
  if (downVmids.length === 0) return undefined;
  const names = downVmids.map((vmid) => vmidAndName(guestOf(vmid) ?? { vmid }));
  const fact = downVmids.every((vmid) => guestOf(vmid)?.status === 'stopped') ? 'are down' : 'may be down';
  return shortenBefore(
    `Guests of ${node} ${fact}: ${abbreviateList(names, MAX_NAMED_GUESTS)}.`,
    `Start them once ${node} is up: ${startCommand(node, downVmids)}.`,
    MAX_LENGTH_PER_NODE,
  );
}

/** Like `describeGuestsDown`, for guests of any nodes. */
export function describeGuestsDownByNode(
  guests: readonly Guest[],
  cluster: Pick<Cluster, 'guests'>,
): readonly string[] {
  return [...Map.groupBy(guests, ({ node }) => node)].flatMap(([node, own]) => {
    const vmids = own.map(({ vmid }) => vmid);
    return describeGuestsDown(node, vmids, cluster) ?? [];
  });
}
