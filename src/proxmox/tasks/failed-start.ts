import type { GuestOnNode } from '../responses/guest-responses.ts';
import type { BoundReader } from '../responses/reader.ts';
import { parseUpid } from '../responses/upid.ts';
import { readLogTail } from './task-log.ts';
import { listMigrateTasks } from './tasks.ts';

/**
 * Whether the line is an error with which a migration reports that the guest did not start on its target. A VM is started
 * there before its memory is copied, and keeps running on its source (docs/development/proxmox-api.md §6.6).
 */
function reportsFailedStart(line: string): boolean {
  if (line.includes('ERROR: online migrate failure - remote command failed with exit code')) return true;
  return line.includes("ERROR: command '") && / pct start \d/.test(line);
}

/** Whether the guest's last migration from `guest.node` failed because the guest did not start on the target. */
export async function hasFailedToStart(reader: BoundReader, guest: GuestOnNode): Promise<boolean> {
  const { tasks } = await listMigrateTasks(reader, guest);
  // The task of an HA guest's request only hands it to HA, which runs the migration in a task of its own.
  const task = tasks.find(({ upid, running }) => !running && parseUpid(upid)?.type !== 'hamigrate');
  return task !== undefined && (await readLogTail(reader, task.upid)).some(reportsFailedStart);
}
