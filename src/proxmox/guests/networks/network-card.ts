import type { GuestType } from '../../../balancing/model/cluster.ts';
import { compareNames } from '../../../balancing/model/order.ts';
import { indexBy } from '../../../lib/collections.ts';
import type { GuestConfig } from '../../responses/guest-responses.ts';
import { parseVlans, type VlanSet } from './vlan-set.ts';

/** A guest's network card, reduced to what decides whether it works on a node. */
export interface NetworkCard {
  /** The bridge or VNet. */
  readonly network: string;
  readonly tag: VlanSet;
  readonly trunks: VlanSet;
  /** Whether Proxmox adds the card to its bridge. It leaves out the unplugged cards of a container. */
  readonly isAttached: boolean;
  readonly isPluggedIn: boolean;
  /** The configured MTU, which Proxmox compares with the bridge's at every start. */
  readonly mtu: number | undefined;
  /** Whether a running VM has taken its MTU from its bridge, and keeps it in a migration. */
  readonly keepsBridgeMtu: boolean;
}

/**
 * The options of a card, of both VMs and containers. A test compares the names with Proxmox's schema. `inert`
 * options act inside the guest, or on devices that Proxmox creates on any node.
 */
export const CARD_OPTIONS = {
  deciding: ['bridge', 'link_down', 'model', 'mtu', 'tag', 'trunks'],
  inert: 'firewall gw gw6 host-managed host-tunnel hwaddr ip ip6 macaddr name queues rate type'.split(' '),
} as const;

export type CardOptions = Partial<Record<(typeof CARD_OPTIONS.deciding)[number], string>>;

/** Returns the deciding options of a value such as `virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=30`. */
export function cardOptions(value: string): CardOptions {
  const parts = new Map(value.split(',').map((part) => [part.split('=')[0], part.split('=')[1]]));
  // Proxmox writes a VM's model as the key of its MAC address.
  if (parts.has('virtio')) parts.set('model', 'virtio');
  return Object.fromEntries(
    CARD_OPTIONS.deciding.flatMap((name) => (parts.get(name) ? [[name, parts.get(name)]] : [])),
  );
}

/**
 * Returns a guest's distinct cards that have a bridge or VNet, sorted by that network.
 *
 * @param pveVersion The version on the guest's node, or '' if it is unknown.
 */
export function cardsOf(type: GuestType, config: GuestConfig, pveVersion: string): readonly NetworkCard[] {
  const cards = Object.entries(config)
    .filter(([key]) => /^net\d+$/.test(key))
    .map(([, value]) => cardOptions(String(value)));
  return [...indexBy(cards, (card) => JSON.stringify(card))]
    .sort(([left], [right]) => compareNames(left, right))
    .flatMap(([, { bridge, link_down, model, mtu, tag, trunks }]): readonly NetworkCard[] => {
      if (bridge === undefined) return [];
      const isPluggedIn = link_down !== '1';
      const isVirtio = type === 'qemu' && model === 'virtio';
      // `mtu=1` means the bridge's MTU, which is also the default since Proxmox VE 9.
      const inherits = mtu === undefined ? !(Number.parseInt(pveVersion, 10) < 9) : mtu === '1';
      return [
        {
          network: bridge,
          tag: parseVlans(tag),
          trunks: parseVlans(trunks),
          isAttached: isPluggedIn || type === 'qemu',
          isPluggedIn,
          mtu: (isVirtio || type === 'lxc') && Number(mtu) > 1 ? Number(mtu) : undefined,
          keepsBridgeMtu: isVirtio && inherits,
        },
      ];
    });
}
