import type { Plan } from './model/plan.ts';

/**
 * Whether the next plan keeps balancing below the tolerance (`BalanceSettings.continues`). Continuation
 * starts when a partial plan is executed. It ends when a complete plan is executed or no plan gains enough.
 * It does not wait for the measured spread to reach the target, because loads keep changing.
 *
 * `acts` is true if the plan is executed, and `isInCooldown` if cooldowns are holding back movable guests.
 */
export function continuesAfter(
  { balanced, evensOut }: Pick<Plan, 'balanced' | 'evensOut'>,
  before: boolean,
  { acts, isInCooldown }: { readonly acts: boolean; readonly isInCooldown: boolean },
): boolean {
  switch (evensOut) {
    case 'InPart':
      return acts || before;
    case 'Wholly':
      return before && !acts;
    case 'No':
      // An inconclusive evaluation does not end the continuation.
      return before && (isInCooldown || balanced === undefined);
  }
}

/**
 * Whether the plan relieves a full node, drains a node or repairs a rule. Such a plan does not wait for the
 * imbalance to persist.
 */
export function isUrgentPlan({ fullNodes, unmet }: Pick<Plan, 'fullNodes' | 'unmet'>): boolean {
  return fullNodes.length > 0 || unmet.after < unmet.before;
}
