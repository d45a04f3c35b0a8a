import type { QDevice, Quorum } from '../../balancing/outage/quorum.ts';
import { type BoundReader, unlessError } from '../responses/reader.ts';
import { DECIMAL, list, NODE_NAME, object, partial, text, unexpectedResponse } from '../responses/schema.ts';
import type { QDeviceLookup } from './qdevice-lookup.ts';

/** GET /cluster/config/nodes. Empty on a standalone host. */
const corosyncNodes = list(object({ node: NODE_NAME }, { quorum_votes: DECIMAL }));
/** GET /cluster/config/qdevice. Empty unless the QDevice daemon runs on the endpoint. */
const qdeviceStatus = partial({ State: text(), Algorithm: text() });

/** Reads the votes of the nodes and of the QDevice (docs/development/proxmox-api.md §14.6). */
export async function readQuorum(
  reader: BoundReader,
  nodes: readonly { readonly name: string; readonly online: boolean | number }[],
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
  const online = new Set(nodes.filter((node) => node.online).map(({ name }) => name));
  const members = [...votes].map(([node, count]) => ({ node, votes: count, isOnline: online.has(node) }));
  if (device?.isConnected)
    return { members, qdevice: device, disconnectedNodes: await qdeviceLookup.findDisconnectedNodes(reader) };
  // With an even number of nodes, a QDevice has one vote, and the quorum is the same without it.
  const mayRaiseQuorum = members.length > 1 && members.length % 2 === 1;
  return {
    members,
    qdevice: device ?? (mayRaiseQuorum ? await qdeviceLookup.findStopped(reader) : undefined),
  };
}

/** Reads the QDevice as its daemon on the endpoint reports it. Undefined if no daemon runs there. */
export async function readRunningQDevice(reader: BoundReader): Promise<QDevice | undefined> {
  const response = await unlessError(reader.read(qdeviceStatus, '/cluster/config/qdevice'), 'NotImplemented');
  const { State: state, Algorithm: name } = response?.data ?? {};
  if (name === undefined) return undefined;
  const algorithm = /lms|last man/i.test(name) ? 'LastManStanding' : 'FiftyFifty';
  return { algorithm, isConnected: state === 'Connected' };
}
