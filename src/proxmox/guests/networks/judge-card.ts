import type { NetworkDefect, NetworkLack } from '../../../balancing/model/network-defect.ts';
import { minBy } from '../../../lib/collections.ts';
import { capitalize } from '../../../lib/text/sentence.ts';
import type { Finding } from '../ties/tie-context.ts';
import type { Bridge, BridgeReading } from './bridge.ts';
import type { NetworkCard } from './network-card.ts';
import { ALL_VLANS, formatVlans, hasSeveralVlans, NO_VLANS, parseVlans, type VlanSet } from './vlan-set.ts';
import type { VnetState } from './vnet-states.ts';

/** Whether a card works on a target. It does if no field is set. */
export interface CardVerdict {
  /** Rules the target out, whatever the policy says. */
  readonly lack?: NetworkLack;
  /** The target has all that the card asks for, but it may be another network there. */
  readonly tie?: Finding;
  /** Set if the card's network could not be read on the target, or is hidden from the user. */
  readonly isUnverified?: true;
}

/** A card's network as the guest's node and one target report it. */
export interface NetworkPair {
  readonly source: BridgeReading;
  readonly target: BridgeReading;
}

/** The SDN zone of a card's VNet. Its settings are the same on all nodes. */
export type Zone =
  /** The zone connects the nodes by itself, as VXLAN and EVPN do. */
  | { readonly kind: 'Other' }
  /** The user can see no such VNet, or not its zone. */
  | { readonly kind: 'Hidden' }
  | { readonly kind: 'Unread' }
  | { readonly kind: 'Simple' }
  /** A VLAN or QinQ zone, which sends the VNet's frames over a bridge with this outer tag. */
  | {
      readonly kind: 'OnBridge';
      readonly bridge: string;
      readonly tag: VlanSet;
      readonly mtu: number | undefined;
    };

/** Whether a node has a bridge or VNet of some name. It is `Hidden` if the user may not see the answer. */
export type Presence = 'Present' | 'Absent' | 'Hidden' | 'Unread';

/** What is known about a card's network on one target. */
export interface CardFacts extends NetworkPair {
  readonly presence: Presence;
  readonly zone: Zone;
  /** The bridge of an `OnBridge` zone. */
  readonly uplink: NetworkPair | undefined;
  /** Undefined unless the network is a VNet whose zone the user can see. */
  readonly vnet: { readonly source: VnetState; readonly target: VnetState } | undefined;
}

export const DEFAULT_MTU = 1500;
const UNTAGGED = parseVlans(1);

/**
 * Decides whether a guest's card works on a target (docs/development/proxmox-api.md §4.14). Proxmox checks none
 * of this before a migration.
 */
export function judgeCard(card: NetworkCard, facts: CardFacts): CardVerdict {
  if (facts.presence === 'Absent') return { lack: { network: card.network } };
  const verdict =
    facts.source === 'Missing'
      ? worseOf(judgeVnet(card, facts), judgeVnetState(card, facts))
      : judgeBridge(card, facts);
  if (facts.presence === 'Present') return verdict;
  const isUnread = facts.presence === 'Unread' && card.isPluggedIn;
  return worseOf(verdict, { ...(isUnread && { tie: unreadable(card.network) }), isUnverified: true });
}

/**
 * Combines the verdicts on the edited configuration and on the applied one. A card has to work with both,
 * because an edit takes effect whenever someone applies it or the node boots.
 */
export function stricterVerdict(
  edited: CardVerdict,
  applied: CardVerdict,
  isTargetEdited: boolean,
): CardVerdict {
  const { lack } = applied;
  if (lack?.defect === undefined || !isTargetEdited) return worseOf(edited, applied);
  return worseOf(edited, { ...applied, lack: { ...lack, defect: { ...lack.defect, isUnapplied: true } } });
}

/** The harms of ties, from the one that a drain accepts least. */
const HARMS: readonly Finding['harm'][] = ['Outage', 'Unread', 'Later', 'Possible'];

/** Returns the worse lack and the worse tie of two verdicts. Of two equal ones, it keeps the first. */
function worseOf(first: CardVerdict, second: CardVerdict): CardVerdict {
  const lacks = [first.lack ?? [], second.lack ?? []].flat();
  const lack = minBy(lacks, ({ defect }) => Number(defect?.effect === 'FailsLiveMigration'));
  const tie = minBy([first.tie ?? [], second.tie ?? []].flat(), ({ harm }) => HARMS.indexOf(harm));
  return { ...first, ...second, ...(lack && { lack }), ...(tie && { tie }) };
}

