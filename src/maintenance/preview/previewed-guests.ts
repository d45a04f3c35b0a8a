import type { PreviewedGuest } from '../../api/generated/node-maintenance.ts';
import { diskCopyOf, isCopyTimeKnown } from '../../balancing/constraints/copy-time.ts';
import { replicaFault } from '../../balancing/constraints/unknown-copies.ts';
import { knownBytes, localDisks } from '../../balancing/constraints/volumes.ts';
import { examined, type Guest } from '../../balancing/model/cluster.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { sumBy } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { movesOf } from '../homes/note-homes.ts';

/** Says what a turn does to one guest, as the preview lists it. */

/** @param purposeOf Says why a guest moves that is on another node than the one whose turn it is. */
export function previewMoves(
  node: string,
  plan: LivePlan,
  purposeOf: (guest: Guest) => string,
): readonly PreviewedGuest[] {
  const index = indexCluster(plan.cluster, plan.settings);
  const targets = targetsOf(plan.plan.migrations);
  return movesOf(plan).map(({ guest }) => ({
    ...previewMove(node, guest),
    ...(guest.node !== node && { reason: `it is on ${guest.node}, and moves ${purposeOf(guest)}` }),
    ...disksOf(guest, targets.get(guest.vmid) ?? guest.node, index),
  }));
}

export function previewMove(node: string, { vmid, name, type, status }: Guest): PreviewedGuest {
  if (status === 'stopped') return { vmid, name, node, outcome: 'Offline' };
  return { vmid, name, node, outcome: type === 'lxc' ? 'Restart' : 'Live' };
}

export function previewShutdown(
  node: string,
  { vmid, name, ha }: Guest,
  reason: string | undefined,
): PreviewedGuest {
  return {
    vmid,
    name,
    node,
    outcome: 'Shutdown',
    ...(ha && { via: 'HA' }),
    ...(reason !== undefined && { reason }),
  };
}

function disksOf(
  guest: Guest,
  target: string,
  index: ClusterIndex,
): Pick<PreviewedGuest, 'via' | 'copiedBytes' | 'copySeconds'> {
  const examination = examined(guest);
  const disks = examination ? localDisks(examination, index) : [];
  if (disks.length === 0) return {};
  const isReplicated = guest.replicationTargets !== undefined && disks.every(({ replicated }) => replicated);
  if (isReplicated) {
    const copiesAll = replicaFault(guest, target) === 'NeverSynced';
    return { via: 'Replica', ...(copiesAll && { copiedBytes: sumBy(disks, knownBytes) }) };
  }
  const copy = diskCopyOf([guest], index);
  if (copy === undefined) return { via: 'Copy' };
  const hasTime = isCopyTimeKnown(guest, target, index);
  return { via: 'Copy', copiedBytes: copy.bytes, ...(hasTime && { copySeconds: copy.seconds }) };
}
