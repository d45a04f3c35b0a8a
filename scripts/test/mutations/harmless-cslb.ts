import type { HarmlessMutants } from './compare-survivors.ts';

const NARROWS = 'It narrows a type. The other case cannot occur here, or leads to the same result.';
const SAVES_TIME = 'It only saves time. The longer way has the same result.';

/** The mutants of the area `cslb` that change no decision. */
export const HARMLESS_IN_CSLB: readonly HarmlessMutants[] = [
  {
    file: 'src/balancing/cslb/cheaper-moves.ts',
    counts: { cheapestReplacement: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/balancing/cslb/copy-cost.ts',
    counts: { weighsCopies: 1 },
    reason:
      'The estimate does not ask for these settings. Only the number of guests that are read ahead would change.',
  },
  {
    file: 'src/balancing/cslb/cslb.ts',
    counts: { createContext: 2 },
    reason: NARROWS,
  },
  {
    file: 'src/balancing/cslb/cslb.ts',
    counts: { createContext: 1, indexAfter: 4 },
    reason: SAVES_TIME,
  },
  {
    file: 'src/balancing/cslb/full-nodes.ts',
    counts: { relieveFullNodes: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/balancing/cslb/full-nodes.ts',
    counts: { relieveFullNodes: 2 },
    reason: 'The headroom rejects a full target that is at least as full as the source.',
  },
  {
    file: 'src/balancing/cslb/moves.ts',
    counts: { pairNodes: 1 },
    reason: SAVES_TIME,
  },
  {
    file: 'src/balancing/cslb/original-moves.ts',
    counts: { chooseConfirmedMoves: 2 },
    reason: NARROWS,
  },
];
