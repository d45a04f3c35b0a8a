import type { NetworkSpecification } from '../../scenario/document.ts';
import { parameterError } from '../common/api-error.ts';
import { FLAG } from '../common/parameters.ts';
import { AUDIT_NODE, type Call, get, type Route } from '../common/route.ts';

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
        (type === 'any_bridge' ||
          type === (network.type === 'vnet' ? 'vnet' : 'bridge') ||
          isLocal(type, network)),
    );
  return call.shuffle(wanted.map((network) => ({ iface: network.name, ...describe(call, network) })));
}

function isLocal(type: string, network: NetworkSpecification): boolean {
  return type === 'any_local_bridge' && network.type === 'bridge';
}

function isVisible(call: Call, network: NetworkSpecification): boolean {
  return call.hasPrivilege(`/sdn/zones/${zoneOf(network)}/${network.name}`, 'SDN.Audit', 'SDN.Use');
}

function zoneOf({ type, isolated }: NetworkSpecification): string {
  if (type === 'bridge') return 'localnetwork';
  return isolated ? 'isolated' : 'simulated';
}

function allVnets({ cluster }: Call) {
  return cluster.scenario.networks
    .filter(({ type }) => type === 'vnet')
    .map((network) => ({ vnet: network.name, type: 'vnet', zone: zoneOf(network) }));
}

/** GET /cluster/sdn/vnets: the VNets that the caller may audit. */
function vnets(call: Call) {
  return allVnets(call).filter(({ zone, vnet }) =>
    call.hasPrivilege(`/sdn/zones/${zone}/${vnet}`, 'SDN.Audit', 'SDN.Allocate'),
  );
}

/** GET /cluster/sdn/zones: the zones that the caller may audit. */
function zones(call: Call) {
  return [...new Set(allVnets(call).map(({ zone }) => zone))]
    .filter((zone) => call.hasPrivilege(`/sdn/zones/${zone}`, 'SDN.Audit', 'SDN.Allocate'))
    .map((zone) => ({ zone, type: zone === 'isolated' ? 'simple' : 'vxlan' }));
}

/**
 * GET /nodes/{node}/network/{iface}: one local interface, never an SDN VNet. Requires Sys.Audit on the node.
 */
function readInterface(call: Call) {
  const name = call.parameters.text('iface');
  const network = call.cluster.networksOn(call.node.name).find((each) => each.name === name);
  if (network?.type !== 'bridge') throw parameterError({ iface: 'interface does not exist' });
  return describe(call, network);
}

function describe(call: Call, { type, isolated, cidr }: NetworkSpecification) {
  if (type === 'vnet') return { type, active: '1', ipam: 0, vlanaware: 0 };
  return {
    type,
    active: 1,
    autostart: 1,
    bridge_fd: '0',
    bridge_ports: isolated ? '' : 'eno1',
    cidr: cidr?.replace('{n}', String(call.node.number)),
    bridge_stp: 'off',
    families: ['inet'],
    method: cidr === undefined ? 'manual' : 'static',
    method6: 'manual',
    priority: 4,
  };
}

export const networkRoutes: readonly Route[] = [
  get('/cluster/sdn/vnets', vnets, { parameters: { running: FLAG } }),
  get('/cluster/sdn/zones', zones, { parameters: { running: FLAG } }),
  get('/nodes/{node}/network', list, {
    parameters: { type: { type: 'string', values: TYPES, optional: true } },
  }),
  get('/nodes/{node}/network/{iface}', readInterface, { permission: AUDIT_NODE }),
];
