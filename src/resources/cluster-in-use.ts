import { findCondition } from '../api/condition-updates.ts';
import type { StoredCluster } from './kinds.ts';

/**
 * Whether a PveCluster has both `Ready` and `IdentityProven`. An older PveCluster needs both conditions to
 * take precedence over a PveCluster in another namespace. Without this rule, anyone with a Proxmox login,
 * even a revoked login, could lock out the Proxmox cluster's rightful owner.
 */
export function isInUse({ status }: StoredCluster): boolean {
  return (['IdentityProven', 'Ready'] as const).every(
    (type) => findCondition(status?.conditions, type)?.status === 'True',
  );
}
