import type { NodeTie, UnmetRequirement } from '../../../balancing/model/guest-examination.ts';
import { groupPairs } from '../../../balancing/model/order.ts';
import { unique } from '../../../lib/collections.ts';
import { apiPath } from '../../responses/reader.ts';
import { DECIMAL, list, object, text } from '../../responses/schema.ts';
import { type CachedReader, type CachedResponse, parsedOnce } from '../response-cache.ts';
import { type TieContext, tiesByTarget } from '../ties/tie-context.ts';
import { type Bridge, type BridgeReading, bridgeOf } from './bridge.ts';
import { type CardFacts, DEFAULT_MTU, judgeCard, type Presence, type Zone } from './judge-card.ts';
import type { NetworkCard } from './network-card.ts';
import { formatVlans, NO_VLANS, parseVlans } from './vlan-set.ts';

/** GET /nodes/{node}/network (docs/development/proxmox-api.md §4.14). */
const interfacesIn = parsedOnce(
  list(object({ iface: text() })),
  (interfaces) => new Set(interfaces.map(({ iface }) => iface)),
);
/** GET /cluster/sdn/vnets and /cluster/sdn/zones. Both list only what the user has SDN.Audit for. */
const vnetsIn = parsedOnce(
  list(object({ vnet: text() }, { zone: text(), tag: DECIMAL })),
  (vnets) => new Map(vnets.map(({ vnet, zone, tag }) => [vnet, { zone, tag }])),
);
const zonesIn = parsedOnce(
  list(object({ zone: text(), type: text() }, { bridge: text(), tag: DECIMAL, mtu: DECIMAL })),
  (zones) => zones,
);

export interface NetworkFindings {
  /** The networks that do not work on a target, the worst effect first. */
  readonly lacks: readonly Extract<UnmetRequirement, { kind: 'Network' }>[];
  readonly ties: readonly NodeTie[];
  readonly unverifiedNodes: readonly string[];
  readonly hiddenNetworks: readonly string[];
}

const EFFECTS = ['FailsStart', 'CutsOff', 'FailsLiveMigration'] as const;

/** Judges each of a guest's cards on each target. */
export async function checkNetworks(
  cards: readonly NetworkCard[],
  context: TieContext,
): Promise<NetworkFindings> {
  const { targets } = context;
  const results = await Promise.all(
    cards.map(async (card) => {
      const { facts, isHidden } = await readFacts(card, context);
      return {
        card,
        isHidden,
        privateNetwork: facts[0] && privateNetworkOf(card, facts[0]),
        verdicts: facts.map((each) => judgeCard(card, each)),
      };
    }),
  );
  const lacks = targets.flatMap((node, at) =>
    results.flatMap(({ verdicts }) => {
      const lack = verdicts[at]?.lack;
      return lack ? [{ node, kind: 'Network', ...lack } as const] : [];
    }),
  );
  return {
    lacks: EFFECTS.flatMap((effect) =>
      lacks.filter(({ defect }) => (defect?.effect ?? 'FailsStart') === effect),
    ),
    ties: results.flatMap(({ verdicts, privateNetwork }) =>
      tiesByTarget('LocalNetwork', targets, (_, at) => verdicts[at]?.tie).map((tie) => ({
        ...tie,
        ...(privateNetwork && { privateNetwork }),
      })),
    ),
    unverifiedNodes: targets.filter((_, at) =>
      results.some(({ isHidden, verdicts }) => isHidden || verdicts[at]?.isUnverified),
    ),
    hiddenNetworks: unique(results.filter(({ isHidden }) => isHidden).map(({ card }) => card.network)),
  };
}

/** Names the card's network if it reaches only the guests on the same node. */
function privateNetworkOf(
  { network, tag }: NetworkCard,
  { source, uplink, zone }: CardFacts,
): string | undefined {
  const bridge = uplink?.source ?? source;
  if (zone.kind === 'Simple') return network;
  if (typeof bridge !== 'object') return undefined;
  if (bridge.hasNoPorts) return network;
  const isUncarried = !uplink && bridge.vlans !== undefined && (tag & ~bridge.vlans) !== NO_VLANS;
  return isUncarried ? `${network}.${formatVlans(tag)}` : undefined;
}

/** Reads what `judgeCard` needs for each target, in the order of the targets. */
async function readFacts({ network, isPluggedIn, mtu }: NetworkCard, context: TieContext) {
  const [source = 'Failed', ...bridges] = await readBridges(network, mtu, context);
  const presences = await readPresences(network, source, bridges, context);
  const seenZone = source === 'Missing' && isPluggedIn ? await readZone(network, context.cached) : OTHER_ZONE;
  const zone = seenZone ?? OTHER_ZONE;
  const [sourceUplink, ...uplinks] =
    zone.kind === 'OnBridge' ? await readBridges(zone.bridge, zone.mtu ?? mtu, context) : [];
  const facts = bridges.map((target, at): CardFacts => {
    const uplink = sourceUplink && { source: sourceUplink, target: uplinks[at] ?? 'Failed' };
    const presence = presences[at] ?? 'Unread';
    const isUplinkUnread = presence === 'Present' && uplink?.target === 'Failed';
    return { source, target, presence: isUplinkUnread ? 'Unread' : presence, zone, uplink };
  });
  return { facts, isHidden: seenZone === undefined };
}

