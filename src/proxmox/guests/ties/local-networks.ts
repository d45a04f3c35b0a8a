import { isIPv4 } from 'node:net';
import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { networksOf } from '../../responses/guest-responses.ts';
import { apiPath } from '../../responses/reader.ts';
import { type Infer, list, matches, object, partial, text } from '../../responses/schema.ts';
import { optionsOf } from './guest-options.ts';
import { type Finding, type TieContext, tiesByTarget } from './tie-context.ts';

/** GET /nodes/{node}/network/{iface}. */
const bridgeConfig = partial({ method: text(), bridge_ports: text(), ovs_ports: text(), cidr: text() });
/** GET /cluster/sdn/vnets and /cluster/sdn/zones. Both list only what the user has SDN.Audit for. */
const vnetList = list(object({ vnet: text() }, { zone: text() }));
const zoneList = list(object({ zone: text(), type: text() }, { bridge: text() }));

type Bridge = Infer<typeof bridgeConfig>;

/** Returns the targets on which a guest's bridge or VNet has the same name but is a different network. */
export async function networkTies(context: TieContext): Promise<readonly NodeTie[]> {
  const devices = optionsOf(context.guest.type, context.config, 'LocalNetwork');
  const networks = networksOf(Object.fromEntries(devices.map(({ key, value }) => [key, value])));
  const ties = networks.map(async (network) =>
    (await readBridge(context, context.guest.node, network)) === 'Missing'
      ? await vnetTies(context, network)
      : await bridgeTies(context, network),
  );
  return (await Promise.all(ties)).flat();
}

async function readBridge({ get }: TieContext, node: string, name: string) {
  const response = await get(apiPath('nodes', node, 'network', name));
  if (response.kind !== 'Data') return response.kind;
  return matches(bridgeConfig, response.data) ? response.data : 'Failed';
}

async function bridgeTies(context: TieContext, name: string): Promise<readonly NodeTie[]> {
  const source = await readBridge(context, context.guest.node, name);
  return await tiesByTarget('LocalNetwork', context.targets, async (node) => {
    const target = await readBridge(context, node, name);
    // A missing bridge is reported by another check.
    if (target === 'Missing') return undefined;
    if (source === 'Failed' || target === 'Failed') return unreadable(name);
    if (![source, target].some((bridge) => typeof bridge === 'object' && hasNoPorts(bridge)))
      return undefined;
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

function hasNoPorts({ method, bridge_ports, ovs_ports }: Bridge): boolean {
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
  if (!hasNoPorts(target)) return false;
  if (target.cidr === undefined) return !hasNoPorts(source);
  return source.cidr !== undefined && subnetOf(source.cidr) !== subnetOf(target.cidr);
}

/** Returns a key that is equal for addresses in the same IPv4 subnet. Other text is returned unchanged. */
export function subnetOf(cidr: string): string {
  const [address = '', prefix = '32'] = cidr.split('/');
  if (!isIPv4(address)) return cidr;
  const bits = address.split('.').map((octet) => Number(octet).toString(2).padStart(8, '0'));
  return bits.join('').slice(0, Number(prefix));
}

async function vnetTies(context: TieContext, name: string): Promise<readonly NodeTie[]> {
  const { get, targets } = context;
  const everywhere = (finding: Finding) => [{ kind: 'LocalNetwork', ...finding, nodes: targets } as const];
  const [vnets, zones] = await Promise.all([
    get('/cluster/sdn/vnets', { running: 1 }),
    get('/cluster/sdn/zones', { running: 1 }),
  ]);
  if (vnets.kind === 'Unavailable' || zones.kind === 'Unavailable') return [];
  if (vnets.kind !== 'Data' || !matches(vnetList, vnets.data)) return everywhere(unreadable(name));
  if (zones.kind !== 'Data' || !matches(zoneList, zones.data)) return everywhere(unreadable(name));
  const zoneName = vnets.data.find(({ vnet }) => vnet === name)?.zone;
  const zone = zones.data.find((each) => each.zone === zoneName);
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
