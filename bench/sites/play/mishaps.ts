import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import type { SocketlessCluster } from '../../../test/support/soak/sites/socketless-cluster.ts';
import type { Quirks } from '../draw/site.ts';

/** How long before the product's start the guests of `startedGuests` boot. */
export const BOOT_LEAD_MS = 10 * MINUTE_MS;

/** Reboots the first guest of the first node, or all of its guests. */
export function rebootGuests({ cluster, control }: SocketlessCluster, { startedGuests }: Quirks): void {
  if (startedGuests === undefined) return;
  const guests = [...cluster.guestsOn('pve1')];
  for (const { vmid } of startedGuests === 'one' ? guests.slice(0, 1) : guests)
    control.actAsUser(vmid, 'reboot');
}

/** Makes the first migration fail, or every migration of the guest that is tried first. */
export function failMigrations({ cluster }: SocketlessCluster, { failingMigration }: Quirks): void {
  if (failingMigration === undefined) return;
  let failedVmid: number | undefined;
  cluster.tasks.onStart(({ migration }) => {
    if (migration === undefined) return;
    const isRepeated = failingMigration === 'always' && migration.vmid === failedVmid;
    if (failedVmid !== undefined && !isRepeated) return;
    failedVmid = migration.vmid;
    cluster.injectedFailures.set(failedVmid, { exitStatus: 'migration aborted', reason: 'broken pipe' });
  });
}
