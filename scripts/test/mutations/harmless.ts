import type { HarmlessMutants } from './compare-survivors.ts';
import { HARMLESS_IN_CSLB } from './harmless-cslb.ts';
import { HARMLESS_AFTER_FAILURES } from './harmless-failures.ts';
import { HARMLESS_IN_RETURNS } from './harmless-returns.ts';

const COMPARES_UNDEFINED = 'It narrows a type. The comparison that follows is false for a missing value.';
const NARROWS = 'It narrows a type. The other case cannot occur here, or lacks the field that is compared.';
const STORES_UNDEFINED = 'It narrows a type. A field that is undefined is not stored.';

/** The mutants that change no decision. */
export const HARMLESS: readonly HarmlessMutants[] = [
  ...HARMLESS_IN_CSLB,
  ...HARMLESS_AFTER_FAILURES,
  ...HARMLESS_IN_RETURNS,
  {
    file: 'src/balancing/constraints/volumes.ts',
    counts: { unsizedObstacles: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/maintenance/drain/guest-fate.ts',
    counts: { stayUntilChanged: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/policy/evaluation/assess-policy.ts',
    counts: { withoutGuestBackoffs: 1 },
    reason: STORES_UNDEFINED,
  },
  {
    file: 'src/maintenance/drain/ha-ways-out.ts',
    counts: { findWaysFromHome: 1 },
    reason: 'Without a limit, the forecast that follows repeats the refusal for which the advice is made.',
  },
  {
    file: 'src/maintenance/drain/ha-ways-out.ts',
    counts: { withoutFailback: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/maintenance/drain/ha-ways-out.ts',
    counts: { withoutFailback: 1 },
    reason:
      "Only the node's own guests are assessed, and the failback of its other guests is not in the way.",
  },
  {
    file: 'src/policy/evaluation/approval.ts',
    counts: { useUpPlan: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/balancing/review/end-of-plan.ts',
    counts: { budgetObstacle: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/due-backups.ts',
    counts: { findDueBackup: 1 },
    reason: 'It saves work. The jobs that are not due are left out again afterwards.',
  },
  {
    file: 'src/migrations/due-backups.ts',
    counts: { leadMs: 1 },
    reason: 'The caller takes the longest lead, and at least 0.',
  },
  {
    file: 'src/migrations/due-backups.ts',
    counts: { isExhausted: 1 },
    reason: 'It narrows a type. Only an online node is short of memory.',
  },
  {
    file: 'src/proxmox/nodes/often-off-nodes.ts',
    counts: { createOftenOffReader: 1 },
    reason: 'A node shares all of its periods with itself, so it never counts as having run.',
  },
  {
    file: 'src/proxmox/loads/dormant-guests.ts',
    counts: { createDormancyCache: 1 },
    reason: 'An empty batch has had no response, which also ends the loop.',
  },
  {
    file: 'src/proxmox/loads/dormant-guests.ts',
    counts: { createDormancyCache: 1 },
    reason: 'It narrows a type. Nothing reads the bytes of another kind.',
  },
  { file: 'src/proxmox/loads/last-run.ts', counts: { stepSecondsOf: 1 }, reason: NARROWS },
  {
    file: 'src/policy/evaluation/review-plan.ts',
    counts: { neglectedNode: 1 },
    reason: 'It saves work. The search that follows finds only such nodes.',
  },
  {
    file: 'src/operator/controllers/balance-policy/reporting.ts',
    counts: { reportFailure: 2 },
    reason: STORES_UNDEFINED,
  },
  {
    file: 'src/policy/evaluation/continuation.ts',
    counts: { continueBalancing: 1 },
    reason: STORES_UNDEFINED,
  },
  {
    file: 'src/policy/evaluation/schedule.ts',
    counts: { evaluationDelayMs: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/policy/evaluation/decide-activity.ts',
    counts: { closingWindowWait: 2 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/run/run.ts',
    counts: { dropLateExchange: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/run/preflight.ts',
    counts: { excessOverLimit: 1 },
    reason: 'It narrows a type. An earlier check has refused any other target.',
  },
  {
    file: 'src/migrations/run/preflight.ts',
    counts: { checkInProxmox: 2 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/settle-migrations.ts',
    counts: { pollEndedRequest: 1, pollForTask: 1, pollTask: 2, pollHaMigration: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/run/request-migration.ts',
    counts: { requestMigration: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/evaluate-migration.ts',
    counts: { evaluateMigration: 1, groupOutcome: 1, isStartedOnTarget: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/evaluate-guest.ts',
    counts: {
      evaluateTask: 1,
      runsUnlocked: 1,
      evaluateOnSource: 1,
      haStateOf: 1,
      describeLeftLock: 1,
      haRejection: 1,
    },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/settle-migrations.ts',
    counts: { pollHaMigration: 1 },
    reason: 'What is remembered of a migration is dropped when its outcome is recorded.',
  },
  {
    file: 'src/migrations/outcome/read-findings.ts',
    counts: { readGuestFindings: 1 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/outcome/read-findings.ts',
    counts: { readHaRequest: 2 },
    reason: NARROWS,
  },
  {
    file: 'src/policy/evaluation/verdict.ts',
    counts: { withheldVerdict: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/lost-response.ts',
    counts: { evaluateLostResponse: 1 },
    reason: 'It narrows a type. Without a task of our own, `matchesTarget` is undefined.',
  },
  {
    file: 'src/migrations/outcome/evaluate-guest.ts',
    counts: { evaluateGuest: 1 },
    reason:
      'It narrows a type. An absent guest has neither a lock nor an HA state, and so counts as settled.',
  },
  {
    file: 'src/migrations/outcome/evaluate-guest.ts',
    counts: { describeStatus: 1, hasArrived: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/record/migration-record.ts',
    counts: { withEntry: 1 },
    reason: 'It is a shortcut. Without the entry, the rest returns an equal status.',
  },
  {
    file: 'src/migrations/run/continue-run.ts',
    counts: { recordWait: 1 },
    reason: 'It narrows a type. Each step that ends the run returns from the caller.',
  },
  {
    file: 'src/policy/evaluation/schedule.ts',
    counts: { endOfWait: 1 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/judge-look.ts',
    counts: { confirmedHarm: 1 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/judge-look.ts',
    counts: { afterWatchedLook: 1 },
    reason: 'The new entry is a copy of the old one, and so keeps the field.',
  },
  {
    file: 'src/migrations/watch/lost-target.ts',
    counts: { checkLostTarget: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/watch/look-at-guest.ts',
    counts: { hasFreshHeartbeat: 1, isSameProcess: 1, readHasBooted: 2 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/look-at-guest.ts',
    counts: { readRunningFinding: 2, findingAfterStop: 1, wasStartBlocked: 1 },
    reason: 'They narrow a type. A watched guest has no `state`, `detail` or `locked`.',
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    counts: { requestRestart: 1 },
    reason: 'It narrows a type. Only the entry of a harmed guest gets a stage.',
  },
  {
    file: 'src/migrations/watch/judge-look.ts',
    counts: { retreatStep: 1, mayBeStranded: 1, reportsRefusal: 1, afterFinding: 1, afterWatchedLook: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/watch/check-retreat.ts',
    counts: { checkRetreat: 1, checkStranding: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/watch/node-trust.ts',
    counts: { withRepairedStart: 1, withStranding: 1 },
    reason: 'A list that is undefined counts as absent.',
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    counts: { readIsFailedStartOver: 1, storeLooks: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    counts: { watchGuests: 1 },
    reason: 'It is a shortcut. A second pass looks only at guests that are due anyway.',
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    counts: { storeLooks: 1 },
    reason: 'The start has replaced the entry, and `afterLook` ignores a look at a replaced entry.',
  },
  {
    file: 'src/migrations/watch/weigh-harm.ts',
    counts: { withHarm: 1 },
    reason: 'It narrows a type. A possibly harmed guest without an earlier incident has returned above.',
  },
  {
    file: 'src/proxmox/guests/down-cause.ts',
    counts: { readHandoverTime: 1 },
    reason: 'It narrows a type. A task that has succeeded has an end.',
  },
  {
    file: 'src/migrations/watch/node-trust.ts',
    counts: { hasBootedSince: 1 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/node-trust.ts',
    counts: { noGuestsReasonOf: 1 },
    reason: 'It narrows a type. A list with an entry has a last one.',
  },
  {
    file: 'src/maintenance/gates/gate-outcome.ts',
    counts: { withGateRetried: 2 },
    reason: 'They narrow types. The node is found exactly if the gate is.',
  },
  {
    file: 'src/maintenance/drain/leaving-guests.ts',
    counts: { sortUnplanned: 1 },
    reason: 'It is a shortcut past a loop over no guests.',
  },
  {
    file: 'src/maintenance/moves/failed-targets.ts',
    counts: { lostTarget: 1 },
    reason: 'It is a shortcut past a search among no nodes.',
  },
  {
    file: 'src/maintenance/moves/failed-targets.ts',
    counts: { lostTarget: 1 },
    reason: 'It narrows a type. A guest on any other node has a block, and has returned above.',
  },
  {
    file: 'src/maintenance/drain/plan-guests.ts',
    counts: { decideOwnGuests: 2, withExamined: 1 },
    reason: 'They are shortcuts. With no guest to shut down or to examine, the rest gives the same result.',
  },
  {
    file: 'src/maintenance/drain/room-shortage.ts',
    counts: { shortageReason: 1 },
    reason: 'It saves work. Only the stuck guests get the reason, so without any it is not used.',
  },
  {
    file: 'src/maintenance/drain/room-shortage.ts',
    counts: { assessRoom: 1 },
    reason:
      'It is a shortcut. With nothing to free, either nothing is scarce or the guests still do not fit.',
  },
  {
    file: 'src/policy/evaluation/decide-activity.ts',
    counts: { dailyLimitWait: 1 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/policy/windows.ts',
    counts: { nextGap: 1, isEarlyInWindow: 1 },
    reason: NARROWS,
  },
  {
    file: 'src/policy/windows.ts',
    counts: { isEarlyInWindow: 1 },
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/policy/windows.ts',
    counts: { nextGap: 1, isEarlyInWindow: 1 },
    reason: 'It saves work. The result is the same if there is no gap.',
  },
  {
    file: 'src/policy/windows.ts',
    counts: { lastOpening: 1 },
    reason: 'A schedule of five fields names no year, so it always has an earlier start.',
  },
  {
    file: 'src/policy/windows.ts',
    counts: { describeScheduleFault: 1 },
    reason: 'It only chooses the advice for a rejected schedule whose fields are each valid.',
  },
  {
    file: 'src/commands/plan/compare-outcomes.ts',
    counts: { comparePlans: 1 },
    reason: 'Between two versions with Optimize, it only chooses which is planned first.',
  },
  {
    file: 'src/commands/plan/compare-outcomes.ts',
    counts: { comparePlans: 1 },
    reason: 'A maintenance without a policy inherits the defaults too. Only --proxlb-tags sets them apart.',
  },
  {
    file: 'src/maintenance/reboot/early-boots.ts',
    counts: { recordOutsideBoots: 1 },
    reason: COMPARES_UNDEFINED,
  },
];
