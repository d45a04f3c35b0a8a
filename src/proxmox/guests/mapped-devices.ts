import type { ExaminedGuest } from '../../balancing/model/guest-examination.ts';
import { listOf } from '../../lib/fields.ts';
import type { GuestConfig, VmPrecondition } from '../responses/guest-responses.ts';

/** Finds the devices that a VM takes from resource mappings (docs/development/proxmox-api.md §6.1). */
export function mappedDevicesOf(
  node: string,
  config: GuestConfig,
  precondition: VmPrecondition,
): Pick<ExaminedGuest, 'mappedDevices'> {
  const {
    allowed_nodes: allowed,
    not_allowed_nodes: refused = {},
    'mapped-resource-info': info = {},
  } = precondition;
  const names = new Map(Object.entries(info).map(([key, { name = '' }]) => [key, name]));
  // On older releases, and for users without VM.Migrate, the mapping names are only in the configuration.
  for (const key of precondition.local_resources) {
    const pattern = /^virtiofs\d/.test(key) ? /(?:^|,)(?:dirid=)?([^,=]+)(?:,|$)/ : /(?:^|,)mapping=([^,]+)/;
    const name = pattern.exec(String(config[key]))?.[1];
    if (name !== undefined) names.set(key, name);
  }
  if (names.size === 0) return {};
  const nodesWithMappings = Object.keys(refused).filter(
    (name) => listOf(refused[name]?.['unavailable-resources']).length === 0,
  );
  return {
    mappedDevices: {
      devices: [...names].sort().map(([key, mapping]) => ({ key, mapping })),
      nodes: allowed && [...new Set([node, ...allowed, ...nodesWithMappings])].sort(),
    },
  };
}
