import type { QDevice, Quorum } from '../../balancing/outage/quorum.ts';
import { OperatorError } from '../../lib/errors.ts';
import type { ClusterMember, ClusterStatus } from '../responses/cluster.ts';
import { type BoundReader, unlessError } from '../responses/reader.ts';
import { DECIMAL, list, NODE_NAME, object, partial, text, unexpectedResponse } from '../responses/schema.ts';
import type { QDeviceLookup } from './qdevice-lookup.ts';

/** GET /cluster/config/nodes. Empty on a standalone host. */
export const corosyncNodes = list(object({ node: NODE_NAME }, { quorum_votes: DECIMAL }));
/**
 * GET /cluster/config/qdevice. A QDevice is corosync's external quorum voter. The response is empty unless
 * the QDevice daemon runs on the node that we are connected to.
 */
export const qdeviceStatus = partial({ State: text(), Algorithm: text() });

/** Reads the votes of the nodes and of the QDevice (docs/development/proxmox-api.md §14.6). */
export async function readQuorum(
  reader: BoundReader,
  nodes: readonly Pick<ClusterMember, 'name' | 'isOnline'>[],
  status: ClusterStatus,
  qdeviceLookup: QDeviceLookup,
): Promise<Quorum> {
  const [configured, device] = await Promise.all([
    reader.read(corosyncNodes, '/cluster/config/nodes'),
    readRunningQDevice(reader),
  ]);
  const votes = new Map(configured.data.map(({ node, quorum_votes: count = 1 }) => [node, Number(count)]));
  for (const { name } of nodes.filter((node) => !votes.has(node.name))) {
    if (nodes.length > 1) throw unexpectedResponse('/cluster/config/nodes', `it lacks ${name}`);
    votes.set(name, 1);
  }
  const online = new Set(nodes.filter((node) => node.isOnline).map(({ name }) => name));
  const members = [...votes].map(([node, count]) => ({ node, votes: count, isOnline: online.has(node) }));
  const known = { members, ...(!status.quorate && { isLost: true }) };
  if (!device && members.length === 1) return { ...known, qdevice: undefined };
  const found = await qdeviceLookup(reader, status, device);
  if (found.kind === 'Read') return { ...known, ...found.value };
  // With an even node count, a QDevice has one vote, which does not change the number needed for quorum. It is
  // then safe to count without it.
  if (members.length % 2 === 0) return { ...known, qdevice: undefined, mayHaveQDevice: true };
  throw new OperatorError('UnexpectedAnswer', found.detail);
}

/** Reads the QDevice status from the connected node. Undefined if that node runs no QDevice daemon. */
export async function readRunningQDevice(reader: BoundReader): Promise<QDevice | undefined> {
  const response = await unlessError(reader.read(qdeviceStatus, '/cluster/config/qdevice'), 'NotImplemented');
  const { State: state, Algorithm: name } = response?.data ?? {};
  if (name === undefined) return undefined;
  const algorithm = /lms|last man/i.test(name) ? 'LastManStanding' : 'FiftyFifty';
  return { algorithm, isConnected: state === 'Connected' };
}
