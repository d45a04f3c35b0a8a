import { unique } from '../../lib/collections.ts';
import { type Fields, fieldsOf, listOf } from '../../lib/fields.ts';
import { apiPath, type BoundReader, ifReadable } from '../responses/reader.ts';

/** Each VNet takes a request for its subnets. */
const MAX_VNETS = 64;

/**
 * Returns the names of the SDN objects that have changes which nobody has applied. SDN is optional, and so is the
 * privilege to read it, so whatever cannot be read is left out (docs/development/proxmox-api.md §14.2).
 *
 * @param withDetails Whether to read subnets, controllers and fabrics, in addition to zones and VNets.
 */
export async function readPendingSdn(
  reader: BoundReader,
  { withDetails }: { readonly withDetails: boolean },
): Promise<readonly string[]> {
  async function read(...path: readonly string[]): Promise<unknown> {
    const response = await ifReadable(
      reader.get(apiPath('cluster', 'sdn', ...path), { pending: 1 }),
      reader.signal,
    );
    return response?.data;
  }
  const [zones, vnets] = await Promise.all([read('zones'), read('vnets')]);
  const names = [...changedIn(zones, 'zone'), ...changedIn(vnets, 'vnet')];
  if (!withDetails) return names;
  const unchanged = entriesOf(vnets)
    .flatMap(({ vnet, state }) => (state === undefined && typeof vnet === 'string' ? [vnet] : []))
    .slice(0, MAX_VNETS);
  const [controllers, fabrics, ...subnets] = await Promise.all([
    read('controllers'),
    read('fabrics', 'all'),
    ...unchanged.map((vnet) => read('vnets', vnet, 'subnets')),
  ]);
  return unique([
    ...names,
    ...subnets.flatMap((each) => changedIn(each, 'subnet')),
    ...changedIn(controllers, 'controller'),
    ...changedIn(fieldsOf(fabrics).fabrics, 'id'),
    ...changedIn(fieldsOf(fabrics).nodes, 'fabric_id'),
  ]);
}

function entriesOf(data: unknown): readonly Fields[] {
  return listOf(data).map(fieldsOf);
}

/** An entry has a `state` only if it has changed. A new entry may have its name only among its pending fields. */
function changedIn(data: unknown, nameField: string): readonly string[] {
  return entriesOf(data)
    .filter(({ state }) => state !== undefined)
    .map((entry) => String(entry[nameField] ?? fieldsOf(entry.pending)[nameField]));
}
