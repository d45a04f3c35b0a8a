import { compareNames } from '../../balancing/model/order.ts';
import { daemonsOn } from '../../balancing/outage/ceph-state.ts';
import { unique } from '../../lib/collections.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';
import { cardsOf } from '../guests/networks/network-card.ts';
import { type GuestOnNode, guestPath } from '../responses/guest-responses.ts';
import { isSet } from '../responses/lenient.ts';
import { apiPath, type BoundReader, unlessError } from '../responses/reader.ts';
import { ANYTHING, list, object, partial, text, textOrNull } from '../responses/schema.ts';
import { readCeph } from './ceph.ts';

/**
 * Reads what a node provides to guests and to Ceph, for a comparison before and after its reboot
 * (docs/development/proxmox-api.md §14.9).
 */

/** The bridge that the installer of Proxmox VE creates. */
const DEFAULT_BRIDGE = 'vmbr0';

/** GET /nodes/{node}/network, and /nodes/{node}/network/{iface}. */
const interfaceNames = list(object({ iface: text() }));
const interfaceConfig = partial({ active: ANYTHING });
/** GET /nodes/{node}/sdn/zones */
const zoneStates = list(object({ zone: text() }, { status: text() }));
/** GET /nodes/{node}/ceph/mgr */
const cephManagers = list(object({ name: text() }, { host: textOrNull(), state: text() }));

/** Reads one interface, which needs only Sys.Audit. Returns undefined if the node has none of that name. */
export async function readInterface(reader: BoundReader, node: string, name: string) {
  try {
    return (await reader.read(interfaceConfig, apiPath('nodes', node, 'network', name))).data;
  } catch (error) {
    // Proxmox rejects the parameter if the interface does not exist, or if no interface can have that name.
    if (error instanceof ProxmoxError && error.fields.iface !== undefined) return undefined;
    throw error;
  }
}

/**
 * Returns the names that a node's bridges may have. The node lists its bridges only to a user with SDN
 * privileges, so the networks of `guests` are added.
 */
export async function readBridgeNames(
  reader: BoundReader,
  node: string,
  guests: readonly GuestOnNode[],
): Promise<readonly string[]> {
  async function readNetworks(guest: GuestOnNode) {
    // A guest may have migrated, or its node may be off. Other guests usually have the same networks.
    const config = await ifNodeResponds(reader.get(guestPath(guest, 'config')));
    return cardsOf(guest.type, fieldsOf(config?.data), '').map(({ network }) => network);
  }
  const [listed, used] = await Promise.all([
    reader.read(interfaceNames, apiPath('nodes', node, 'network'), { type: 'any_local_bridge' }),
    Promise.all(guests.map(readNetworks)),
  ]);
  return unique([...used.flat(), DEFAULT_BRIDGE, ...listed.data.map(({ iface }) => iface)]);
}

/** Returns those of the named interfaces that exist on the node and are up. */
export async function readActiveBridges(
  reader: BoundReader,
  node: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const configs = await Promise.all(names.map((name) => readInterface(reader, node, name)));
  return names.filter((_, at) => isSet(configs[at]?.active));
}

/** The names of a node's services of one kind. */
export interface ServiceStates {
  readonly up: readonly string[];
  /** The services that are configured and do not work. A service that an admin has removed is in neither list. */
  readonly down: readonly string[];
}

/** Reads the node's SDN zones. The lists are empty without SDN, and for a user without SDN.Audit. */
export async function readZoneStates(reader: BoundReader, node: string): Promise<ServiceStates> {
  const reading = reader.read(zoneStates, apiPath('nodes', node, 'sdn', 'zones'));
  const zones = (await unlessError(reading, 'NotImplemented', 'Forbidden'))?.data ?? [];
  const namesOf = (isUp: boolean) =>
    zones.filter(({ status }) => (status === 'available') === isUp).map(({ zone }) => zone);
  return { up: namesOf(true), down: namesOf(false) };
}

/**
 * Reads the Ceph daemons through one node. `up` has the daemons that run on that node, without OSDs that are
 * out. `down` has the stopped daemons of every host, because Ceph may not know the host of a stopped daemon.
 * Returns undefined if the node has no Ceph.
 *
 * @param nodes The names of all nodes of the Proxmox cluster.
 */
export async function readCephDaemons(
  reader: BoundReader,
  node: string,
  nodes: readonly string[],
): Promise<ServiceStates | undefined> {
  const ceph = await readCeph(reader, node, nodes);
  if (!ceph) return undefined;
  const reading = reader.read(cephManagers, apiPath('nodes', node, 'ceph', 'mgr'));
  const managers = ((await unlessError(reading, 'NotImplemented'))?.data ?? []).map(
    ({ name, host, state }) => ({
      name: `mgr.${name}`,
      isOnNode: host?.split('.')[0]?.toLowerCase() === node.toLowerCase(),
      isUp: state === 'active' || state === 'standby',
    }),
  );
  const up = [
    ...daemonsOn({ ...ceph, osds: ceph.osds.filter(({ isIn }) => isIn) }, [node]),
    ...managers.filter(({ isOnNode, isUp }) => isOnNode && isUp).map(({ name }) => name),
  ];
  const down = [...ceph.monitors, ...ceph.osds, ...ceph.metadataServers, ...managers]
    .filter(({ isUp }) => !isUp)
    .map(({ name }) => name);
  return { up: up.toSorted(compareNames), down };
}
