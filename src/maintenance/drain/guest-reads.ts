import type { Cluster } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';

/** Limits how often the decision about a node reads its guests. An examination takes three requests. */

/** The background reads the other guests once an hour. */
const MAX_REREAD_GUESTS = 3;

function readingWith(
  context: MaintenanceContext,
  reads: Partial<MaintenanceContext['proxmox']>,
): MaintenanceContext {
  const proxmox = { ...context.proxmox, ...reads };
  return { ...context, proxmox, migrations: { ...context.migrations, proxmox } };
}

/** Returns a context for one decision, whose many plans would each read the node's guests again. */
export function readingGuestsOnce(context: MaintenanceContext): MaintenanceContext {
  const reads = new Map<string, Promise<GuestExamination>>();
  return readingWith(context, {
    examineGuest(guest, signal, when = 'Always') {
      const key = [guest.vmid, guest.target, when].join();
      const examination = reads.get(key) ?? context.proxmox.examineGuest(guest, signal, when);
      reads.set(key, examination);
      return examination;
    },
  });
}

/**
 * Returns a context that reads only the guests without a full examination in the cache, and the backup jobs once.
 * Nothing may start on its word.
 */
export function withCachedGuests(context: MaintenanceContext): MaintenanceContext {
  const { proxmox } = readingGuestsOnce(context);
  let schedule: ReturnType<typeof proxmox.readBackupSchedule> | undefined;
  return readingWith(context, {
    async examineGuest(guest, ...rest) {
      const cacheEntry = proxmox.cachedExaminations().get(guest.vmid);
      return cacheEntry && !cacheEntry.isRoutine
        ? cacheEntry.examination
        : await proxmox.examineGuest(guest, ...rest);
    },
    readBackupSchedule(signal) {
      schedule ??= proxmox.readBackupSchedule(signal);
      return schedule;
    },
  });
}

/** Renews the cache for the first of these guests, and for the next few if their configuration has changed. */
export async function rereadGuests(
  { proxmox, signal }: MaintenanceContext,
  vmids: readonly number[],
  { guests }: Cluster,
): Promise<void> {
  const rereadVmids = vmids.slice(0, MAX_REREAD_GUESTS);
  await Promise.all(
    guests
      .filter(({ vmid }) => rereadVmids.includes(vmid))
      .map((guest) =>
        proxmox.examineGuest(guest, signal, guest.vmid === vmids[0] ? 'Always' : 'IfConfigChanged'),
      ),
  );
}
