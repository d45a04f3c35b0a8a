import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { isRecent } from '../../lib/clock.ts';
import { isLocalError } from '../../lib/local-error.ts';
import type { MigrationContext } from '../migration-context.ts';
import type { MigrationMemory } from '../migration-memory.ts';
import { movedGuests, onSource } from '../record/companions.ts';
import { STOPPED_GUEST_MEMORY } from '../record/migration-record.ts';

/**
 * Reports containers that are left stopped after a failed migration. Proxmox VE aborts a container's
 * migration if the container takes too long to shut down, but the shutdown may still complete later. Neither
 * Proxmox nor the operator then restarts the container (docs/development/proxmox-api.md §6.3).
 */

/** How long a container is watched after its migration failed, measured on the Proxmox clock. */
const WATCH_PERIOD_MS = 600_000;
const POLL_MS = 30_000;

/** If the migration failed, starts watching every container that was part of it. */
export function watchIfFailed({ watched }: MigrationMemory, ended: HistoryEntry): void {
  if (ended.outcome !== 'Failed' || ended.memory === STOPPED_GUEST_MEMORY) return;
  for (const guest of movedGuests(ended)) {
    const key = `${ended.id} ${guest.vmid}`;
    if (guest.type === 'lxc' && !watched.has(key)) watched.set(key, { ...ended, ...guest });
  }
}

/**
 * Polls the containers whose migration failed recently. Returns the milliseconds until the next poll, or
 * undefined if no container is watched any more.
 */
export async function watchContainers(context: MigrationContext): Promise<number | undefined> {
  const { record, memory, proxmox, signal } = context;
  for (const entry of record.status.history ?? []) watchIfFailed(memory, entry);
  const stillWatched = [...memory.watched].flatMap(([key, entry]) => (entry ? [{ key, entry }] : []));
  if (stillWatched.length === 0) return undefined;
  const proxmoxTime = await proxmox.readTime(signal);
  let watching = false;
  for (const { key, entry } of stillWatched) {
    // Allow one final poll after the watch period.
    const hasJustEnded = isRecent(Date.parse(entry.endTime), proxmoxTime, WATCH_PERIOD_MS + POLL_MS);
    if (hasJustEnded && (await isStillWatched(context, entry))) watching = true;
    else memory.watched.set(key, undefined);
  }
  return watching ? POLL_MS : undefined;
}

async function isStillWatched(context: MigrationContext, entry: HistoryEntry): Promise<boolean> {
  try {
    const reading = await context.proxmox.readGuest(onSource(entry, entry), context.signal);
    if (reading.kind === 'Absent') return false;
    // HA restarts the container by itself if its HA state is `started`.
    if (reading.status !== 'stopped' || reading.haState === 'started') return true;
    context.announce.containerStopped(entry);
    return false;
  } catch (error) {
    if (!isLocalError(error)) throw error;
    return true;
  }
}
