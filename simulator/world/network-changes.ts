import type { NetworkSpecification } from '../scenario/document.ts';

/** The port of every bridge that has one. */
export const BRIDGE_PORT = 'eno1';
const CONTEXT_LINES = 3;

/** Returns a bridge with the values of /etc/network/interfaces.new, which the API reports and a boot activates. */
export function asEdited(network: NetworkSpecification): NetworkSpecification {
  const { vlans = network.vlans, mtu = network.mtu, isolated = network.isolated } = network.edited ?? {};
  return { ...network, vlans, mtu, isolated, edited: undefined };
}

/** Returns the `ovs_options` of an OVS bridge's port. */
export function portOptionsOf({ vlans }: NetworkSpecification): string | undefined {
  return vlans && `trunks=${vlans.replaceAll(' ', ',')}`;
}

/** Returns what `diff -u` prints for a node's applied and edited interfaces, or undefined if they are equal. */
export function networkChanges(networks: readonly NetworkSpecification[]): string | undefined {
  const lines = networks
    .filter(({ type }) => type !== 'vnet')
    .flatMap((bridge) => diffLines(stanzaOf(bridge), stanzaOf(asEdited(bridge))));
  const isShown = (at: number) =>
    lines
      .slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1)
      .some((line) => !line.startsWith(' '));
  const shown = lines.flatMap((line, at) => {
    if (!isShown(at)) return [];
    return at > 0 && isShown(at - 1) ? line : [`@@ -${at + 1} +${at + 1} @@`, line];
  });
  if (shown.length === 0) return undefined;
  return ['--- /etc/network/interfaces', '+++ /etc/network/interfaces.new', ...shown, ''].join('\n');
}

/** Compares two stanzas that have one slot for each option. */
function diffLines(applied: readonly (string | undefined)[], edited: readonly (string | undefined)[]) {
  const signed = (sign: string, line: string | undefined) => (line === undefined ? [] : [sign + line]);
  return edited.flatMap((line, slot) =>
    line === applied[slot] ? signed(' ', line) : [...signed('-', applied[slot]), ...signed('+', line)],
  );
}

function stanzaOf(bridge: NetworkSpecification): readonly (string | undefined)[] {
  const { name, type, isolated, vlans, mtu } = bridge;
  const option = (keyword: string, value: string | number | undefined) =>
    value === undefined ? undefined : `\t${keyword} ${value}`;
  const head = (iface: string) => [`auto ${iface}`, `iface ${iface} inet manual`];
  if (type === 'OVSBridge') {
    return [
      ...[...head(BRIDGE_PORT), option('ovs_type', 'OVSPort'), option('ovs_bridge', name)],
      ...[option('ovs_options', portOptionsOf(bridge)), ''],
      ...[...head(name), option('ovs_type', type), option('ovs_ports', isolated ? undefined : BRIDGE_PORT)],
      ...[option('ovs_mtu', mtu), ''],
    ];
  }
  return [
    ...[...head(name), option('bridge-ports', isolated ? 'none' : BRIDGE_PORT)],
    ...[option('bridge-stp', 'off'), option('bridge-fd', 0)],
    ...[option('bridge-vlan-aware', vlans && 'yes'), option('bridge-vids', vlans), option('mtu', mtu), ''],
  ];
}
