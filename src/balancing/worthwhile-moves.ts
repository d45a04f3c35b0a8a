import { type CslbMove, type CslbSituation, chooseMoves } from './cslb-moves.ts';
import type { WeightImbalance } from './imbalance.ts';
import { isSlightGain } from './minimum-gain.ts';
import { type Outlook, withoutSetbacks } from './prediction.ts';

/** The moves of CSLB. When no move is worth it, this also says what CSLB would do. */
export interface CslbChoice extends Outlook {
  /** The imbalance after the best moves that gain less than `minimumGain`; undefined where there are none. */
  readonly slight?: WeightImbalance | undefined;
  /** Moves of the first choice that would only shift the load to another node. */
  readonly setbacks: readonly CslbMove[];
}

/**
 * The moves that CSLB chooses. While these gain too little or only shift the load, it chooses again without their guests. So a
 * tiny guest does not keep heavier ones on their node.
 */
export function chooseWorthwhileMoves(situation: CslbSituation): CslbChoice {
  const { imbalance, settings } = situation;
  const first = chooseMoves(situation);
  let slight: WeightImbalance | undefined;
  let { sources } = situation;
  for (let chosen = first; chosen.length > 0; chosen = chooseMoves({ ...situation, sources })) {
    const outlook = withoutSetbacks(chosen, situation);
    const { moves, predicted } = outlook;
    // An overloaded node keeps its weight until it has something free again (docs/development/decisions/overloaded-nodes.md).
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
