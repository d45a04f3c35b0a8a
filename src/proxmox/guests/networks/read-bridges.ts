import { groupPairs } from '../../../balancing/model/order.ts';
import { getOrCreate } from '../../../lib/collections.ts';
import { apiPath } from '../../responses/reader.ts';
import type { CachedResponse, NodeResponse } from '../response-cache.ts';
import type { TieContext } from '../ties/tie-context.ts';
import { type Bridge, type BridgeReading, bridgeOf } from './bridge.ts';
import { DEFAULT_MTU } from './judge-card.ts';
import { appliedConfigs, type InterfaceEdit, parseEdits } from './network-changes.ts';
import { ALL_VLANS, NO_VLANS } from './vlan-set.ts';

/** Turns a node's response about one of its interfaces into the reading that a card is judged by. */
export type InterfaceView = (name: string, response: NodeResponse) => BridgeReading;

/** The interfaces as the API reports them, with the edits that nobody has applied. */
export const EDITED_VIEW: InterfaceView = (_, response) => bridgeOf(response);

/** What a card asks of a bridge. It decides whether the bridge's ports have to be read. */
interface BridgeDemand {
  readonly name: string;
  readonly mtu: number | undefined;
  readonly usesVlans: boolean;
}

/** Reads the nodes' lists of bridges and VNets, which also bring each node's unapplied changes. */
export function readInterfaceLists(nodes: readonly string[], { cached }: TieContext) {
  return cached.ofNodes(nodes, '/network', { type: 'any_bridge' });
}

const parsedEdits = new WeakMap<CachedResponse, readonly InterfaceEdit[]>();

function editsIn(list: CachedResponse): readonly InterfaceEdit[] {
  if (list.kind !== 'Data' || list.changes === undefined) return [];
  const { changes } = list;
  return getOrCreate(parsedEdits, list, () => parseEdits(changes));
}

/** The interfaces as they are in effect, and the nodes on which that may differ from what the API reports. */
interface AppliedNetworks {
  readonly view: InterfaceView;
  readonly editedNodes: ReadonlySet<string>;
}

/** Returns undefined if the API reports what is in effect on all nodes, or if the check is routine. */
export async function readAppliedNetworks(context: TieContext): Promise<AppliedNetworks | undefined> {
  const { guest, targets } = context;
  if (guest.isRoutine) return undefined;
  const lists = await readInterfaceLists([guest.node, ...targets], context);
  const doubtful = new Map(
    lists
      .filter((list) => list.kind === 'Failed' || editsIn(list).length > 0)
      .map((list) => [list.node, list]),
  );
  if (doubtful.size === 0) return undefined;
  const view: InterfaceView = (name, response) => {
    const list = doubtful.get(response.node);
    if (list === undefined || response.kind !== 'Data') return bridgeOf(response);
    if (list.kind === 'Failed') return 'Failed';
    const candidates = appliedConfigs(name, response.data, editsIn(list));
    return leastOf(candidates.map((data) => bridgeOf({ kind: 'Data', data }))) ?? bridgeOf(response);
  };
  return { view, editedNodes: new Set(doubtful.keys()) };
}

/** If several edits fit an interface, it counts as carrying only the VLANs that it had before each of them. */
function leastOf(readings: readonly BridgeReading[]): BridgeReading | undefined {
  const [first] = readings;
  if (typeof first !== 'object' || first.vlans === undefined) return first;
  const vlans = bridgesAmong(readings).reduce((set, each) => set & (each.vlans ?? ALL_VLANS), ALL_VLANS);
  return { ...first, vlans };
}

function bridgesAmong(readings: readonly BridgeReading[]): readonly Bridge[] {
  return readings.filter((reading) => typeof reading === 'object');
}

/**
 * Reads a bridge on the guest's node, and then on each target. Its ports are read too in two cases:
 *
 * - The card has jumbo frames although its present bridge has no MTU, which shows that these bridges take theirs
 *   from the ports.
 * - The card uses VLANs on an OVS bridge, whose ports decide which of them leave the node.
 */
export async function readBridges(
  { name, mtu = 0, usesVlans }: BridgeDemand,
  view: InterfaceView,
  { guest, targets, cached }: TieContext,
): Promise<readonly BridgeReading[]> {
  const nodes = [guest.node, ...targets];
  const bridges = (await cached.ofNodes(nodes, apiPath('network', name))).map((each) => view(name, each));
  const takesPortMtu = mtu > DEFAULT_MTU && typeof bridges[0] === 'object' && bridges[0].mtu === undefined;
  const takesPortVlans = usesVlans && !guest.isRoutine;
  if (!takesPortMtu && !takesPortVlans) return bridges;
  const portsToRead = ({ mtu: ownMtu, devices, ovsPorts }: Bridge) => [
    ...(takesPortMtu && ownMtu === undefined ? devices : []),
    ...(takesPortVlans ? ovsPorts : []),
  ];
  const nodesByPort = groupPairs(
    nodes.flatMap((node, at) => {
      const bridge = bridges[at];
      return typeof bridge === 'object' ? portsToRead(bridge).map((port) => [port, node] as const) : [];
    }),
  );
  const reads = [...nodesByPort].map(async ([port, users]) =>
    (await cached.ofNodes(users, apiPath('network', port))).map(
      (each) => [each.node, view(port, each)] as const,
    ),
  );
  const portsByNode = groupPairs((await Promise.all(reads)).flat());
  return bridges.map((bridge, at) => withPorts(bridge, portsByNode.get(nodes[at] ?? '')));
}

function withPorts(bridge: BridgeReading, ports: readonly BridgeReading[] | undefined): BridgeReading {
  if (typeof bridge !== 'object' || ports === undefined) return bridge;
  if (ports.includes('Failed')) return 'Failed';
  const known = bridgesAmong(ports);
  if (known.length < ports.length) return bridge;
  return bridge.ovsPorts.length > 0 ? withUplinkVlans(bridge, known) : withPortMtu(bridge, known);
}

/** Gives an OVS bridge the VLANs of its uplinks. An internal port leads only to the node itself. */
function withUplinkVlans(bridge: Bridge, ports: readonly Bridge[]): Bridge {
  const uplinks = ports.filter(({ isInternalPort }) => !isInternalPort);
  if (uplinks.length === 0) return bridge;
  return { ...bridge, vlans: uplinks.reduce((set, { vlans = ALL_VLANS }) => set | vlans, NO_VLANS) };
}

/** Gives a bridge the smallest MTU of its ports, if each of them has one. */
function withPortMtu(bridge: Bridge, ports: readonly Bridge[]): Bridge {
  const mtus = ports.flatMap(({ mtu }) => mtu ?? []);
  return mtus.length === ports.length ? { ...bridge, mtu: Math.min(...mtus) } : bridge;
}
