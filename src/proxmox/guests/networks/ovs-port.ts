import { ALL_VLANS, parseVlans, type VlanSet } from './vlan-set.ts';

/**
 * Returns the VLANs that a port of an OVS bridge carries.
 *
 * @param options The port's `ovs_options`, such as `vlan_mode=native-untagged trunks=10,20`.
 * @param ownTag The port's `ovs_tag`, which Proxmox takes out of those options.
 */
export function ovsPortVlans(options: string, ownTag: string | undefined): VlanSet {
  const values = new Map(options.split(/\s+/).map((option) => [option.split('=')[0], option.split('=')[1]]));
  const tag = ownTag ?? values.get('tag');
  // ovs-vsctl accepts an abbreviated column name.
  const trunks = values.get('trunks') ?? values.get('trunk') ?? '';
  const trunked = /\d/.test(trunks) ? parseVlans(trunks) : ALL_VLANS;
  const mode = values.get('vlan_mode') ?? (tag === undefined ? 'trunk' : 'access');
  if (mode === 'trunk') return trunked;
  return mode.startsWith('native-') ? trunked | parseVlans(tag) : parseVlans(tag);
}
