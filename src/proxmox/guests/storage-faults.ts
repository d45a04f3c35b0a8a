import type { GuestVolume, StorageFault } from '../../balancing/model/guest-examination.ts';
import { compareNames } from '../../balancing/model/order.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { isSet } from '../responses/lenient.ts';
import { mayAuditStorage, storageConfigs, storagePermissions } from '../responses/storage-responses.ts';
import { parsedOnce } from './response-cache.ts';
import type { GuestToCheck, TieContext } from './ties/tie-context.ts';

/** Matches Proxmox's error for a volume whose storage is not in the cluster's configuration. */
export const DELETED_STORAGE = /storage '([\w.-]+)' does not exist/;

type StorageContext = Pick<TieContext, 'storages' | 'cached'> & { readonly guest: GuestToCheck };

const configsIn = parsedOnce(storageConfigs, (configs) => indexBy(configs, ({ storage }) => storage));
const mayAuditIn = parsedOnce(storagePermissions, mayAuditStorage);

/**
 * Finds the storages of a guest's volumes that its own node cannot use. Proxmox then migrates the guest to no node, even if
 * the volume is unused (docs/development/proxmox-api.md §6.6). A storage that the node reports as available costs no request.
 *
 * @param deleted The storage that Proxmox has called missing when it was asked for a VM's preconditions.
 */
export async function findStorageFaults(
  volumes: readonly GuestVolume[],
  deleted: string | undefined,
  context: StorageContext,
): Promise<readonly StorageFault[]> {
  const names = unique([...volumes.map(({ storage }) => storage), deleted])
    .filter((name) => name !== undefined)
    .sort(compareNames);
  const faults = await Promise.all(
    names.map(async (storage) => {
      const state = storage === deleted ? 'Deleted' : await faultyStateOf(storage, context);
      if (state === undefined) return [];
      const keys = volumes.flatMap((each) =>
        each.storage === storage && each.key !== each.volume ? each.key : [],
      );
      return [{ storage, state, keys }];
    }),
  );
  return faults.flat();
}

async function faultyStateOf(
  name: string,
  { guest, storages, cached }: StorageContext,
): Promise<StorageFault['state'] | undefined> {
  const enabled = storages.get(name);
  if (enabled?.nodes.has(guest.node)) return undefined;
  const configs = configsIn(await cached.ofCluster('/storage'));
  const config = configs?.get(name);
  if (config) {
    if (isSet(config.disable)) return 'Disabled';
    return config.nodes?.split(',').includes(guest.node) === false ? 'NotOnNode' : undefined;
  }
  if (enabled) return undefined;
  // Both lists leave out what the user may not see. Only a request for one path also reveals the role NoAccess.
  if (!mayAuditIn(await cached.ofCluster('/access/permissions', { path: `/storage/${name}` })))
    return undefined;
  return configs ? 'Deleted' : 'DisabledOrDeleted';
}