/** Judges whether the target has created a VNet. A state that the guest's own node shares proves less. */
function judgeVnetState({ network }: NetworkCard, { vnet }: CardFacts): CardVerdict {
  const lacking = (state: 'pending' | 'error'): CardVerdict => ({
    lack: { network, defect: { kind: 'Vnet', state, effect: 'FailsStart' } },
  });
  switch (vnet?.target) {
    case undefined:
    case 'Available':
      return {};
    case 'Unread':
      return { tie: unreadable(network) };
    case 'Absent':
      return lacking('error');
    case 'Pending': {
      if (vnet.source !== 'Pending') return lacking('pending');
      // All nodes are pending for some seconds while SDN is being applied.
      const detail = `the SDN configuration of its VNet ${network} is applied neither on its node nor on the target`;
      return { tie: { harm: 'Unread', detail } };
    }
    case 'Faulty':
      return vnet.source === 'Faulty'
        ? { tie: possibleLoss(`Proxmox reports an error for VNet ${network} on both nodes`) }
        : lacking('error');
    case 'Unreported':
      return vnet.source === 'Unreported'
        ? {}
        : { tie: possibleLoss(`the target reports no state of VNet ${network}`) };
  }
}

function judgeVnet(card: NetworkCard, { zone, uplink }: CardFacts): CardVerdict {
  if (zone.kind === 'Unread') return { tie: unreadable(card.network) };
  if (zone.kind === 'Hidden') return { tie: unseen(card.network), isUnverified: true };
  if (zone.kind === 'Simple') {
    return { tie: possibleLoss(`VNet ${card.network} is in a simple zone, which does not connect nodes`) };
  }
  if (zone.kind === 'Other' || uplink === undefined) return {};
  const { bridge: network, tag, mtu } = zone;
  if (uplink.target === 'Missing' && typeof uplink.source === 'object') {
    return { lack: { network, defect: { kind: 'Inactive', effect: 'CutsOff' } } };
  }
  // The VNet is itself a card on the zone's bridge. Proxmox starts a guest on it whatever that bridge lacks.
  const vnet = { ...card, network, tag, trunks: NO_VLANS, isAttached: false };
  const verdict = judgeBridge(mtu === undefined ? vnet : { ...vnet, mtu, keepsBridgeMtu: false }, uplink);
  const defect = verdict.lack?.defect;
  return defect?.effect === 'FailsStart'
    ? { lack: { network, defect: { ...defect, effect: 'CutsOff' } } }
    : verdict;
}

function judgeBridge(card: NetworkCard, pair: NetworkPair): CardVerdict {
  if (pair.target === 'Missing' && pair.source !== 'Failed') return {};
  const [source, target] = [pair.source, pair.target].map((each) =>
    typeof each === 'object' ? each : undefined,
  );
  const defect =
    target &&
    (startDefect(card, source, target) ??
      vlanDefect(card, source, target) ??
      liveDefect(card, source, target));
  const lack = defect && { lack: { network: card.network, defect } };
  // A guest that only cannot arrive live may still restart on the target, where its ties matter.
  if (!card.isPluggedIn || (defect && defect.effect !== 'FailsLiveMigration')) return { ...lack };
  const isUnread = pair.source === 'Failed' || pair.target === 'Failed';
  const tie = isUnread
    ? unreadable(card.network)
    : (portTie(card, source, target) ?? vlanTie(card, source, target));
  return { ...lack, ...(tie && { tie }) };
}

function startDefect(
  card: NetworkCard,
  source: Bridge | undefined,
  target: Bridge,
): NetworkDefect | undefined {
  const effect = 'FailsStart';
  // A missing `active` counts only if the source shows that the responses have this field.
  if (!target.isBridge || (!target.isActive && source?.isActive)) return { kind: 'Inactive', effect };
  const needsAwareness = card.trunks !== NO_VLANS || (card.tag !== NO_VLANS && target.hasNoPorts);
  if (card.isAttached && needsAwareness && !target.isVlanAware) return { kind: 'NotVlanAware', effect };
  const { mtu } = card;
  return mtu !== undefined && exceedsMtu(mtu, source, target) ? { kind: 'Mtu', mtu, effect } : undefined;
}

/** If no MTU is known for either bridge, both are taken to have the same one. */
function exceedsMtu(mtu: number, source: Bridge | undefined, target: Bridge): boolean {
  const areAlike = source !== undefined && source.mtu === undefined && target.mtu === undefined;
  return !areAlike && mtu > (target.mtu ?? DEFAULT_MTU);
}

