import { isVolumeUsed } from '../../balancing/constraints/volumes.ts';
import type { GuestVolume, StorageFault } from '../../balancing/model/guest-examination.ts';
import { compareNames } from '../../balancing/model/order.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { OperatorError } from '../../lib/errors.ts';
import { isSet } from '../responses/lenient.ts';
import { mayAuditStorage, storageConfigs, storagePermissions } from '../responses/storage-responses.ts';
import { parsedOnce } from './response-cache.ts';
import type { GuestToCheck, TieContext } from './ties/tie-context.ts';

/** Matches Proxmox's error for a volume whose storage is not in the cluster's configuration. */
export const DELETED_STORAGE = /storage '([\w.-]+)' does not exist/;

interface StorageContext extends Pick<TieContext, 'storages' | 'cached'> {
  readonly guest: GuestToCheck;
  /** The nodes to which Proxmox would migrate the guest. For a VM, each has the storages of all attached disks. */
  readonly allowedNodes: readonly string[] | undefined;
}

const configsIn = parsedOnce(storageConfigs, (configs) => indexBy(configs, ({ storage }) => storage));
export const mayAuditIn = parsedOnce(storagePermissions, mayAuditStorage);

/**
 * Finds the storages of a guest's volumes that its own node cannot use. Proxmox then migrates the guest to no node, even if
 * the volume is unused (docs/development/proxmox-api.md §6.6). A storage that the node reports as available costs no request.
 *
 * @param deleted The storage that Proxmox has called missing when it was asked for a VM's preconditions.
 * @throws OperatorError `ServerError` if a failed request leaves open whether the guest could start again.
 */
export async function findStorageFaults(
  volumes: readonly GuestVolume[],
  deleted: string | undefined,
  context: StorageContext,
): Promise<readonly StorageFault[]> {
  const names = unique([...volumes.map(({ storage }) => storage), deleted])
    .filter((name) => name !== undefined)
    .sort(compareNames);
  const isKnownToStart = context.guest.type === 'qemu' && Boolean(context.allowedNodes?.length);
  const faults = await Promise.all(
    names.map(async (storage) => {
      const state = storage === deleted ? 'Deleted' : await faultyStateOf(storage, context);
      if (state === undefined) return [];
      const stored = volumes.filter((each) => each.storage === storage);
      if (state === 'Unread') {
        if (isKnownToStart || !stored.some(isVolumeUsed)) return [];
        throw new OperatorError('ServerError', `The request for the state of storage ${storage} has failed.`);
      }
      const keys = stored.flatMap(({ key, volume }) => (key === volume ? [] : key));
      return [{ storage, state, keys }];
    }),
  );
  return faults.flat();
}

async function faultyStateOf(
  name: string,
  { guest, storages, cached }: StorageContext,
): Promise<StorageFault['state'] | 'Unread' | undefined> {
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
  const privileges = await cached.ofCluster('/access/permissions', { path: `/storage/${name}` });
  if (privileges.kind === 'Failed') return 'Unread';
  if (!mayAuditIn(privileges)) return undefined;
  return configs ? 'Deleted' : 'DisabledOrDeleted';
}
