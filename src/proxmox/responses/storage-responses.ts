import { ANYTHING, type Infer, list, object, record, text } from './schema.ts';

/** GET /storage. It lists only the storages for which the user has Datastore.Audit or Datastore.AllocateSpace. */
export const storageConfigs = list(
  object(
    { storage: text() },
    {
      type: text(),
      content: text(),
      /** Where a storage of files is mounted. A ZFS pool has a `mountpoint` instead, by default its `pool`. */
      path: text(),
      mountpoint: text(),
      pool: text(),
      nodes: text(),
      server: text(),
      server2: text(),
      portal: text(),
      portals: text(),
      base: text(),
      disable: ANYTHING,
    },
  ),
);

/** GET /access/permissions?path=/storage/{storage}: the caller's privileges on that one ACL path. */
export const storagePermissions = record(record(ANYTHING));

/** Whether the caller has Datastore.Audit, with which it would see the storage if it existed. */
export function mayAuditStorage(held: Infer<typeof storagePermissions>): boolean {
  return Object.values(held).some((privileges) => Object.hasOwn(privileges, 'Datastore.Audit'));
}
