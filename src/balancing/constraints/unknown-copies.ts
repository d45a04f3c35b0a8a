import { examined, type Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { copiedDisks, guessedDiskBytes, isVolumeUsed } from './volumes.ts';

/** Finds the migrations whose disk copy has no estimate (docs/development/decisions/cslb.md#unknown-copies). */

/** Returns what is wrong with the guest's replication to the target. A job whose state was not read has no known fault. */
export function replicaFault(guest: Guest, target: string): 'Failing' | 'NeverSynced' | undefined {
  const kind = examined(guest)?.replicaDoubts?.find((doubt) => doubt.target === target)?.kind;
  return kind === 'Unread' ? undefined : kind;
}

/** Whether the guest is replicated, and the job for each of its possible targets fails. */
export function hasOnlyFailingReplicas(guest: Guest): boolean {
  const { replicationTargets: targets = [] } = guest;
  return targets.length > 0 && targets.every((target) => replicaFault(guest, target) === 'Failing');
}

/** Whether the migration copies a volume whose size cannot even be guessed, or relies on a faulty replication job. */
export function hasUnknownCopy(guest: Guest, target: string, index: ClusterIndex): boolean {
  return (
    replicaFault(guest, target) !== undefined ||
    copiedDisks(guest, index).some(
      (disk) => disk.bytes === 'Unknown' && (isVolumeUsed(disk) || guessedDiskBytes(guest) === undefined),
    )
  );
}

/** Whether the migration has an unknown copy, although the guest could stay or go to a working replica. */
export function hasAvoidableCopy(guest: Guest, target: string, index: ClusterIndex): boolean {
  if (!hasUnknownCopy(guest, target, index)) return false;
  const hasWorkingReplica = (guest.replicationTargets ?? []).some(
    (node) => !hasUnknownCopy(guest, node, index),
  );
  const hasToMove = onlyRepairs(index.settings) || isDrained(guest.node, index.settings.placement);
  return hasWorkingReplica || !hasToMove;
}