/**
 * Reads a bridge on the guest's node, and then on each target. The ports are read too if the card has jumbo
 * frames although its present bridge has no MTU, which shows that these bridges take theirs from the ports.
 */
async function readBridges(name: string, mtu: number | undefined, { guest, targets, cached }: TieContext) {
  const nodes = [guest.node, ...targets];
  const bridges = (await cached.ofNodes(nodes, apiPath('network', name))).map(bridgeOf);
  const [source] = bridges;
  if ((mtu ?? 0) <= DEFAULT_MTU || !hasNoMtu(source)) return bridges;
  const nodesByDevice = groupPairs(
    nodes.flatMap((node, at) => {
      const bridge = bridges[at];
      return hasNoMtu(bridge) ? bridge.devices.map((device) => [device, node] as const) : [];
    }),
  );
  const reads = [...nodesByDevice].map(([device, users]) =>
    cached.ofNodes(users, apiPath('network', device)),
  );
  const portsByNode = Map.groupBy((await Promise.all(reads)).flat(), ({ node }) => node);
  return bridges.map((bridge, at) => withPortMtu(bridge, portsByNode.get(nodes[at] ?? '')?.map(bridgeOf)));
}

function hasNoMtu(bridge: BridgeReading | undefined): bridge is Bridge & { readonly mtu: undefined } {
  return typeof bridge === 'object' && bridge.mtu === undefined;
}

/** Gives a bridge the smallest MTU of its ports, if they were read and each of them has one. */
function withPortMtu(bridge: BridgeReading, ports: readonly BridgeReading[] | undefined): BridgeReading {
  if (typeof bridge !== 'object' || ports === undefined) return bridge;
  if (ports.includes('Failed')) return 'Failed';
  const mtus = ports.flatMap((port) => (typeof port === 'object' ? (port.mtu ?? []) : []));
  return mtus.length === ports.length ? { ...bridge, mtu: Math.min(...mtus) } : bridge;
}

/**
 * Looks for a bridge or VNet on each target. A bridge can be requested by name, which needs Sys.Audit. A VNet
 * appears only in the node's interface list, and only if the user has SDN privileges.
 */
async function readPresences(
  network: string,
  source: BridgeReading,
  bridges: readonly BridgeReading[],
  { guest, targets, cached }: TieContext,
): Promise<readonly Presence[]> {
  async function readLists(nodes: readonly string[]) {
    const lists = await cached.ofNodes(nodes, '/network', { type: 'any_bridge' });
    return new Map(lists.map((each) => [each.node, presenceIn(each, network)]));
  }
  const listed = await readLists(targets.filter((_, at) => bridges[at] === 'Missing'));
  const onSource =
    source === 'Missing' && [...listed.values()].includes('Absent')
      ? (await readLists([guest.node])).get(guest.node)
      : undefined;
  return targets.map((node, at) => {
    const presence = bridges[at] === 'Failed' ? 'Unread' : (listed.get(node) ?? 'Present');
    // A network is absent only if the guest's own node shows it. Otherwise, it may be hidden from this user.
    if (presence !== 'Absent' || typeof source === 'object' || onSource === 'Present') return presence;
    return source === 'Failed' || onSource === 'Unread' ? 'Unread' : 'Hidden';
  });
}

function presenceIn(interfaceList: CachedResponse, network: string): Presence {
  if (interfaceList.kind === 'Unavailable') return 'Hidden';
  const names = interfacesIn(interfaceList);
  if (names === undefined) return 'Unread';
  return names.has(network) ? 'Present' : 'Absent';
}

const OTHER_ZONE: Zone = { kind: 'Other' };

/** Returns undefined if the user can see no such VNet, or not its zone. */
async function readZone(name: string, cached: CachedReader): Promise<Zone | undefined> {
  const [vnetList, zoneList] = await Promise.all([
    cached.ofCluster('/cluster/sdn/vnets', { running: 1 }),
    cached.ofCluster('/cluster/sdn/zones', { running: 1 }),
  ]);
  if (vnetList.kind === 'Unavailable' || zoneList.kind === 'Unavailable') return OTHER_ZONE;
  const [vnets, zones] = [vnetsIn(vnetList), zonesIn(zoneList)];
  if (vnets === undefined || zones === undefined) return { kind: 'Unread' };
  const vnet = vnets.get(name);
  const zone = zones.find((each) => each.zone === vnet?.zone);
  if (zone === undefined) return undefined;
  if (zone.type === 'simple') return { kind: 'Simple' };
  if (zone.bridge === undefined) return OTHER_ZONE;
  // A QinQ zone wraps the VNet's tag in its own.
  const tag = parseVlans(zone.type === 'qinq' ? zone.tag : vnet?.tag);
  return { kind: 'OnBridge', bridge: zone.bridge, tag, mtu: Number(zone.mtu) || undefined };
}
