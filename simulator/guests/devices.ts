import type { MappingSpecification } from '../scenario/document.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';

/** The host devices that a VM's configuration uses (docs/development/proxmox-api.md §6.1). */
export interface LocalDevices {
  /** The configuration keys or names of devices that prevent a migration. */
  readonly blocking: readonly string[];
  /** The resource mappings in use, by configuration key. */
  readonly mapped: ReadonlyMap<string, MappingSpecification>;
}

const PASSED_THROUGH = /^(usb|hostpci|serial|parallel|virtiofs)\d+$/;

/**
 * Returns the host devices that a VM uses. If the VM is stopped, a device attached through a cluster-wide
 * resource mapping does not block migration.
 */
export function localDevices(cluster: Cluster, guest: Guest, running: boolean): LocalDevices {
  const blocking: string[] = [];
  const mapped = new Map<string, MappingSpecification>();
  for (const [key, value] of Object.entries(guest.config)) {
    const text = String(value);
    if (key === 'ivshmem' || (key === 'vga' && text.includes('clipboard=vnc'))) {
      blocking.push(key === 'vga' ? 'clipboard=vnc' : key);
    }
    if (key === 'amd-sev' || key === 'intel-tdx') blocking.push(key);
    if (!PASSED_THROUGH.test(key)) continue;
    const mapping = mappingOf(cluster, key, text);
    if (mapping) mapped.set(key, mapping);
    const isVirtual = (key.startsWith('usb') && /^(host=)?spice/i.test(text)) || text === 'socket';
    const isMigratable = mapping !== undefined && (!running || mapping.liveMigration);
    if (!isVirtual && !isMigratable) blocking.push(key);
  }
  return { blocking, mapped };
}

/** Returns the configuration keys of the mapped devices that the node lacks. */
export function missingDevices(devices: LocalDevices, node: string): string[] {
  return [...devices.mapped].filter(([, mapping]) => !mapping.nodes.includes(node)).map(([key]) => key);
}

function mappingOf(cluster: Cluster, key: string, text: string): MappingSpecification | undefined {
  const type = key.startsWith('hostpci') ? 'pci' : key.startsWith('usb') ? 'usb' : 'dir';
  const name = /(?:^|,)(?:mapping|dirid)=([^,]+)/.exec(text)?.[1];
  if (name === undefined) return undefined;
  const known = cluster.scenario.mappings.find((each) => each.type === type && each.name === name);
  return known ?? { name, type, nodes: [], liveMigration: false };
}
