import type { HarmlessMutants } from './compare-survivors.ts';

/** The mutants in the handling of failed migrations that change no decision. */
export const HARMLESS_AFTER_FAILURES: readonly HarmlessMutants[] = [
  {
    file: 'src/migrations/record/cooldowns.ts',
    counts: { normalizeCooldowns: 1 },
    reason: 'It narrows a type. A field that is undefined is not stored.',
  },
  {
    file: 'src/migrations/record/failure-backoff.ts',
    counts: { failureBackoff: 1 },
    reason: 'It narrows a type. The end would be NaN, for which the comparison that follows is false.',
  },
  {
    file: 'src/migrations/record/recent-failures.ts',
    counts: { failedArrivals: 2 },
    reason: 'The first line saves work. Without a failure, no target passes the test of its last failure.',
  },
  {
    file: 'src/migrations/plan/failed-targets-last.ts',
    counts: { planFailedTargetsLast: 1 },
    reason: 'It is the text of the reason, and the node accepts no guests whatever it says.',
  },
  {
    file: 'src/balancing/stages/after-failures.ts',
    counts: { planHalfwayRelief: 1 },
    reason: 'It narrows a type. The first step risks no failed target, so it has made that plan by then.',
  },
  {
    file: 'src/policy/evaluation/backoff-note.ts',
    counts: { heldByBackoffs: 1 },
    reason:
      'Without an avoided migration, a failure is listed only for a held guest or target, which advises the retry anyway.',
  },
  {
    file: 'src/maintenance/moves/failure-wait.ts',
    counts: { whyBackingOff: 1 },
    reason: 'It narrows a type. A backoff needs three failures, so it has a last one.',
  },
];
