import { sumBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { type Outage, type OutageFinding, type Reading, unreadableFinding } from './outage.ts';

/** Corosync's votes (docs/development/proxmox-api.md §14.6). */
export interface Quorum {
  readonly members: readonly QuorumMember[];
  readonly qdevice: QDevice | undefined;
  /** The online nodes that do not get the QDevice's vote. Unset unless the QDevice votes for some node. */
  readonly disconnectedNodes?: Reading<readonly string[]>;
  /** Set if a QDevice that does not vote for the connected node could not be ruled out. */
  readonly mayHaveQDevice?: boolean;
  /** Set if corosync reports that the cluster has no quorum now, whatever the votes add up to. */
  readonly isLost?: boolean;
}

interface QuorumMember {
  readonly node: string;
  readonly votes: number;
  readonly isOnline: boolean;
}

export interface QDevice {
  readonly algorithm: 'FiftyFifty' | 'LastManStanding';
  /** Whether it votes for at least one node. */
  readonly isConnected: boolean;
}

/** Checks that the remaining nodes, with the QDevice, have more than half of all votes. */
export function assessQuorum({ nodes }: Outage, reading: Reading<Quorum>): readonly OutageFinding[] {
  if (reading.kind === 'Unreadable') return [unreadableFinding('Quorum', 'The votes', reading.detail)];
  const quorum = reading.value;
  const unlisted = nodes.filter((name) => !quorum.members.some(({ node }) => node === name));
  if (unlisted.length > 0) {
    return [unreadableFinding('Quorum', 'The votes', `corosync does not list ${abbreviateList(unlisted)}`)];
  }
  const { left, needed } = countVotes(quorum, nodes);
  if (left >= needed && quorum.isLost) {
    const message = 'The cluster has no quorum now, although enough nodes are listed as online';
    return [{ subject: 'Quorum', verdict: 'Unknown', message, remedy: 'check `pvecm status`' }];
  }
  if (left >= needed) return assessQDeviceVote(quorum, nodes);
  const message = `Without ${abbreviateList(nodes)} the cluster would have ${left} of the ${needed} votes that it needs`;
  return [{ subject: 'Quorum', verdict: 'Unsafe', message, ...findRemedy(quorum, nodes) }];
}

/** If the quorum depends on the QDevice, checks that the QDevice votes for every remaining node. */
function assessQDeviceVote(quorum: Quorum, down: readonly string[]): readonly OutageFinding[] {
  const { qdevice, disconnectedNodes } = quorum;
  if (!qdevice || !disconnectedNodes) return [];
  const { left, needed } = countVotes({ ...quorum, qdevice: { ...qdevice, isConnected: false } }, down);
  if (left >= needed) return [];
  if (disconnectedNodes.kind === 'Unreadable')
    return [unreadableFinding('Quorum', 'The votes', disconnectedNodes.detail)];
  const affected = disconnectedNodes.value.filter((node) => !down.includes(node));
  if (affected.length === 0) return [];
  const names = abbreviateList(affected);
  const message = `Without ${abbreviateList(down)} the quorum depends on the QDevice, which does not vote for ${names}`;
  return [{ subject: 'Quorum', verdict: 'Unsafe', message, remedy: `restart corosync-qdevice on ${names}` }];
}

function countVotes({ members, qdevice }: Quorum, down: readonly string[]) {
  const votesOf = (some: readonly QuorumMember[]) => sumBy(some, ({ votes }) => votes);
  const deviceVotes = qdevice === undefined ? 0 : qdevice.algorithm === 'FiftyFifty' ? 1 : members.length - 1;
  const nodeVotes = votesOf(members.filter(({ node, isOnline }) => isOnline && !down.includes(node)));
  return {
    left: nodeVotes + (qdevice?.isConnected && nodeVotes > 0 ? deviceVotes : 0),
    needed: Math.floor((votesOf(members) + deviceVotes) / 2) + 1,
  };
}

/** Returns the cheapest fix that would preserve the quorum. */
function findRemedy(quorum: Quorum, down: readonly string[]): Pick<OutageFinding, 'remedy' | 'isPermanent'> {
  const helps = (change: Partial<Quorum>) => {
    const { left, needed } = countVotes({ ...quorum, ...change }, down);
    return left >= needed;
  };
  const offline = quorum.members.filter(({ node, isOnline }) => !isOnline && !down.includes(node));
  const bringBack = `bring ${abbreviateList(offline.map(({ node }) => node))} back`;
  const members = quorum.members.map((member) => ({ ...member, isOnline: true }));
  const qdevice = quorum.qdevice && { ...quorum.qdevice, isConnected: true };
  if (helps({ qdevice })) return { remedy: 'reconnect the QDevice' };
  if (helps({ members })) return { remedy: bringBack };
  if (helps({ members, qdevice })) return { remedy: `reconnect the QDevice and ${bringBack}` };
  const isTie = !qdevice && helps({ qdevice: { algorithm: 'FiftyFifty', isConnected: true } });
  if (isTie && quorum.mayHaveQDevice) {
    return {
      remedy: 'start corosync-qdevice if `pvecm status` lists a QDevice, or else add a QDevice',
      isPermanent: true,
    };
  }
  return { remedy: isTie ? 'add a QDevice' : 'add nodes', isPermanent: true };
}
