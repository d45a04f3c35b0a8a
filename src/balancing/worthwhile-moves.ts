import { type CslbMove, type CslbSituation, chooseMoves } from './cslb-moves.ts';
import type { WeightImbalance } from './imbalance.ts';
import { isSlightGain } from './minimum-gain.ts';
import { type Outlook, withoutSetbacks } from './prediction.ts';

/** The moves that CSLB makes. If there are none, the other fields describe the rejected moves. */
export interface CslbChoice extends Outlook {
  /** The imbalance after the best moves that gained less than `minimumGain`, if there were any. */
  readonly slight?: WeightImbalance | undefined;
  /** The initially chosen moves, which would only shift the load to another node. */
  readonly setbacks: readonly CslbMove[];
}

/**
 * Chooses CSLB's moves. If they gain too little or only shift the load, it retries without their guests, so
 * that a tiny guest does not prevent heavier ones from moving.
 */
export function chooseWorthwhileMoves(situation: CslbSituation): CslbChoice {
  const { imbalance, settings } = situation;
  const first = chooseMoves(situation);
  let slight: WeightImbalance | undefined;
  let { sources } = situation;
  for (let chosen = first; chosen.length > 0; chosen = chooseMoves({ ...situation, sources })) {
    const outlook = withoutSetbacks(chosen, situation);
    const { moves, predicted } = outlook;
    // Relief is exempt from `minimumGain`, because a node's weight does not drop while it is overloaded
    // (docs/development/decisions/overloaded-nodes.md).
    const relieves = moves.some(({ source }) => source.overloaded);
    if (relieves || (moves.length > 0 && !isSlightGain(imbalance, predicted, settings.minimumGain))) {
      return { ...outlook, setbacks: [] };
    }
    if (moves.length > 0 && (predicted.value ?? 0) < (slight?.value ?? Number.POSITIVE_INFINITY)) {
      slight = predicted;
    }
    const rejected = new Set(chosen.map(({ guest }) => guest));
    sources = sources.map((source) => ({
      ...source,
      movable: source.movable.filter((guest) => !rejected.has(guest)),
    }));
  }
  return { moves: [], predicted: imbalance, slight, setbacks: first };
}
