import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { ExplainedGuest } from '../balancing/diagnostics/explained-guests.ts';
import { guestLabel } from '../balancing/model/guest-name.ts';
import type { StoredPolicy } from '../resources/kinds.ts';
import type { ClusterView, MigrationView } from './cluster-view.ts';

/** Whether a migration moves the guest, either directly or because Proxmox HA moves it along with another. */
export function movesGuest(
  vmid: number,
  { vmid: moved, companions = [] }: Pick<HistoryEntry, 'vmid' | 'companions'>,
): boolean {
  return moved === vmid || companions.some((companion) => companion.vmid === vmid);
}

/**
 * Returns the command that migrates a guest. It must run as root on the guest's current node, because `qm` and
 * `pct` only find local guests. For an HA guest, both tools hand the migration to Proxmox HA, which also moves
 * the rest of the guest's affinity group.
 */
export function migrateCommand(
  { type, vmid }: Pick<HistoryEntry, 'type' | 'vmid'>,
  target: string,
  { isRunning, copiesDisks }: Readonly<Record<'isRunning' | 'copiesDisks', boolean>>,
): string {
  if (type === 'lxc') return `pct migrate ${vmid} ${target}${isRunning ? ' --restart' : ''}`;
  return `qm migrate ${vmid} ${target}${isRunning ? ' --online' : ''}${copiesDisks ? ' --with-local-disks' : ''}`;
}

/** Returns the command that migrates a guest back. */
export function undoCommand(entry: HistoryEntry, policy: Pick<StoredPolicy, 'spec'> | undefined): string {
  const { localDisks = false, replicatedDisks = false } = policy?.spec.migration ?? {};
  return migrateCommand(entry, entry.source, { isRunning: true, copiesDisks: localDisks || replicatedDisks });
}

/**
 * Describes the guest's migration if it is in flight or ended after the last evaluation. The GuestReport does
 * not reflect such a migration yet.
 */
export function migrationSinceReport(
  guest: ExplainedGuest,
  { plan, history, evaluated = '' }: Pick<ClusterView, 'plan' | 'history' | 'evaluated'>,
): string | undefined {
  const label = guestLabel(guest);
  const migration = plan?.migrations.find((each) => movesGuest(guest.vmid, each));
  if (migration && isInFlight(migration))
    return `${label} is migrating from ${migration.source} to ${migration.target}.`;
  const last = history?.entries.find((each) => movesGuest(guest.vmid, each));
  if (last?.source !== guest.node || Date.parse(last.endTime) < Date.parse(evaluated)) return undefined;
  return last.outcome === 'Succeeded'
    ? `${label} has migrated from ${last.source} to ${last.target} since the last evaluation.`
    : `The migration of ${label} to ${last.target} did not succeed: ${last.message ?? last.outcome}`;
}

export function isInFlight({ state }: MigrationView): boolean {
  return state === 'Pending' || state === 'Running' || state === 'Queued' || state === 'Overdue';
}
