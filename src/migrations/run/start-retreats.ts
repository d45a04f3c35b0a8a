import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import type { MigrateTasks } from '../../proxmox/tasks/tasks.ts';
import type { MigrationContext } from '../migration-context.ts';
import { readGuestState } from '../outcome/guest-state.ts';
import { allEntriesInFlight } from '../record/in-flight.ts';
import { checkRetreat } from '../watch/check-retreat.ts';
import { createLookContext } from '../watch/guest-finding.ts';
import { isOwnFailure, RETREAT_PLAN_ID, withRetreat } from '../watch/retreats.ts';
import { openHarm } from '../watch/watch-record.ts';
import { isAfterRetreat, mayRetreat, tasksCountFrom } from '../watch/watch-state.ts';
import { checkTasks, whyReplaced } from './preflight.ts';
import { requestMigration } from './request-migration.ts';

/** Migrates a container that did not start on its target back to its source. The watch then starts it there. */

/** Requests the retreats that the watch has found due, after checking each again. */
export async function startRetreats(context: MigrationContext): Promise<void> {
  const { record, guestWatch } = context;
  for (const guest of dueRetreats(context)) {
    const { vmid, type, name, target: source, source: target = '' } = guest;
    if (allEntriesInFlight(record.status, context.others()).some((entry) => entry.vmid === vmid)) continue;
    const check = await checkRetreat(createLookContext(context), guest);
    const isDue = check.retreat === 'Due';
    const before = isDue ? await ifNodeResponds(readTasksIfUntouched(context, guest)) : undefined;
    // A user may have stopped the work, or have accepted the harm, during these reads.
    if (!dueRetreats(context).some((each) => each.vmid === vmid)) continue;
    if (!before) {
      // The watch sets the stage back once the obstacle is gone, which brings the owner here again.
      await guestWatch.store((lists) => withRetreat(lists, vmid, isDue ? { retreat: 'Blocked' } : check));
      continue;
    }
    const reason = `It did not start on ${source}, so it goes back to where it ran.`;
    await requestMigration(
      context,
      RETREAT_PLAN_ID,
      { vmid, type, name, source, target, memoryBytes: 0, companions: [], purpose: reason, reason },
      { kind: 'Retreat', before },
    );
  }
}

/**
 * Whether a container of the owner's migrations may be about to retreat, or is on its way. Until that is over, the
 * container's node says nothing about where it stays, and a command must not exit.
 */
export function awaitsRetreat(context: MigrationContext): boolean {
  const { guestWatch, record } = context;
  const { watchedGuests = [], harmedGuests = [] } = guestWatch.lists();
  const doubtedGuests = watchedGuests.filter((guest) => {
    const sighting = guestWatch.sightingOf(guest);
    const looksDown = sighting === undefined || sighting.suspectSince !== undefined;
    return mayRetreat(guest) && looksDown;
  });
  const isOverdue = record.status.migrations?.some(({ state }) => state === 'Overdue');
  return (
    (!isOverdue && dueRetreats(context).length > 0) ||
    doubtedGuests.some((guest) => isOwnFailure(record.status, guest)) ||
    harmedGuests.some(isAfterRetreat)
  );
}

function dueRetreats(context: MigrationContext): readonly HarmedGuest[] {
  return openHarm(context.guestWatch.lists()).filter(
    (guest) => guest.retreat === 'Due' && isOwnFailure(context.record.status, guest) && !context.isHalted(),
  );
}

/** Returns the container's migrate tasks, unless somebody has started, locked, moved or replaced it, or has given it to HA. */
async function readTasksIfUntouched(
  context: MigrationContext,
  guest: HarmedGuest,
): Promise<MigrateTasks | undefined> {
  const { proxmox, signal } = context;
  const reading = await proxmox.readGuest(guest, signal);
  if (reading.kind === 'Absent' || reading.haManaged || whyReplaced(guest, reading)) return undefined;
  const state = await readGuestState(context, guest, reading, tasksCountFrom(guest));
  if (state.kind !== 'Down' || state.harm.locked) return undefined;
  const tasks = await proxmox.listMigrateTasks(guest, signal);
  return checkTasks(tasks) === undefined ? tasks : undefined;
}
