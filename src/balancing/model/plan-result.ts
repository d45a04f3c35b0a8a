/** What a plan finds the cluster to be. A `reason` is a message without a final period. */
export type PlanResult =
  /** The plan may still have migrations, such as those that finish an earlier plan's balancing. */
  | { readonly kind: 'Balanced' }
  | { readonly kind: 'Imbalanced' }
  /** The cluster is not balanced, and the strategy finds nothing to move. */
  | {
      readonly kind: 'Exhausted';
      readonly reason: string;
      /** Set if `reason` only repeats the conflict of `drainNodes` in `Plan.problems`. */
      readonly isDrainImpossible?: true;
      /** Set if a plan exists, but gains less than `minimumGain`. */
      readonly gainsTooLittle?: true;
      /** Set if a plan exists, but would use up the capacity for `placement.failures`. */
      readonly keepsFailoverCapacity?: true;
    }
  /** The cluster cannot be evaluated, for example because too few nodes have stats. Nothing moves. */
  | {
      readonly kind: 'Undecided';
      readonly reason: string;
      /** Set if only the load history is too short. That is a normal wait, which ends by itself. */
      readonly awaitsLoadHistory?: true;
      /** Set if a policy withholds the result, because a maintenance distorts the load. That is a normal wait too. */
      readonly awaitsMaintenance?: true;
    };

/** Whether a plan is undecided because too little of the cluster could be read. */
export function lacksData(result: PlanResult): boolean {
  return result.kind === 'Undecided' && !result.awaitsLoadHistory && !result.awaitsMaintenance;
}

/** Whether a policy withholds a plan's result, because a maintenance works on a node. */
export function isWithheld(result: PlanResult): boolean {
  return result.kind === 'Undecided' && result.awaitsMaintenance === true;
}
