import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { StoredPolicy } from '../controllers/resources.ts';
import { OperatorError } from '../lib/errors.ts';

/** @throws OperatorError `Usage` */
export function readVmid(text: string | undefined): number {
  if (text !== undefined && /^[1-9]\d{2,8}$/.test(text)) return Number(text);
  throw new OperatorError('Usage', `'${text}' is no VMID: name the guest by its number, such as 104.`);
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
export function wayBack({ type, vmid, source }: HistoryEntry, { spec }: Pick<StoredPolicy, 'spec'>): string {
  if (type === 'lxc') return `pct migrate ${vmid} ${source} --restart`;
  return `qm migrate ${vmid} ${source} --online${spec.migration.localDisks || spec.migration.replicatedDisks ? ' --with-local-disks' : ''}`;
}
