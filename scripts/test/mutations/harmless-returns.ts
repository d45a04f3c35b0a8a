import type { HarmlessMutants } from './compare-survivors.ts';

/** The mutants in the return of a maintenance's guests that change no decision. */
export const HARMLESS_IN_RETURNS: readonly HarmlessMutants[] = [
  {
    file: 'src/maintenance/return/plan-return.ts',
    counts: { planRunning: 1 },
    reason: 'It saves work. Without newcomers, a further plan brings no tied guest home either.',
  },
  {
    file: 'src/maintenance/return/return-guests.ts',
    counts: { updateTimer: 1 },
    reason: 'It saves work. With the same reason, the entry is unchanged.',
  },
  {
    file: 'src/maintenance/return/plan-return.ts',
    counts: { planRunning: 1 },
    reason: 'It saves work. A plan for no guest moves none.',
  },
  {
    file: 'src/maintenance/return/plan-return.ts',
    counts: { priorityGroups: 5 },
    reason:
      'They save plans. If the home has room for all running guests, the same guests return in any order.',
  },
  {
    file: 'src/maintenance/return/return-state.ts',
    counts: { returnStateOf: 1 },
    reason: 'A requested return has waited for the window before this step.',
  },
  {
    file: 'src/maintenance/return/return-step.ts',
    counts: { nextReturnStep: 1 },
    reason: 'A requested return has waited for a harmed guest before this step.',
  },
  {
    file: 'src/maintenance/return/return-waits.ts',
    counts: { whyHomesNotReady: 1 },
    reason: 'A suspended reboot does not try to continue its return.',
  },
];
