import { parsePorts, subnetOf, tagOptions } from '../guests/networks/bridge.ts';
import { cardOptions } from '../guests/networks/network-card.ts';
import { keep, listOf, nameOf, record, type Scrubber, text } from './scrubber.ts';

/** Keeps numbers and lists of them, such as `9000` or `10 20-29`, and drops any other text. */
const numbers = text((value) => (/^[\d\s,;-]*$/.test(value) ? value : undefined));

/** Keeps the options that decide whether a card works on a node. Its addresses are dropped. */
export const networkCard = text((value, rename) => {
  const { bridge, model, ...options } = cardOptions(value);
  if (bridge === undefined) return '';
  const kept = Object.entries(options).filter(([, option]) => numbers(option, rename) !== undefined);
  return [
    ...(model === 'virtio' ? ['model=virtio'] : []),
    `bridge=${rename('net', bridge)}`,
    ...kept.map((option) => option.join('=')),
  ].join(',');
});

const ports = text((value, rename) =>
  parsePorts(value)
    .map(({ device, tag }) => rename('net', device) + (tag === undefined ? '' : `.${tag}`))
    .join(' '),
);

const bridge = record({
  ...keep('type', 'method'),
  active: numbers,
  mtu: numbers,
  bridge_vlan_aware: numbers,
  bridge_vids: numbers,
  bridge_ports: ports,
  ovs_ports: ports,
  options: (lines) => tagOptions([lines].flat().map(String)),
  cidr: text((cidr, rename) => rename('subnet', subnetOf(cidr))),
});

/** The scrubbers for the responses about bridges and VNets, by path. */
export const NETWORK_SCRUBBERS: readonly (readonly [RegExp, Scrubber])[] = [
  [/^\/cluster\/sdn\/vnets$/, listOf(record({ vnet: nameOf('net'), zone: nameOf('zone'), tag: numbers }))],
  [
    /^\/cluster\/sdn\/zones$/,
    listOf(
      record({ ...keep('type'), zone: nameOf('zone'), bridge: nameOf('net'), tag: numbers, mtu: numbers }),
    ),
  ],
  [/^\/nodes\/[^/]+\/network$/, listOf(record({ ...keep('type'), iface: nameOf('net') }))],
  [/^\/nodes\/[^/]+\/network\/[^/]+$/, bridge],
];
