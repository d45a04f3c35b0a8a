import type { HarmlessMutants } from './compare-survivors.ts';

const NARROWS = 'It narrows a type. The other case cannot occur here, or leads to the same result.';
const SAVES_TIME = 'It only saves time. The longer way has the same result.';

/** The mutants of the area `cslb` that change no decision. */
export const HARMLESS_IN_CSLB: readonly HarmlessMutants[] = [
  {
    file: 'src/balancing/cslb/cheaper-moves.ts',
    mutants: ['cheapestReplacement: nextMove === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/balancing/cslb/copy-cost.ts',
    mutants: ['weighsCopies: decidesByUse(settings) -> true'],
    reason:
      'The estimate does not ask for these settings. Only the number of guests that are read ahead would change.',
  },
  {
    file: 'src/balancing/cslb/cslb.ts',
    mutants: [
      "createContext: source?.availability === 'Online' -> true",
      "createContext: source?.availability !== 'Online' -> false",
    ],
    reason: NARROWS,
  },
  {
    file: 'src/balancing/cslb/cslb.ts',
    mutants: [
      'createContext: block === undefined -> false',
      'indexAfter: moves.some(({ guest: { vmid } }) => [...index.requiredRulesOf(vmid), ...index.preferredRulesOf(vmid)].some(dependsOnOtherGuests), ) -> true',
      'indexAfter: [...index.requiredRulesOf(vmid), ...index.preferredRulesOf(vmid)].some(dependsOnOtherGuests) -> true',
      'indexAfter: dependsOnOtherGuests -> true',
      'indexAfter: !hasRuleBetweenGuests -> false',
    ],
    reason: SAVES_TIME,
  },
  {
    file: 'src/balancing/cslb/full-nodes.ts',
    mutants: ['relieveFullNodes: source === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/balancing/cslb/full-nodes.ts',
    mutants: ['relieveFullNodes: source.node === node -> false', 'relieveFullNodes: each !== source -> true'],
    reason: 'The headroom rejects a full target that is at least as full as the source.',
  },
  {
    file: 'src/balancing/cslb/moves.ts',
    mutants: ['pairNodes: freeTargets.length === 0 -> false'],
    reason: SAVES_TIME,
  },
  {
    file: 'src/balancing/cslb/original-moves.ts',
    mutants: ['chooseConfirmedMoves: source -> true', 'chooseConfirmedMoves: target -> true'],
    reason: NARROWS,
  },
];
