import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { describeBrokenTies, stillDisplaced } from '../../migrations/record/displaced.ts';
import { startCommand } from '../hold/foreign-lock.ts';
import { guestsDueToReturn } from '../state/guest-homes.ts';
import type { Maintenance } from '../state/maintenance.ts';

/** Names the guests that an ended maintenance leaves behind, with their commands. This module does no I/O. */

const MAX_NAMED_GUESTS = 16;
/** So many guests fit into the 1024 bytes of an Event. */
const GUESTS_PER_MESSAGE = 3;

/** Names those guests of a rebooted node that are not known to run. Undefined if there are none. */
export function describeGuestsDown(
  node: string,
  vmids: readonly number[],
  { guests }: Pick<Cluster, 'guests'>,
): string | undefined {
  const known = (vmid: number) => guests.find((guest) => guest.vmid === vmid);
  const down = vmids.filter((vmid) => known(vmid)?.status !== 'running');
  if (down.length === 0) return undefined;
  const names = down.map((vmid) => vmidAndName(known(vmid) ?? { vmid }));
  const fact = down.every((vmid) => known(vmid)?.status === 'stopped') ? 'are down' : 'may be down';
  return `Guests of ${node} ${fact}: ${abbreviateList(names, MAX_NAMED_GUESTS)}. Start them once ${node} is up: ${startCommand(node, down)}.`;
}

/** Like `describeGuestsDown`, for guests of any nodes. */
export function describeGuestsDownByNode(
  guests: readonly Guest[],
  cluster: Pick<Cluster, 'guests'>,
): readonly string[] {
  return [...Map.groupBy(guests, ({ node }) => node)].flatMap(
    ([node, own]) =>
      describeGuestsDown(
        node,
        own.map(({ vmid }) => vmid),
        cluster,
      ) ?? [],
  );
}

/**
 * Returns messages about the guests that have a broken tie or had yet to return.
 *
 * @param read Undefined if the cluster could not be read.
 */
export function describeAbsentGuests(
  maintenance: Pick<Maintenance, 'spec' | 'status'>,
  read: { readonly cluster: Cluster; readonly ignoredTies: BalanceSettings['ignoredTies'] } | undefined,
): readonly string[] {
  const { displaced = [] } = maintenance.status ?? {};
  const tied = read ? stillDisplaced(displaced, read.cluster, read.ignoredTies) : displaced;
  const homes = new Map([
    ...tied.map(({ vmid, home }) => [vmid, home] as const),
    ...guestsDueToReturn(maintenance),
  ]);
  const sentences = [...homes].flatMap(([vmid, home]) => {
    const guest = read?.cluster.guests.find((each) => each.vmid === vmid);
    if (guest?.node === home) return [];
    const entry = tied.find((each) => each.vmid === vmid);
    const harm = entry ? ` It ${describeBrokenTies(entry)}.` : '';
    if (!guest) return `${vmid} could not be read: check that it is on ${home}.${harm}`;
    return `${vmidAndName(guest)} is on ${guest.node}.${harm} To move it back: \`${returnCommand(guest, home)}\`.`;
  });
  const groups = Map.groupBy(sentences, (_, position) => Math.floor(position / GUESTS_PER_MESSAGE));
  return [...groups.values()].map((group) => group.join(' '));
}

/** Returns a command that works on any node. */
function returnCommand({ node, type, vmid, status }: Guest, home: string): string {
  const whileRunning = type === 'lxc' ? ' --restart 1' : ' --online 1 --with-local-disks 1';
  return `pvesh create /nodes/${node}/${type}/${vmid}/migrate --target ${home}${status === 'stopped' ? '' : whileRunning}`;
}
