import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { PlannedMigration } from '../balancing/model/plan.ts';
import { formatBytes } from '../lib/bytes.ts';
import { movedBytes } from '../migrations/record/companions.ts';
import type { MigrationView } from './cluster-view.ts';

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

/**
 * Returns the command that migrates a guest back. It always allows the copy of local disks, which changes nothing for
 * a VM without any, because the settings that allowed the migration may be changed or deleted by now.
 */
export function undoCommand(entry: HistoryEntry): string {
  return migrateCommand(entry, entry.source, { isRunning: true, copiesDisks: true });
}

/** Returns the sentence that precedes the undo command, and names what that command costs. */
export function introduceUndo({ type }: Pick<HistoryEntry, 'type'>, host: string): string {
  return `To migrate it back, ${type === 'lxc' ? 'which restarts it, ' : ''}run this as root on ${host}:`;
}

export function isInFlight({ state }: MigrationView): boolean {
  return state === 'Pending' || state === 'Running' || state === 'Queued' || state === 'Overdue';
}

/** Returns the migrations of a plan that was just made, with their reasons in full. */
export function viewPlanned(migrations: readonly PlannedMigration[]): readonly MigrationView[] {
  return migrations.map((each) => ({
    ...each,
    companions: [...each.companions],
    memory: formatBytes(movedBytes(each)),
    state: 'Waiting',
  }));
}