/** Finds the card's VLANs that leave the source, but would not leave the target. */
function vlanDefect(
  card: NetworkCard,
  source: Bridge | undefined,
  target: Bridge,
): NetworkDefect | undefined {
  if (!card.isPluggedIn || source?.hasNoPorts || target.hasNoPorts || target.vlans === undefined)
    return undefined;
  const lost = (card.tag | card.trunks) & (source?.vlans ?? ALL_VLANS) & ~target.vlans;
  if (lost === NO_VLANS) return undefined;
  return { kind: 'Vlans', vlans: formatVlans(lost), isSeveral: hasSeveralVlans(lost), effect: 'CutsOff' };
}

function liveDefect(
  card: NetworkCard,
  source: Bridge | undefined,
  target: Bridge,
): NetworkDefect | undefined {
  if (!card.keepsBridgeMtu || source === undefined) return undefined;
  const mtu = source.mtu ?? DEFAULT_MTU;
  return exceedsMtu(mtu, source, target) ? { kind: 'Mtu', mtu, effect: 'FailsLiveMigration' } : undefined;
}

function portTie(
  { network }: NetworkCard,
  source: Bridge | undefined,
  target: Bridge | undefined,
): Finding | undefined {
  if (!source?.hasNoPorts && !target?.hasNoPorts) return undefined;
  return source && target && isCutOff(source, target)
    ? {
        harm: 'Outage',
        detail: `it would lose its network, because bridge ${network} has no ports on the target and is another network there`,
      }
    : possibleLoss(`bridge ${network} has no ports that connect the nodes`);
}

/**
 * Whether a migration would certainly cut the guest off from its uplink or gateway. False if both nodes have
 * a NAT bridge with the same subnet, because that setup may still work.
 */
function isCutOff(source: Bridge, target: Bridge): boolean {
  if (!target.hasNoPorts) return false;
  if (target.subnet === undefined) return !source.hasNoPorts;
  return source.subnet !== undefined && source.subnet !== target.subnet;
}

/** Finds differences whose effect depends on the switch or on other guests, which no API shows. */
function vlanTie(
  { network, tag, trunks }: NetworkCard,
  source: Bridge | undefined,
  target: Bridge | undefined,
): Finding | undefined {
  if (source === undefined || target === undefined) return undefined;
  if (target.vlans === undefined && source.vlans !== undefined && (tag | trunks) !== NO_VLANS) {
    return possibleLoss(`bridge ${network} does not list its VLANs on the target`);
  }
  if ([source, target].some(({ vlans = ALL_VLANS }) => (tag & ~vlans) !== NO_VLANS)) {
    return possibleLoss(`bridge ${network} does not carry VLAN ${formatVlans(tag)} between the nodes`);
  }
  const arePortsApart =
    source.portVlans !== NO_VLANS &&
    target.portVlans !== NO_VLANS &&
    (source.portVlans & target.portVlans) === NO_VLANS;
  // VLAN 1 leaves a VLAN-aware bridge without a tag, and any other bridge with one.
  const changesTag = tag === UNTAGGED && source.isVlanAware !== target.isVlanAware;
  return arePortsApart || changesTag || source.tagging !== target.tagging
    ? possibleLoss(`bridge ${network} tags its frames differently on the target`)
    : undefined;
}

function possibleLoss(why: string): Finding {
  return { harm: 'Possible', detail: `it may lose its network, because ${why}` };
}

/** Proxmox hides a VNet from a user without SDN.Audit, so only the name tells such a VNet from a missing bridge. */
function unseen(network: string): Finding {
  const repair = `create the bridge ${network}, or correct the guest's network card.`;
  const mayBeVnet = /^(?!vmbr\d+$)[a-z][a-z\d]{1,7}$/i.test(network);
  const detail = mayBeVnet
    ? `it is unknown whether its network ${network} works on another node, because it is missing, or a VNet that only SDN.Audit on /sdn/zones shows`
    : `its bridge ${network} is missing on its own node`;
  const remedy = mayBeVnet
    ? `Grant SDN.Audit on /sdn/zones to the token and its user if ${network} is a VNet. Otherwise, ${repair}`
    : capitalize(repair);
  return { harm: 'Possible', detail, isUnseen: true, remedy };
}

function unreadable(network: string): Finding {
  return { harm: 'Unread', detail: `the configuration of its network ${network} could not be read` };
}
