import type { Plan } from './model/plan.ts';

/**
 * Whether the next plan keeps balancing below the tolerance (`BalanceSettings.continues`). Continuation
 * starts when a partial plan is executed. It ends when a complete plan is executed or no plan gains enough.
 * Continuing until the target spread is actually measured would chase changing loads.
 *
 * @param situation Whether the plan is executed, and whether cooldowns are holding back movable guests.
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
