import type { NetworkSpecification } from '../../scenario/document.ts';
import { type Call, get, type Route } from '../common/route.ts';

export function zoneOf({ type, isolated, uplink }: NetworkSpecification): string {
  if (type !== 'vnet') return 'localnetwork';
  if (uplink) return `on${uplink.bridge}`;
  return isolated ? 'isolated' : 'simulated';
}

/**
 * Returns the status of each VNet on a node. A node applies all of SDN at once, so one pending VNet makes all of
 * them pending (docs/development/proxmox-api.md §4.14).
 */
function vnetStatuses({ cluster }: Call, node: string) {
  const vnets = cluster.networksOn(node).filter(({ type }) => type === 'vnet');
  const isPending = vnets.some(({ pending }) => pending);
  return vnets.map((vnet) => ({ vnet: vnet.name, zone: zoneOf(vnet), ...statusOf(vnet, isPending) }));
}

function statusOf({ failed }: NetworkSpecification, isPending: boolean) {
  if (isPending) return { status: 'pending', statusmsg: 'local sdn network configuration is too old' };
  return failed ? { status: 'error', statusmsg: 'vnet is not generated' } : { status: 'available' };
}

/** Returns the status of each zone on a node that the caller may audit, with the zone of the node's own bridges. */
export function zoneStatuses(call: Call, node: string) {
  const zones = [...Map.groupBy(vnetStatuses(call, node), ({ zone }) => zone)].map(([zone, vnets]) => ({
    zone,
    status: vnets.find(({ status }) => status !== 'available')?.status ?? 'available',
  }));
  return [{ zone: 'localnetwork', status: 'ok' }, ...zones].filter(({ zone }) =>
    call.hasPrivilege(`/sdn/zones/${zone}`, 'SDN.Audit'),
  );
}

/** GET /nodes/{node}/sdn/zones/{zone}/content: the status of each of the zone's VNets. */
function zoneContent(call: Call) {
  return vnetStatuses(call, call.node.name).flatMap(({ zone, ...vnet }) =>
    zone === call.parameters.text('zone') ? [vnet] : [],
  );
}

export const sdnStatusRoutes: readonly Route[] = [
  get('/nodes/{node}/sdn/zones', (call) => zoneStatuses(call, call.node.name)),
  get('/nodes/{node}/sdn/zones/{zone}/content', zoneContent, {
    permission: { path: '/sdn/zones/{zone}', anyOf: ['SDN.Audit'] },
  }),
];
