import type { NetworkSpecification } from '../scenario/document.ts';
import type { Cluster } from './cluster.ts';
import type { Guest } from './guest.ts';

type Card = Readonly<Record<string, string | undefined>>;

const DEFAULT_MTU = 1500;

/** Returns the options of each card that is attached to a network, by the card's key. */
function cardsOf({ config, type }: Guest): readonly (readonly [key: string, card: Card])[] {
  return Object.entries({ net0: type === 'qemu' ? 'virtio,bridge=vmbr0' : 'bridge=vmbr0', ...config })
    .filter(([key, value]) => /^net\d+$/.test(key) && String(value).includes('bridge='))
    .map(([key, value]) => [
      key,
      Object.fromEntries(
        String(value)
          .split(',')
          .map((part) => part.split('=')),
      ),
    ]);
}

function isVirtio(card: Card): boolean {
  return 'virtio' in card || card.model === 'virtio';
}

function networkOf(cluster: Cluster, card: Card, node: string): NetworkSpecification | undefined {
  return cluster
    .networksOn(node)
    .find(({ name, pending, failed }) => name === card.bridge && !pending && !failed);
}

function mtuOf(network: NetworkSpecification | undefined): number {
  return network?.mtu ?? network?.portMtu ?? DEFAULT_MTU;
}

/**
 * Returns the MTU that each VirtIO card takes from its bridge when the VM starts on its node. Proxmox VE 8 does
 * so only for `mtu=1`.
 */
export function inheritedMtus(cluster: Cluster, guest: Guest): ReadonlyMap<string, number> {
  const isDefault = cluster.node(guest.node).profile.features.has('inheritedMtu');
  return new Map(
    cardsOf(guest)
      .filter(([, card]) => isVirtio(card) && (card.mtu === undefined ? isDefault : card.mtu === '1'))
      .map(([key, card]) => [key, mtuOf(networkOf(cluster, card, guest.node))]),
  );
}

/**
 * Returns why the node cannot attach the guest's cards, or else undefined. As in Proxmox, nothing checks whether
 * the bridge's ports carry a card's VLANs.
 */
export function networkError(cluster: Cluster, guest: Guest, node: string): string | undefined {
  // A VM that is already running arrives by live migration, and brings its MTUs along.
  const mtus = guest.status === 'stopped' ? undefined : (guest.migratedMtus ?? inheritedMtus(cluster, guest));
  return cardsOf(guest)
    .map(([key, card]) => {
      const network = networkOf(cluster, card, node);
      if (network === undefined) return missingNetworkError(cluster, card);
      const [mtu, limit] = [mtus?.get(key) ?? Number(card.mtu ?? 0), mtuOf(network)];
      if (guest.type === 'qemu') {
        return isVirtio(card) && mtu > limit
          ? `netdev ${key}: MTU '${mtu}' is bigger than the bridge MTU '${limit}'`
          : vlanError(card, network);
      }
      if (mtu > limit) return `${key}: MTU size '${mtu}' is bigger than bridge MTU '${limit}'`;
      return card.link_down === '1' ? undefined : vlanError(card, network);
    })
    .find((error) => error !== undefined);
}

function missingNetworkError(cluster: Cluster, { bridge }: Card): string {
  const isVnet = cluster.scenario.networks.some(({ name, type }) => name === bridge && type === 'vnet');
  return isVnet ? `vnet ${bridge} is not allowed on this node` : `bridge '${bridge}' does not exist`;
}

function vlanError({ tag, trunks }: Card, { name, type, vlans, isolated }: NetworkSpecification) {
  if (type === 'OVSBridge' || vlans !== undefined || (tag ?? trunks) === undefined) return undefined;
  if (type === 'vnet') return `vm vlans are not allowed on vnet ${name}`;
  if (trunks !== undefined) return 'vlan aware feature need to be enabled to use trunks';
  return isolated ? `no physical interface on bridge '${name}'` : undefined;
}
