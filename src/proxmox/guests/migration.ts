import { type ProxmoxClient, toWriteResult, type WriteResult } from '../client/client.ts';
import { type GuestOnNode, guestPath } from '../responses/guest-responses.ts';
import { apiPath, type BoundReader, bind } from '../responses/reader.ts';
import { FLAG, partial } from '../responses/schema.ts';
import { guestTypeOfTask, isMigrateTask, parseUpid, type Upid } from '../responses/upid.ts';

export interface MigrationRequest extends GuestOnNode {
  readonly target: string;
  /** Whether the guest is stopped. */
  readonly stopped?: boolean;
  /** The bandwidth limit in bytes per second. Without it, Proxmox's own limit applies. */
  readonly bandwidthLimitBytes?: number;
  /** Whether to copy a running VM's local disks. A container's local disks are always copied. */
  readonly withLocalDisks?: boolean;
}

export type StartResult = WriteResult<{ readonly upid: string; readonly proxmoxTime: number }>;

/**
 * Sends the migrate POST at most once (docs/development/proxmox-api.md §6.2, §6.3), and only if `maySend`
 * returns true right before sending. Never throws.
 */
export async function startMigration(
  client: Pick<ProxmoxClient, 'get' | 'post'>,
  migration: MigrationRequest,
  signal: AbortSignal,
  maySend: () => boolean,
): Promise<StartResult> {
  const { type, vmid, stopped, node, target, bandwidthLimitBytes } = migration;
  const isLive = type === 'qemu' && !stopped;
  const form: Record<string, string | number> = { target };
  // A container cannot migrate while it runs. PVE shuts it down, moves it and starts it again.
  if (!stopped) form[type === 'qemu' ? 'online' : 'restart'] = 1;
  // PVE accepts this parameter only for VMs, and always copies the local disks of a stopped VM.
  if (isLive && migration.withLocalDisks) form['with-local-disks'] = 1;
  // `bwlimit` is in KiB per second. It must not round to 0, which means unlimited.
  if (bandwidthLimitBytes !== undefined) form.bwlimit = Math.max(1, Math.floor(bandwidthLimitBytes / 1024));
  // PVE 8 rejects a request with an unknown parameter, so check for support first.
  if (isLive && (await canMigrateConntrack(bind(client, signal), [node, target])))
    form['with-conntrack-state'] = 1;
  const outcome = await client.post(guestPath(migration, 'migrate'), form, signal, maySend);
  return toWriteResult(outcome, `the migration of ${vmid}`, (data, { date }) => {
    const upid = typeof data === 'string' ? parseUpid(data) : undefined;
    if (typeof data !== 'string' || !upid) return 'without a task';
    if (!isTaskOf(migration, upid)) return `with another task: ${data}`;
    return { upid: data, proxmoxTime: date ?? upid.startTime };
  });
}

function isTaskOf({ type, vmid, node }: MigrationRequest, task: Upid): boolean {
  const isOfType = (guestTypeOfTask(task.type) ?? type) === type;
  return isMigrateTask(task.type) && isOfType && task.id === String(vmid) && task.node === node;
}

/**
 * GET /nodes/{node}/capabilities/qemu/migration (docs/development/proxmox-api.md §6.2). PVE 8 has no such
 * path.
 */
const migrationCapabilities = partial({ 'has-dbus-vmstate': FLAG });

/**
 * Whether a VM's conntrack state can be migrated, so that its connections survive a live migration. Both the
 * source and the target node must support conntrack migration; PVE's web UI makes the same check. Never
 * throws: returns false if either node cannot be read.
 */
async function canMigrateConntrack(reader: BoundReader, nodes: readonly string[]): Promise<boolean> {
  const paths = nodes.map((node) => apiPath('nodes', node, 'capabilities', 'qemu', 'migration'));
  const responses = await Promise.allSettled(paths.map((path) => reader.read(migrationCapabilities, path)));
  return responses.every(
    (response) => response.status === 'fulfilled' && response.value.data['has-dbus-vmstate'],
  );
}
