import { type ErrorCode, isOperatorError, messageOf } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { LOCK_PRIVILEGES, type Permissions, readPermissions } from '../access/missing-privileges.ts';
import type { ProxmoxClient, WriteOutcome } from '../client/client.ts';
import { bind, type ProxmoxReader, type Query } from '../responses/reader.ts';
import { unexpectedResponse } from '../responses/schema.ts';

/**
 * The pool that serves as the cluster-wide reboot lock, shared by all operators. Creating a pool is the only
 * atomic create-if-absent operation available to an API token (docs/development/proxmox-api.md §14.7).
 */
export const REBOOT_POOL = 'pve-cslb-reboot';

/** Replaces the PveCluster's UID in the lock, if the operator that took the lock cannot finish the reboot. */
export const NO_CLUSTER = 'ownerless';

/**
 * The data stored in the reboot lock. It shows users who holds the lock. After an operator restart, it also
 * lets the operator finish a node reboot whose NodeMaintenance has been deleted.
 */
export interface RebootHolder {
  /** The UID of the NodeMaintenance. */
  readonly id: string;
  /** `namespace/name` of the NodeMaintenance. */
  readonly name: string;
  /** The UID of the PveCluster. */
  readonly cluster: string;
  readonly node: string;
  /**
   * Set while the node is being drained and no reboot has been requested. In this phase, the lock acts as a
   * lease that the holder must renew.
   */
  readonly isLease?: true;
  /** When the reboot was requested or the lease was renewed. An RFC 3339 timestamp on Proxmox's clock. */
  readonly time: string;
  /** The VMIDs of the guests that the reboot shuts down. */
  readonly guests: readonly number[];
}

export type LockResponse =
  | { readonly kind: 'Taken' }
  | { readonly kind: 'Held'; readonly by: string }
  /** The credentials may not create pools, so there is no lock. */
  | { readonly kind: 'Forbidden' }
  | { readonly kind: 'Failed'; readonly message: string };

/**
 * Whether the permissions allow creating the lock and reading its holder. Proxmox may still reject the
 * request.
 */
export function mayLockReboots(permissions: Permissions): boolean {
  const poolPrivileges = permissions[`/pool/${REBOOT_POOL}`];
  return LOCK_PRIVILEGES.every(({ privilege }) =>
    poolPrivileges ? Object.hasOwn(poolPrivileges, privilege) : permissions['/pool']?.[privilege] === 1,
  );
}

/**
 * Creates the lock pool. If `holder` already owns the lock, updates the pool's `comment` field, which
 * describes the holder.
 */
export async function takeRebootLock(
  client: ProxmoxClient,
  holder: RebootHolder,
  signal: AbortSignal,
  maySend: () => boolean,
): Promise<LockResponse> {
  if (!mayLockReboots(await readPermissions(bind(client, signal)))) return { kind: 'Forbidden' };
  const comment = describeLock(holder);
  const before = await readRebootLock(client, signal);
  if (before !== undefined) {
    if (!isLockOf(holder.id, before)) return { kind: 'Held', by: before };
    const updated = await changePool(REBOOT_POOL, (path, pool) =>
      client.put(path, { ...pool, comment }, signal, maySend),
    );
    return updated.kind === 'Done'
      ? { kind: 'Taken' }
      : { kind: 'Failed', message: messageOf(updated.error) };
  }
  const outcome = await client.post('/pools', { poolid: REBOOT_POOL, comment }, signal, maySend);
  if (outcome.kind === 'Done') return { kind: 'Taken' };
  if (isRefused(outcome, 'Forbidden')) return { kind: 'Forbidden' };
  // Creating a pool fails with a server error if the pool exists, if there is no quorum, or while another
  // client changes users or pools.
  if (isRefused(outcome, 'ServerError')) {
    const lockComment = await readRebootLock(client, signal);
    if (lockComment !== undefined && !isLockOf(holder.id, lockComment))
      return { kind: 'Held', by: lockComment };
  }
  // Release the lock, because the request may have created the pool despite the error.
  await releaseRebootLock(client, holder.id, signal);
  return { kind: 'Failed', message: messageOf(outcome.error) };
}

function isRefused(outcome: WriteOutcome, code: ErrorCode): boolean {
  return outcome.kind === 'Refused' && isOperatorError(outcome.error, code);
}

/** Formats the pool's comment. */
export function describeLock({ id, name, cluster, node, time, guests, isLease }: RebootHolder): string {
  const start = guests.length === 0 ? '' : ` Guests that start again afterwards: ${guests.join(', ')}.`;
  return `${node} ${isLease ? 'is in maintenance' : 'reboots'}.${start} NodeMaintenance '${name}', ${time}, ${cluster}, ${id}`;
}

const LOCK =
  /^([\w.-]+) (reboots|is in maintenance)\.(?: Guests that start again afterwards: ([\d, ]+)\.)? NodeMaintenance '([^']+)', (\S+), (\S+), (\S+)$/;

/** Parses the pool's comment. Returns undefined if it does not have the format of `describeLock`. */
export function parseLock(lockComment: string): RebootHolder | undefined {
  const [, node, phase, vmids, name, time, cluster, id] = LOCK.exec(lockComment) ?? [];
  if (!node || !name || !time || !cluster || !id || Number.isNaN(Date.parse(time))) return undefined;
  const guests = vmids?.split(', ').map(Number) ?? [];
  return { id, name, cluster, node, time, guests, ...(phase !== 'reboots' && { isLease: true }) };
}

/** Whether the pool's comment names the holder with this ID. */
export function isLockOf(id: string, lockComment: string): boolean {
  return lockComment.endsWith(id);
}

/** Returns the pool's comment, which names the holder, or undefined if the lock is free. */
export async function readRebootLock(reader: ProxmoxReader, signal: AbortSignal) {
  return (await readPoolComments(reader, signal)).get(REBOOT_POOL);
}

/** Returns the comment of each pool, by the pool's name. */
export async function readPoolComments(
  reader: ProxmoxReader,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const { data } = await reader.get('/pools', {}, signal);
  if (!Array.isArray(data)) throw unexpectedResponse('/pools', 'it is not a list');
  return new Map(
    data
      .map(fieldsOf)
      .map(({ poolid, comment }) => [String(poolid), typeof comment === 'string' ? comment : '']),
  );
}

/** Removes the lock if the holder `id` owns it. Returns whether the lock is free afterwards. */
export async function releaseRebootLock(client: ProxmoxClient, id: string, signal: AbortSignal) {
  const lockComment = await readRebootLock(client, signal);
  if (lockComment === undefined) return true;
  if (!isLockOf(id, lockComment)) return false;
  return (await changePool(REBOOT_POOL, (path, pool) => client.delete(path, pool, signal))).kind === 'Done';
}

/** Updates or deletes a pool. Falls back to `/pools/NAME`, which is the only form before Proxmox VE 8.1. */
export async function changePool(
  poolid: string,
  send: (path: string, pool: Query) => Promise<WriteOutcome>,
): Promise<WriteOutcome> {
  const outcome = await send('/pools', { poolid });
  return isRefused(outcome, 'NotImplemented') ? await send(`/pools/${poolid}`, {}) : outcome;
}
