import type { HarmlessMutants } from './compare-survivors.ts';

/** The mutants in the return of a maintenance's guests that change no decision. */
export const HARMLESS_IN_RETURNS: readonly HarmlessMutants[] = [
  {
    file: 'src/maintenance/return/plan-return.ts',
    mutants: ['planRunning: newcomers.length === 0 -> false'],
    reason: 'It saves work. Without newcomers, a further plan brings no tied guest home either.',
  },
  {
    file: 'src/maintenance/return/return-guests.ts',
    mutants: ['updateTimer: entry.reason !== node.reason -> true'],
    reason: 'It saves work. With the same reason, the entry is unchanged.',
  },
  {
    file: 'src/maintenance/return/plan-return.ts',
    mutants: ['planRunning: trialVmid -> true'],
    reason: 'It saves work. A plan for no guest moves none.',
  },
  {
    file: 'src/maintenance/return/plan-return.ts',
    mutants: [
      'priorityGroups: !isStopped -> true',
      'priorityGroups: awayGuests.some(({ vmid }) => !targets.has(vmid)) -> true',
      'priorityGroups: !targets.has(vmid) -> true',
      'priorityGroups: !targets.has(vmid) -> inverted',
      'priorityGroups: !leavesGuestAway -> false',
    ],
    reason:
      'They save plans. If the home has room for all running guests, the same guests return in any order.',
  },
  {
    file: 'src/maintenance/return/return-state.ts',
    mutants: ["returnStateOf: cause !== 'Request' -> true"],
    reason: 'A requested return has waited for the window before this step.',
  },
  {
    file: 'src/maintenance/return/return-step.ts',
    mutants: ["nextReturnStep: cause !== 'Request' -> true"],
    reason: 'A requested return has waited for a harmed guest before this step.',
  },
  {
    file: 'src/maintenance/return/return-waits.ts',
    mutants: ["whyHomesNotReady: pause?.reason === 'OutsideWindow' -> true"],
    reason: 'A suspended reboot does not try to continue its return.',
  },
];
