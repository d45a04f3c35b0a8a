import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { StoredPolicy } from '../controllers/resources.ts';

/** Returns a label such as `web-1 (104)`. */
export function guestLabel({ vmid, name }: { readonly vmid: number; readonly name?: string }): string {
  return name ? `${name} (${vmid})` : `guest ${vmid}`;
}

/** Whether a migration moves the guest, either directly or as an HA companion. */
export function concerns(
  vmid: number,
  { vmid: moved, companions = [] }: Pick<HistoryEntry, 'vmid' | 'companions'>,
): boolean {
  return moved === vmid || companions.some((companion) => companion.vmid === vmid);
}

/**
 * Returns the command that migrates a guest back. It must run as root on the guest's current node, because
 * `qm` and `pct` only find local guests. Both tools delegate an HA guest to Proxmox HA, which also moves its
 * companions.
 */
export function undoCommand(
  { type, vmid, source }: HistoryEntry,
  policy: Pick<StoredPolicy, 'spec'> | undefined,
): string {
  if (type === 'lxc') return `pct migrate ${vmid} ${source} --restart`;
  const { localDisks, replicatedDisks } = policy?.spec.migration ?? {};
  return `qm migrate ${vmid} ${source} --online${localDisks || replicatedDisks ? ' --with-local-disks' : ''}`;
}
