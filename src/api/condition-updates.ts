import { shortenMessage } from '../lib/text/shortened-text.ts';
import { oneLine } from '../lib/text/untrusted-text.ts';
import { formatTime } from '../lib/timestamp.ts';
import { CONDITION_TYPES, type ConditionType } from './conditions.ts';
import type { ErrorOutcome } from './error-outcomes.ts';
import type { Condition } from './generated/condition.ts';
import { POLICY_LIMITS } from './generated/status-limits.ts';
import type { Reason } from './reasons.ts';

export type ConditionUpdate =
  | {
      readonly type: ConditionType;
      readonly status: 'True' | 'False' | 'Unknown';
      readonly reason: Reason;
      readonly message: string;
    }
  /**
   * Removes a condition. `Reconciling`, `Stalled`, `GuestsDisplaced` and `AtGate` exist only while True.
   * `Drained` and `SurvivesNodeLoss` exist only while the spec enables them.
   */
  | {
      readonly type:
        | 'Reconciling'
        | 'Stalled'
        | 'GuestsDisplaced'
        | 'GuestsInterrupted'
        | 'AtGate'
        | 'Drained'
        | 'SurvivesNodeLoss';
      readonly status: 'Absent';
    };

export const MAX_CONDITION_MESSAGE_LENGTH = POLICY_LIMITS['conditions[].message'];

/**
 * Applies the updates to the conditions. `lastTransitionTime` changes only if the condition's status changes.
 * Conditions without an update are kept, and the order is preserved.
 *
 * Condition types that this version does not know are omitted from the result. If a newer operator wrote such
 * a condition, server-side apply removes it, so it cannot go stale. If another field manager owns the
 * condition, server-side apply keeps it.
 */
export function withConditions(
  conditions: readonly Condition[] | undefined,
  updates: readonly ConditionUpdate[],
  observedGeneration: number,
  now: number,
): readonly Condition[] {
  const known = (conditions ?? []).filter(({ type }) => CONDITION_TYPES.some((each) => each === type));
  const result = new Map(known.map((condition) => [condition.type, condition]));
  for (const update of updates) {
    if (update.status === 'Absent') {
      result.delete(update.type);
      continue;
    }
    const before = result.get(update.type);
    result.set(update.type, {
      type: update.type,
      status: update.status,
      reason: update.reason,
      message: shortenMessage(oneLine(update.message), MAX_CONDITION_MESSAGE_LENGTH),
      observedGeneration,
      lastTransitionTime: before?.status === update.status ? before.lastTransitionTime : formatTime(now),
    });
  }
  return [...result.values()];
}

/**
 * Returns the conditions of an object that has not been reconciled yet, so that it does not appear healthy.
 *
 * @param extraTypes The kind's condition types in addition to `Ready`, `Reconciling` and `Stalled`.
 */
export function initialConditions(
  message: string,
  extraTypes: readonly ConditionType[],
): readonly ConditionUpdate[] {
  const unknown = { status: 'Unknown', reason: 'Progressing', message } as const;
  return [
    { type: 'Ready', ...unknown },
    { type: 'Reconciling', status: 'True', reason: 'Progressing', message },
    ...extraTypes.map((type) => ({ type, ...unknown })),
  ];
}

/** Returns the conditions after a failed reconcile. All `extraTypes` become Unknown. */
export function failedConditions(
  { reason, message, stalled }: ErrorOutcome,
  extraTypes: readonly ConditionType[],
): readonly ConditionUpdate[] {
  return [
    { type: 'Ready', status: 'False', reason, message },
    stalled
      ? { type: 'Reconciling', status: 'Absent' }
      : { type: 'Reconciling', status: 'True', reason: 'ProgressingWithRetry', message },
    stalled ? { type: 'Stalled', status: 'True', reason, message } : { type: 'Stalled', status: 'Absent' },
    ...extraTypes.map((type) => ({ type, status: 'Unknown', reason, message }) as const),
  ];
}

export function findCondition(
  conditions: readonly Condition[] | undefined,
  type: ConditionType,
): Condition | undefined {
  return conditions?.find((condition) => condition.type === type);
}

/** Whether a maintenance's condition `Complete` is True. The status may be that of an earlier spec. */
export function isComplete(
  status: { readonly conditions?: readonly Condition[] | undefined } | undefined,
): boolean {
  return findCondition(status?.conditions, 'Complete')?.status === 'True';
}

export function isStalledByHarm(
  status: { readonly conditions?: readonly Condition[] | undefined } | undefined,
): boolean {
  return findCondition(status?.conditions, 'Ready')?.reason === 'GuestHarmed';
}
