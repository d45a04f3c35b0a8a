import { isRebooting } from '../api/node-states.ts';
import { isSuspended } from '../api/suspension.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import { describePause, readyOf } from './readiness.ts';

/** Whether a maintenance works, waits or is stopped. A node's state cannot tell, because it outlasts a wait and a stop. */
export type MaintenanceActivity =
  | { readonly kind: 'Working' }
  /** `until` is an RFC 3339 time. It is undefined if an event or a person ends the wait. */
  | { readonly kind: 'Waiting'; readonly until: string | undefined }
  /** Migrations in flight still finish. */
  | { readonly kind: 'Paused'; readonly pause: 'stopped' | 'suspended' };

export function activityOf(maintenance: StoredMaintenance): MaintenanceActivity {
  const { nodes = [], migrations = [], wait } = maintenance.status ?? {};
  // A reboot that has been requested is followed to its end, even after a stop.
  if (nodes.some(isRebooting)) return { kind: 'Working' };
  if (isSuspended(maintenance)) return { kind: 'Paused', pause: describePause(maintenance) };
  const { status, reason } = readyOf(maintenance);
  // A failed reconcile replaces the reason of Ready, and leaves the stored wait in place.
  const until = wait?.reason === reason ? wait.until : undefined;
  const isWaiting = until !== undefined || (status !== 'Unknown' && reason !== 'Maintaining');
  return isWaiting && migrations.length === 0 ? { kind: 'Waiting', until } : { kind: 'Working' };
}
