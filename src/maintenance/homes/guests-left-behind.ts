import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { type Cluster, examined, type Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { describeBrokenTies, stillDisplaced } from '../../migrations/record/displaced.ts';
import { startCommand } from '../hold/foreign-lock.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { colocatedVms, controlPlanesIn } from './colocated-vms.ts';
import {
  type GuestHome,
  guestsDueToReturn,
  type Homes,
  homesOf,
  tiedGuests,
  toHomes,
} from './guest-homes.ts';
import { describeSharedHost } from './shared-hosts.ts';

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

/** Names the hosts that these control-plane VMs share with others, and the commands that spread them. Undefined for no VMs. */
export function describeColocatedVms(colocated: Homes, cluster: Cluster): string | undefined {
  if (colocated.size === 0) return undefined;
  const hosts = controlPlanesIn(cluster).flatMap((plane) =>
    [...Map.groupBy(plane, ({ node }) => node)]
      .filter(([, vms]) => vms.length > 1 && vms.some(({ vmid }) => colocated.has(vmid)))
      .map(([host]) => `${describeSharedHost(host, plane)}.`),
  );
  const moves = [...colocated.values()].map(({ vmid, home }) => {
    const guest = cluster.guests.find((each) => each.vmid === vmid);
    return guest ? `run \`${returnCommand(guest, home)}\`` : `move ${vmid} to ${home}`;
  });
  return `${hosts.join(' ')} To spread the VMs, ${moves.join(', and then ')}.`;
}

/** What was read when a maintenance ended. */
export interface FinalReading {
  readonly cluster: Cluster;
  readonly ignoredTies: BalanceSettings['ignoredTies'];
  /** The guests that balancing will never bring back after a drain. */
  readonly stranded: Homes;
}

/**
 * Returns messages about the guests that have a broken tie, had yet to return, or will never return by themselves.
 *
 * @param read Undefined if the cluster could not be read.
 */
export function describeAbsentGuests(
  maintenance: Pick<Maintenance, 'spec' | 'status'>,
  read: FinalReading | undefined,
): readonly string[] {
  const { spec, status = {} } = maintenance;
  const displaced = tiedGuests(homesOf(status));
  const tied = read ? stillDisplaced(displaced, read.cluster, read.ignoredTies) : displaced;
  const colocated: Homes = read ? colocatedVms(homesOf(status), read.cluster) : new Map();
  const due = toHomes([...tied, ...guestsDueToReturn(maintenance).values()]);
  const sentences = [...new Map([...due, ...(read?.stranded ?? [])]).values()].flatMap(({ vmid, home }) => {
    const guest = read?.cluster.guests.find((each) => each.vmid === vmid);
    const entry = tied.find((each) => each.vmid === vmid);
    if (guest?.node === home || (colocated.has(vmid) && !entry)) return [];
    const harm = entry ? ` It ${describeBrokenTies(entry)}.` : '';
    if (!guest) return `${vmid} could not be read: check that it is on ${home}.${harm}`;
    const outlook = due.has(vmid) ? '' : `, and ${describeOutlook(guest)}`;
    return `${vmidAndName(guest)} is on ${guest.node}${outlook}.${harm} To move it back: \`${returnCommand(guest, home)}\`.`;
  });
  const groups = Map.groupBy(sentences, (_, position) => Math.floor(position / GUESTS_PER_MESSAGE));
  const unread =
    read || rebootsNodes(spec.action)
      ? []
      : [...homesOf(status).values()].filter(({ vmid }) => !due.has(vmid));
  return present([
    read && describeColocatedVms(colocated, read.cluster),
    ...[...groups.values()].map((group) => group.join(' ')),
    describeUnreadGuests(unread),
  ]);
}

function describeOutlook(guest: Guest): string {
  return guest.examination && !examined(guest)
    ? 'its disks could not be read, so balancing may not bring it back'
    : 'balancing will not bring it back';
}

function describeUnreadGuests(homes: readonly GuestHome[]): string | undefined {
  if (homes.length === 0) return undefined;
  const names = homes.map(({ vmid, home }) => `${vmid} (from ${home})`);
  return `The cluster could not be read. Check which of the drained guests you have to move back: ${abbreviateList(names, MAX_NAMED_GUESTS)}.`;
}

/** Returns a command that works on any node. */
export function returnCommand({ node, type, vmid, status }: Guest, home: string): string {
  const whileRunning = type === 'lxc' ? ' --restart 1' : ' --online 1 --with-local-disks 1';
  return `pvesh create /nodes/${node}/${type}/${vmid}/migrate --target ${home}${status === 'stopped' ? '' : whileRunning}`;
}
