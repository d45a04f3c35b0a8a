import { isIP, isIPv6 } from 'node:net';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { compareNames } from '../../balancing/model/order.ts';
import type { ServedStorages } from '../../balancing/outage/assess-outage.ts';
import { isRecent } from '../../lib/clock.ts';
import { fieldsOf } from '../../lib/fields.ts';
import type { Inventory } from '../inventory/inventory.ts';
import { isSet } from '../responses/lenient.ts';
import { apiPath, type BoundReader, ifRecorded, toReading, unlessError } from '../responses/reader.ts';
import { ANYTHING, list, record } from '../responses/schema.ts';
import { storageConfigs } from '../responses/storage-responses.ts';
import { readInterface } from './node-services.ts';

/** Finds the storages whose server is a node of the cluster (docs/development/proxmox-api.md §14.8). */

/** GET /nodes/{node}/network and /cluster/config/nodes */
const entries = list(record(ANYTHING));

/** Matches the kinds of content that a guest may have open. From 9.3, a storage may allow only some kinds of volume. */
const GUEST_CONTENT = /\b(?:images|rootdir|vm-vol|vm-state|ct-vol|iso)\b/;

/** A node hides its bridges from a user without SDN privileges, but answers for a bridge by name. */
export const USUAL_BRIDGES = ['vmbr0', 'vmbr1', 'vmbr2', 'vmbr3', 'vmbr4'];

/** Returns the addresses of a node's interfaces, in the form of `hostKey`. */
export type AddressLookup = (reader: BoundReader, node: string) => Promise<readonly string[]>;

/**
 * Reads which storages each of `nodes` serves. A node that serves none is left out.
 *
 * @param addressesOf Is called only if a server is neither the name nor the main address of a node.
 */
export async function readServedStorages(
  reader: BoundReader,
  { cluster, corosync }: Inventory,
  nodes: readonly string[],
  addressesOf: AddressLookup = readAddresses,
): Promise<readonly ServedStorages[]> {
  const servers = await toReading(readServers(reader, cluster));
  if (servers.kind === 'Unreadable') return nodes.map((node) => ({ node, storages: servers }));
  const mainKeys = new Map(corosync.nodes.map(({ name, ip }) => [name, [name, ip ?? name].map(hostKey)]));
  const known = [...mainKeys.values()].flat();
  const hasOtherServers = servers.value.some(({ hosts }) => hosts.some((host) => !known.includes(host)));
  const offline = cluster.nodes
    .filter(({ availability }) => availability === 'Offline')
    .map(({ name }) => name);
  const storagesOf = async (node: string) => {
    const others = hasOtherServers && !offline.includes(node) ? await addressesOf(reader, node) : [];
    const keys = [...(mainKeys.get(node) ?? []), ...others];
    // A storage survives the loss of the node if one of its addresses belongs to another host.
    const served = servers.value.filter(({ hosts }) => hosts.every((host) => keys.includes(host)));
    return served.map(({ storage }) => storage);
  };
  const found = await Promise.all(
    nodes.map(async (node) => ({ node, storages: await toReading(storagesOf(node)) })),
  );
  return found.filter(({ storages }) => storages.kind === 'Unreadable' || storages.value.length > 0);
}

/** Returns the server addresses of each storage that can hold a guest's volumes, sorted by storage. */
async function readServers(reader: BoundReader, { storages }: Cluster) {
  if (storages.every(({ shared, isCeph }) => !shared || isCeph)) return [];
  const configs = (await unlessError(reader.read(storageConfigs, '/storage'), 'Forbidden'))?.data ?? [];
  return configs
    .filter(({ disable, content = 'images' }) => !isSet(disable) && GUEST_CONTENT.test(content))
    .flatMap((config) => {
      // LVM on iSCSI or NVMe names that storage in `base`, as in `san:0.0.0.scsi-1`.
      const base = configs.find(({ storage }) => storage === config.base?.split(':')[0]);
      const { server, server2, portal, portals } = base ?? config;
      const hosts = [server, server2, portal, portals].flatMap((addresses = '') => hostKeys(addresses));
      return hosts.length > 0 ? [{ storage: config.storage, hosts }] : [];
    })
    .sort((one, other) => compareNames(one.storage, other.storage));
}

/** Returns the `hostKey` of each entry in a list such as `192.0.2.1:4420,[fd00::1]`. */
export function hostKeys(addresses: string): readonly string[] {
  return (addresses.match(/[^,;\s]+/g) ?? []).map(hostKey);
}

/**
 * Returns a key that is equal for all spellings of a host: an address without port or prefix length, or the
 * first label of a name.
 */
export function hostKey(value: string): string {
  const [withPort = ''] = value.trim().toLowerCase().split('/');
  const host = isIPv6(withPort) ? withPort : withPort.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  if (isIPv6(host)) return URL.parse(`http://[${host}]`)?.hostname.slice(1, -1) ?? host;
  return isIP(host) ? host : (host.split('.')[0] ?? '');
}

/** The fields of an interface, and of a node in corosync.conf, that hold an address of the node. */
const ADDRESS_FIELD = /^(?:address6?|cidr6?|ring\d_addr)$/;

async function readAddresses(reader: BoundReader, node: string): Promise<readonly string[]> {
  const ifAvailable = <T>(read: Promise<T>) => unlessError(ifRecorded(read), 'NotImplemented');
  const [listed, members] = await Promise.all([
    ifAvailable(reader.read(entries, apiPath('nodes', node, 'network'))),
    ifAvailable(reader.read(entries, '/cluster/config/nodes')),
  ]);
  const interfaces = listed?.data ?? [];
  const seesBridges = interfaces.some(({ type }) => type === 'bridge' || type === 'OVSBridge');
  const hidden = await Promise.all(
    (seesBridges ? [] : USUAL_BRIDGES).map((name) => ifAvailable(readInterface(reader, node, name))),
  );
  const member = members?.data.find((each) => each.node === node);
  return [...interfaces, ...hidden, member]
    .flatMap((each) => Object.entries(fieldsOf(each)))
    .flatMap(([field, value]) =>
      ADDRESS_FIELD.test(field) && typeof value === 'string' ? hostKey(value) : [],
    );
}

const MAX_ADDRESS_AGE_MS = 6 * 3_600_000;

/** Caches the nodes' addresses, which rarely change and cost several requests per node. */
export function cacheAddresses() {
  const known = new Map<string, { readonly addresses: readonly string[]; readonly time: number }>();
  return (proxmoxTime: number, isFresh: boolean): AddressLookup =>
    async (reader, node) => {
      const last = known.get(node);
      if (!isFresh && last && isRecent(last.time, proxmoxTime, MAX_ADDRESS_AGE_MS)) return last.addresses;
      const addresses = await readAddresses(reader, node);
      known.set(node, { addresses, time: proxmoxTime });
      return addresses;
    };
}
