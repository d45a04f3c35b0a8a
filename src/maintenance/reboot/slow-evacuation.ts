import type { RebootIntent } from '../../api/generated/node-maintenance.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { ifReadable } from '../../proxmox/responses/reader.ts';
import { rebootTimeoutOf } from '../state/after-reboot.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';

/** Keeps the time in which HA migrates the guests off a node that shuts down out of its reboot's timeout. */

/**
 * Stores how far the evacuation has come, and returns the reboot with that. It reads nothing until half of the timeout
 * is used up, so an ordinary reboot costs no further request.
 */
export async function recordEvacuation(
  context: MaintenanceContext,
  reboot: RebootIntent,
  sinceRequestMs: number,
): Promise<RebootIntent> {
  const { proxmox, record, signal, ended } = context;
  const { spec } = record.object;
  if (rebootTimeoutOf(spec, reboot) - sinceRequestMs > timeoutOf(spec, 'reboot') / 2) return reboot;
  const inventory = await ifReadable(proxmox.readInventory(signal, ended), signal);
  if (!inventory) return reboot;
  const moves = inventory.listedMigrations.filter(({ source }) => source === reboot.node);
  const endTimes = moves.flatMap((move) => (move.state === 'Succeeded' ? move.endTime : []));
  const lastEnd = Math.max(Date.parse(reboot.intentTime), ...endTimes);
  // HA repeats a failed migration without end, so running ones count only for as long as one migration may take.
  const graceMs = moves.some(({ state }) => state === 'Running') ? context.migrations.limits().timeoutMs : 0;
  const progressTime = Math.min(inventory.proxmoxTime, lastEnd + graceMs);
  if (progressTime <= Date.parse(reboot.evacuationTime ?? reboot.intentTime)) return reboot;
  const slowReboot = { ...reboot, evacuationTime: formatTime(progressTime) };
  await record.store((status) => ({ ...status, reboot: slowReboot }));
  return slowReboot;
}
