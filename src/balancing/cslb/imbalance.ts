import { mean, sampleDeviation } from '../load/statistics.ts';
import type { Imbalance } from '../model/plan.ts';
import type { NodeWeight } from './weight.ts';

/** An imbalance as CSLB measures it. */
export interface WeightImbalance extends Imbalance {
  readonly mean: number;
  readonly deviation: number;
}

/** Returns the imbalance of the node weights. */
export function imbalanceOf(
  nodes: readonly Pick<NodeWeight, 'weight'>[],
  tolerance: number,
): WeightImbalance {
  const weights = nodes.map(({ weight }) => weight);
  const average = mean(weights);
  const deviation = sampleDeviation(weights);
  return {
    value: weights.length < 2 ? undefined : deviation / average,
    tolerance,
    mean: average,
    deviation,
    resources: [],
  };
}

/** Whether CSLB considers the cluster balanced. Fewer than two nodes are always balanced. */
export function isBalanced(imbalance: WeightImbalance): boolean {
  return imbalance.value === undefined || imbalance.mean * imbalance.tolerance > imbalance.deviation;
}
