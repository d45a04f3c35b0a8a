import { isIPv4 } from 'node:net';
import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { networksOf } from '../../responses/guest-responses.ts';
import { apiPath } from '../../responses/reader.ts';
import { type Infer, list, object, partial, text } from '../../responses/schema.ts';
import { type CachedResponse, parsedOnce } from '../response-cache.ts';
import { optionsOf } from './guest-options.ts';
import { type Finding, type TieContext, tiesByTarget } from './tie-context.ts';

/** GET /nodes/{node}/network/{iface}. */
const bridgeConfig = partial({ method: text(), bridge_ports: text(), ovs_ports: text(), cidr: text() });
/** GET /cluster/sdn/vnets and /cluster/sdn/zones. Both list only what the user has SDN.Audit for. */
const zonesByVnetIn = parsedOnce(
  list(object({ vnet: text() }, { zone: text() })),
  (vnets) => new Map(vnets.map(({ vnet, zone }) => [vnet, zone])),
);
const zonesIn = parsedOnce(
  list(object({ zone: text(), type: text() }, { bridge: text() })),
  (zones) => zones,
);

interface Bridge {
  readonly hasNoPorts: boolean;
  /** The result of `subnetOf`. Undefined if the bridge has no address. */
  readonly subnet: string | undefined;
}

const bridgeIn = parsedOnce(
  bridgeConfig,
  (config): Bridge => ({
    hasNoPorts: hasNoPorts(config),
    subnet: config.cidr === undefined ? undefined : subnetOf(config.cidr),
  }),
);

/** Returns the targets on which a guest's bridge or VNet has the same name but is a different network. */
export async function networkTies(context: TieContext): Promise<readonly NodeTie[]> {
  const devices = optionsOf(context.guest.type, context.config, 'LocalNetwork');
  const networks = networksOf(Object.fromEntries(devices.map(({ key, value }) => [key, value])));
  const ties = networks.map(async (network) =>
    (await readSourceBridge(context, network)) === 'Missing'
      ? await vnetTies(context, network)
      : await bridgeTies(context, network),
  );
  return (await Promise.all(ties)).flat();
}

function bridgeOf(response: CachedResponse) {
  return response.kind === 'Data' ? (bridgeIn(response) ?? 'Failed') : response.kind;
}

async function readSourceBridge({ cached, guest }: TieContext, name: string) {
  return bridgeOf(await cached.ofNode(guest.node, apiPath('network', name)));
}

async function bridgeTies(context: TieContext, name: string): Promise<readonly NodeTie[]> {
  const source = await readSourceBridge(context, name);
  const bridges = (await context.cached.ofNodes(context.targets, apiPath('network', name))).map(bridgeOf);
  return tiesByTarget('LocalNetwork', context.targets, (_, position) => {
    const target = bridges[position];
    // A missing bridge is reported by another check.
    if (target === 'Missing') return undefined;
    if (source === 'Failed' || target === 'Failed') return unreadable(name);
    if (![source, target].some((bridge) => typeof bridge === 'object' && bridge.hasNoPorts)) return undefined;
    return typeof source === 'object' && typeof target === 'object' && isCutOff(source, target)
      ? {
          harm: 'Outage',
          detail: `it would lose its network, because bridge ${name} has no ports on the target and is another network there`,
        }
      : {
          harm: 'Possible',
          detail: `it may lose its network, because bridge ${name} has no ports that connect the nodes`,
        };
  });
}

function hasNoPorts({ method, bridge_ports, ovs_ports }: Infer<typeof bridgeConfig>): boolean {
  const ports = bridge_ports ?? ovs_ports;
  // Proxmox always sends `method`. A bridge without it comes from an older anonymised cluster snapshot, which
  // did not record ports. Do not treat that bridge as having no ports.
  return ports === undefined ? method !== undefined : ['', 'none'].includes(ports.trim());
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

/** Returns a key that is equal for addresses in the same IPv4 subnet. Other text is returned unchanged. */
export function subnetOf(cidr: string): string {
  const [address = '', prefix = '32'] = cidr.split('/');
  if (!isIPv4(address)) return cidr;
  const bits = address.split('.').map((octet) => Number(octet).toString(2).padStart(8, '0'));
  return bits.join('').slice(0, Number(prefix));
}

async function vnetTies(context: TieContext, name: string): Promise<readonly NodeTie[]> {
  const { cached, targets } = context;
  const everywhere = (finding: Finding) => [{ kind: 'LocalNetwork', ...finding, nodes: targets } as const];
  const [vnets, zones] = await Promise.all([
    cached.ofCluster('/cluster/sdn/vnets', { running: 1 }),
    cached.ofCluster('/cluster/sdn/zones', { running: 1 }),
  ]);
  if (vnets.kind === 'Unavailable' || zones.kind === 'Unavailable') return [];
  const [zonesByVnet, allZones] = [zonesByVnetIn(vnets), zonesIn(zones)];
  if (zonesByVnet === undefined || allZones === undefined) return everywhere(unreadable(name));
  const zone = allZones.find((each) => each.zone === zonesByVnet.get(name));
  if (zone?.type === 'simple') {
    const detail = `it may lose its network, because VNet ${name} is in a simple zone, which does not connect nodes`;
    return everywhere({ harm: 'Possible', detail });
  }
  // VLAN and QinQ zones have the connectivity of their underlying bridge.
  return zone?.bridge === undefined ? [] : await bridgeTies(context, zone.bridge);
}

function unreadable(network: string): Finding {
  return { harm: 'Unread', detail: `the configuration of its network ${network} could not be read` };
}
