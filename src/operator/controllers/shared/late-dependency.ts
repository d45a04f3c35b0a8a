import { type ConditionUpdate, findCondition } from '../../../api/condition-updates.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';

/**
 * The objects of one commit arrive in any order, and a Secret often comes from another controller. GitOps
 * tools give up on a failed object at once, so a missing dependency counts as progress at first.
 */

const GRACE_MS = 60_000;
/** The retry interval while a dependency may still arrive. */
export const LATE_DEPENDENCY_POLL_MS = 5_000;

/** Whether the spec is new, or the operator has waited less than a minute for what it refers to. */
export function mayDependencyArrive(
  { metadata, status = {} }: StoredCluster | StoredPolicy | StoredMaintenance,
  now: number,
): boolean {
  if (status.observedGeneration !== metadata.generation) return true;
  const reconciling = findCondition(status.conditions, 'Reconciling');
  return reconciling?.reason === 'Progressing' && now - Date.parse(reconciling.lastTransitionTime) < GRACE_MS;
}

/** Turns the conditions of a failure into those of progress. `Ready` still says what is missing. */
export function asProgress(failed: readonly ConditionUpdate[], message: string): readonly ConditionUpdate[] {
  return [
    ...failed.filter(({ type }) => type !== 'Reconciling' && type !== 'Stalled'),
    { type: 'Reconciling', status: 'True', reason: 'Progressing', message },
    { type: 'Stalled', status: 'Absent' },
  ];
}
