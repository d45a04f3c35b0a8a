import type { NetworkSpecification } from '../../scenario/document.ts';
import { asEdited, BRIDGE_PORT, networkChanges, portOptionsOf } from '../../world/network-changes.ts';
import { parameterError } from '../common/api-error.ts';
import { FLAG } from '../common/parameters.ts';
import { AUDIT_NODE, type Call, get, type Route } from '../common/route.ts';
import { sdnStatusRoutes, zoneOf } from './sdn-status.ts';

const TYPES = 'bridge,bond,eth,alias,vlan,OVSBridge,any_bridge,any_local_bridge,vnet'.split(',');

/**
 * GET /nodes/{node}/network: the bridges and VNets that the caller may use or audit
 * (docs/development/proxmox-api.md §4.14).
 */
function list(call: Call) {
  const type = call.parameters.text('type') ?? 'bridge';
  const wanted = call.cluster
    .networksOn(call.node.name)
    .filter(
      (network) =>
        isVisible(call, network) &&
        (type === 'any_bridge' || type === network.type || isLocal(type, network)),
    );
  const data = call.shuffle(
    wanted.map((network) => ({ iface: network.name, ...describe(call, asEdited(network)) })),
  );
  const changes = networkChanges(call.cluster.networksOn(call.node.name));
  return changes === undefined ? data : { data, changes };
}

function isLocal(type: string, network: NetworkSpecification): boolean {
  return type === 'any_local_bridge' && network.type !== 'vnet';
}

function isVisible(call: Call, network: NetworkSpecification): boolean {
  return call.hasPrivilege(`/sdn/zones/${zoneOf(network)}/${network.name}`, 'SDN.Audit', 'SDN.Use');
}

function allVnets({ cluster }: Call) {
  return cluster.scenario.networks.filter(({ type }) => type === 'vnet');
}

/** GET /cluster/sdn/vnets: the VNets that the caller may audit. */
function vnets(call: Call) {
  return allVnets(call)
    .map((each) => ({ vnet: each.name, type: 'vnet', zone: zoneOf(each), tag: each.uplink?.tag }))
    .filter(({ zone, vnet }) => call.hasPrivilege(`/sdn/zones/${zone}/${vnet}`, 'SDN.Audit', 'SDN.Allocate'));
}

/** GET /cluster/sdn/zones: the zones that the caller may audit. */
function zones(call: Call) {
  return [...new Map(allVnets(call).map((vnet) => [zoneOf(vnet), vnet]))]
    .filter(([zone]) => call.hasPrivilege(`/sdn/zones/${zone}`, 'SDN.Audit', 'SDN.Allocate'))
    .map(([zone, { uplink, isolated, mtu }]) =>
      uplink
        ? { zone, type: 'vlan', bridge: uplink.bridge, mtu }
        : { zone, type: isolated ? 'simple' : 'vxlan', mtu },
    );
}

/**
 * GET /nodes/{node}/network/{iface}: one local interface, never an SDN VNet. Requires Sys.Audit on the node.
 */
function readInterface(call: Call) {
  const name = call.parameters.text('iface');
  const networks = call.cluster.networksOn(call.node.name).map(asEdited);
  if (name === BRIDGE_PORT) {
    const mtu = networks.find(({ portMtu }) => portMtu !== undefined)?.portMtu?.toString();
    const ovs = networks.find(({ type, isolated }) => type === 'OVSBridge' && !isolated);
    const role = ovs
      ? { type: 'OVSPort', ovs_type: 'OVSPort', ovs_bridge: ovs.name, ovs_options: portOptionsOf(ovs) }
      : { type: 'eth' };
    return { ...role, active: 1, exists: 1, method: 'manual', mtu };
  }
  const network = networks.find((each) => each.name === name);
  if (network === undefined || network.type === 'vnet')
    throw parameterError({ iface: 'interface does not exist' });
  return describe(call, network);
}

function describe(call: Call, { type, isolated, cidr, vlans, mtu, pending }: NetworkSpecification) {
  if (type === 'vnet') return { type, active: '1', ipam: 0, vlanaware: vlans === undefined ? 0 : 1 };
  const linuxBridge = {
    bridge_fd: '0',
    bridge_ports: isolated ? '' : BRIDGE_PORT,
    bridge_stp: 'off',
    ...(vlans !== undefined && { bridge_vlan_aware: 1, bridge_vids: vlans }),
  };
  return {
    type,
    ...(!pending && { active: 1 }),
    autostart: 1,
    ...(type === 'bridge' ? linuxBridge : { ovs_type: type, ovs_ports: isolated ? undefined : BRIDGE_PORT }),
    cidr: cidr?.replace('{n}', String(call.node.number)),
    address: cidr?.replace('{n}', String(call.node.number)).split('/')[0],
    mtu: mtu?.toString(),
    families: ['inet'],
    method: cidr === undefined ? 'manual' : 'static',
    method6: 'manual',
    priority: 4,
  };
}

export const networkRoutes: readonly Route[] = [
  ...sdnStatusRoutes,
  get('/cluster/sdn/vnets', vnets, { parameters: { running: FLAG, pending: FLAG } }),
  get('/cluster/sdn/zones', zones, { parameters: { running: FLAG, pending: FLAG } }),
  // No scenario has subnets, controllers or fabrics.
  get('/cluster/sdn/vnets/{vnet}/subnets', () => [], { parameters: { running: FLAG, pending: FLAG } }),
  get('/cluster/sdn/controllers', () => [], { parameters: { running: FLAG, pending: FLAG } }),
  get('/cluster/sdn/fabrics/all', () => ({ fabrics: [], nodes: [] }), {
    parameters: { running: FLAG, pending: FLAG },
  }),
  get('/nodes/{node}/network', list, {
    parameters: { type: { type: 'string', values: TYPES, optional: true } },
  }),
  get('/nodes/{node}/network/{iface}', readInterface, { permission: AUDIT_NODE }),
];
