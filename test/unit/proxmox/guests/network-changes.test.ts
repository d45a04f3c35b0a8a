import { expect } from 'chai';
import { appliedConfigs, parseEdits } from '../../../../src/proxmox/guests/networks/network-changes.ts';
import { ovsPortVlans } from '../../../../src/proxmox/guests/networks/ovs-port.ts';
import { formatVlans } from '../../../../src/proxmox/guests/networks/vlan-set.ts';

const VMBR0 = { type: 'bridge', bridge_ports: 'eno1', bridge_vlan_aware: 1, bridge_vids: '10 20 30' };
const ADDED_VLAN = ['-\tbridge-vids 10 20', '+\tbridge-vids 10 20 30'];
const ABOVE_VLANS = [' \tbridge-stp off', ' \tbridge-fd 0', ' \tbridge-vlan-aware yes'];

function appliedVlans(lines: readonly string[], config: object = VMBR0) {
  const changes = [
    '--- /etc/network/interfaces',
    '+++ /etc/network/interfaces.new',
    '@@ -9,7 +9,7 @@',
    ...lines,
  ];
  return appliedConfigs('vmbr0', config, parseEdits(changes)).map(({ bridge_vids }) => bridge_vids);
}

describe("a node's unapplied network changes", () => {
  for (const [situation, lines] of Object.entries({
    'name the bridge': [' iface vmbr0 inet static', ...ADDED_VLAN],
    'name no interface, but fit the bridge': [...ABOVE_VLANS, ...ADDED_VLAN, ' ', ' iface vmbr1 inet manual'],
    'also respell the option': [...ABOVE_VLANS, '-\tbridge_vids 10 20', '+\tbridge-vids 10 20 30'],
    'move the stanza of the bridge': [
      ...['-iface vmbr0 inet manual', '-\tbridge-vids 10 20', '@@ -30,3 +28,5 @@'],
      ...['+iface vmbr0 inet manual', '+\tbridge-vids 10 20 30'],
    ],
  })) {
    it(`reveal the applied VLANs of a bridge if they ${situation}`, () => {
      expect(appliedVlans(lines)).to.deep.equal(['10 20']);
    });
  }

  for (const [situation, lines] of Object.entries({
    'name another bridge': [' iface vmbr1 inet static', ...ADDED_VLAN],
    'end with other VLANs than the bridge has': [...ABOVE_VLANS, '-\tbridge-vids 10', '+\tbridge-vids 10 40'],
    'show other ports': [' \tbridge-ports eno2', ...ADDED_VLAN],
    'lie above the stanza of the bridge': [...ABOVE_VLANS, ...ADDED_VLAN, ' ', ' iface vmbr0 inet manual'],
    'edit only a comment and an address': [' iface vmbr0 inet static', '+\taddress 10.0.0.2/24', '+#LAN'],
    'add another bridge below it': [
      ...[' iface vmbr0 inet static', ' \tbridge-ports eno1'],
      ...['+iface vmbr1 inet manual', '+\tbridge-ports eno2', '+\tbridge-vids 10 20 30'],
    ],
  })) {
    it(`do not concern a bridge if they ${situation}`, () => {
      expect(appliedVlans(lines)).to.deep.equal([]);
    });
  }

  it('do not concern a bridge if they give the same MTU to an unnamed bond', () => {
    const lines = [' \tbond-slaves eno1 eno2', ' \tbond-miimon 100', ' \tbond-mode 802.3ad', '+\tmtu 9000'];
    expect(appliedVlans(lines, { ...VMBR0, mtu: '9000' })).to.deep.equal([]);
  });

  it('reveal the applied untagged VLAN of a bridge, which the API leaves among its unparsed options', () => {
    const edits = parseEdits(['@@', ' iface vmbr0 inet manual', '-\tbridge-pvid 10', '+\tbridge-pvid 20']);
    const [applied] = appliedConfigs(
      'vmbr0',
      { ...VMBR0, options: ['post-up true', 'bridge-pvid 20'] },
      edits,
    );
    expect(applied?.options).to.deep.equal(['post-up true', 'bridge-pvid 10']);
  });
});

describe('a port of an OVS bridge', () => {
  for (const [options, tag, vlans] of [
    ['', undefined, '1-4094'],
    ['trunks=10,20', undefined, '10, 20'],
    ['trunk=10-12 lacp=active', undefined, '10-12'],
    ['trunks=[]', undefined, '1-4094'],
    ['', '5', '5'],
    ['vlan_mode=native-untagged', '5', '1-4094'],
    ['vlan_mode=native-untagged trunks=10', '5', '5, 10'],
    ['tag=5 vlan_mode=trunk trunks=10', undefined, '10'],
  ] as const) {
    it(`with the options '${options}' and ${tag ? `tag ${tag}` : 'no tag field'} carries VLANs ${vlans}`, () => {
      expect(formatVlans(ovsPortVlans(options, tag))).to.equal(vlans);
    });
  }
});
