import type { Plan } from './plan.ts';

/**
 * Whether the next plan should keep balancing even if the imbalance is within the tolerance
 * (`BalanceSettings.continues`).
 *
 * The flag is set when an executed plan balances the load only partly. It is cleared when an executed plan
 * balances the load fully, or when no plan improves the balance enough. Clearing it does not require the
 * measured imbalance to reach `targetSpread`, because loads keep changing.
 *
 * `acts` is true if the plan is executed. `isInCooldown` is true if guests that could otherwise move are in
 * cooldown.
 */
export function continuesAfter(
  { result, evensOut }: Pick<Plan, 'result' | 'evensOut'>,
  before: boolean,
  { acts, isInCooldown }: { readonly acts: boolean; readonly isInCooldown: boolean },
): boolean {
  switch (evensOut) {
    case 'InPart':
      return acts || before;
    case 'Wholly':
      return before && !acts;
    case 'No':
      // Keep the previous value if guests are in cooldown or the balance is unknown.
      return before && (isInCooldown || result.kind === 'Undecided');
  }
}
