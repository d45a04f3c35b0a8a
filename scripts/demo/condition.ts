import { findCondition } from '../../src/api/condition-updates.ts';
import type { ConditionType } from '../../src/api/conditions.ts';
import type { Condition } from '../../src/api/generated/condition.ts';

/** A PveCluster or a BalancePolicy. */
export interface ObjectWithConditions {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly generation?: number };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

/** Whether the condition is true for the present spec. A condition about an earlier spec does not count. */
export function isTrue(object: ObjectWithConditions, type: ConditionType): boolean {
  const condition = findCondition(object.status?.conditions, type);
  return condition?.status === 'True' && condition.observedGeneration === object.metadata.generation;
}

/** @throws Error if the object is stalled, because the demo has no user who would intervene. */
export function throwIfStalled(object: ObjectWithConditions): void {
  const stalled = findCondition(object.status?.conditions, 'Stalled');
  if (stalled?.status !== 'True') return;
  throw new Error(
    `${object.kind} ${object.metadata.name} is stalled (${stalled.reason}): ${stalled.message}`,
  );
}
