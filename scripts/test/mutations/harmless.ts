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
    mutants: ['unsizedObstacles: storage === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/maintenance/drain/guest-fate.ts',
    mutants: ['stayUntilChanged: block -> true'],
    reason: NARROWS,
  },
  {
    file: 'src/policy/evaluation/assess-policy.ts',
    mutants: ['withoutGuestBackoffs: keptCooldowns -> true'],
    reason: STORES_UNDEFINED,
  },
  {
    file: 'src/maintenance/drain/ha-ways-out.ts',
    mutants: ['findWaysFromHome: memoryLimit !== undefined -> true'],
    reason: 'Without a limit, the forecast that follows repeats the refusal for which the advice is made.',
  },
  {
    file: 'src/maintenance/drain/ha-ways-out.ts',
    mutants: ['withoutFailback: guest.ha -> true'],
    reason: NARROWS,
  },
  {
    file: 'src/maintenance/drain/ha-ways-out.ts',
    mutants: ['withoutFailback: vmids.has(guest.vmid) -> true'],
    reason:
      "Only the node's own guests are assessed, and the failback of its other guests is not in the way.",
  },
  {
    file: 'src/policy/evaluation/approval.ts',
    mutants: ['useUpPlan: status.plan === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/balancing/review/end-of-plan.ts',
    mutants: ['budgetObstacle: arrival === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/due-backups.ts',
    mutants: ['findDueBackup: metJobs.length === 0 -> false'],
    reason: 'It saves work. The jobs that are not due are left out again afterwards.',
  },
  {
    file: 'src/migrations/due-backups.ts',
    mutants: ['leadMs: lead > 0 -> true'],
    reason: 'The caller takes the longest lead, and at least 0.',
  },
  {
    file: 'src/migrations/due-backups.ts',
    mutants: ["isExhausted: node?.availability !== 'Online' -> false"],
    reason: 'It narrows a type. Only an online node is short of memory.',
  },
  {
    file: 'src/proxmox/nodes/often-off-nodes.ts',
    mutants: ['createOftenOffReader: other !== node -> true'],
    reason: 'A node shares all of its periods with itself, so it never counts as having run.',
  },
  {
    file: 'src/proxmox/loads/dormant-guests.ts',
    mutants: ['createDormancyCache: queue.length > 0 -> true'],
    reason: 'An empty batch has had no response, which also ends the loop.',
  },
  {
    file: 'src/proxmox/loads/dormant-guests.ts',
    mutants: ["createDormancyCache: past.kind === 'Peak' -> true"],
    reason: 'It narrows a type. Nothing reads the bytes of another kind.',
  },
  { file: 'src/proxmox/loads/last-run.ts', mutants: ['stepSecondsOf: first -> true'], reason: NARROWS },
  {
    file: 'src/policy/evaluation/review-plan.ts',
    mutants: ['neglectedNode: shortNodeNames.length === 0 -> false'],
    reason: 'It saves work. The search that follows finds only such nodes.',
  },
  {
    file: 'src/operator/controllers/balance-policy/reporting.ts',
    mutants: ['reportFailure: evaluation -> true', 'reportFailure: activity -> true'],
    reason: STORES_UNDEFINED,
  },
  {
    file: 'src/policy/evaluation/continuation.ts',
    mutants: ['continueBalancing: balancingResources -> true'],
    reason: STORES_UNDEFINED,
  },
  {
    file: 'src/policy/evaluation/schedule.ts',
    mutants: ['evaluationDelayMs: status.nextEvaluationTime === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/policy/evaluation/decide-activity.ts',
    mutants: [
      'closingWindowWait: firstMigration -> true',
      'closingWindowWait: deadline !== undefined -> true',
    ],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/run/run.ts',
    mutants: ['dropLateExchange: run === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/run/preflight.ts',
    mutants: ["excessOverLimit: target?.availability !== 'Online' -> false"],
    reason: 'It narrows a type. An earlier check has refused any other target.',
  },
  {
    file: 'src/migrations/run/preflight.ts',
    mutants: [
      "checkInProxmox: reading.kind === 'Present' -> true",
      "checkInProxmox: examination?.kind === 'Examined' -> true",
    ],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/settle-migrations.ts',
    mutants: [
      "pollEndedRequest: verdict.kind === 'Ended' -> true",
      "pollForTask: source.kind === 'Absent' -> false",
      "pollTask: reading.kind === 'Stopped' -> true",
      "pollTask: reading.kind === 'Stopped' -> true",
      "pollHaMigration: request.by === 'HA' -> true",
    ],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/evaluate-migration.ts',
    mutants: [
      'evaluateMigration: lead === undefined -> false',
      'groupOutcome: firstOutcome !== undefined -> true',
      "isStartedOnTarget: target.kind === 'Present' -> true",
    ],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/evaluate-guest.ts',
    mutants: [
      "evaluateTask: source.kind === 'Present' -> true",
      "runsUnlocked: reading.kind === 'Present' -> true",
      "evaluateOnSource: source.kind === 'Present' -> true",
      "haStateOf: reading.kind === 'Present' -> true",
      "describeLeftLock: reading.kind === 'Absent' -> false",
      'haRejection: exitStatus === undefined -> false',
    ],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/settle-migrations.ts',
    mutants: ["pollHaMigration: verdict.kind === 'Undecided' -> true"],
    reason: 'What is remembered of a migration is dropped when its outcome is recorded.',
  },
  {
    file: 'src/migrations/outcome/read-findings.ts',
    mutants: ['readGuestFindings: handoverTime !== undefined -> true'],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/outcome/read-findings.ts',
    mutants: [
      "readHaRequest: reading?.kind === 'Stopped' -> true",
      "readHaRequest: reading.kind !== 'Pruned' -> true",
    ],
    reason: NARROWS,
  },
  {
    file: 'src/policy/evaluation/verdict.ts',
    mutants: ["withheldVerdict: activity.kind === 'OutsideWindow' -> true"],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/outcome/lost-response.ts',
    mutants: ['evaluateLostResponse: ownTask -> true'],
    reason: 'It narrows a type. Without a task of our own, `matchesTarget` is undefined.',
  },
  {
    file: 'src/migrations/outcome/evaluate-guest.ts',
    mutants: ["evaluateGuest: reading.kind === 'Present' -> true"],
    reason:
      'It narrows a type. An absent guest has neither a lock nor an HA state, and so counts as settled.',
  },
  {
    file: 'src/migrations/outcome/evaluate-guest.ts',
    mutants: [
      "describeStatus: reading.kind === 'Absent' -> false",
      "hasArrived: request.by === 'HA' -> true",
    ],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/record/migration-record.ts',
    mutants: ['withEntry: entry.id === id -> true'],
    reason: 'It is a shortcut. Without the entry, the rest returns an equal status.',
  },
  {
    file: 'src/migrations/run/continue-run.ts',
    mutants: ['recordWait: scratch.run -> true'],
    reason: 'It narrows a type. Each step that ends the run returns from the caller.',
  },
  {
    file: 'src/policy/evaluation/schedule.ts',
    mutants: ["endOfWait: 'until' in activity -> true"],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/judge-look.ts',
    mutants: ["confirmedHarm: finding.kind === 'Suspect' -> true"],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/judge-look.ts',
    mutants: ['afterWatchedLook: guest.disturbed === true -> false'],
    reason: 'The new entry is a copy of the old one, and so keeps the field.',
  },
  {
    file: 'src/migrations/watch/lost-target.ts',
    mutants: ["checkLostTarget: finding.kind === 'Moved' -> true"],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/watch/look-at-guest.ts',
    mutants: [
      'hasFreshHeartbeat: heartbeatTime !== undefined -> true',
      'isSameProcess: startTime === undefined -> false',
      'readHasBooted: heartbeatTime === undefined -> false',
      'readHasBooted: startTime !== undefined -> true',
      'readOtherCauses: activeTask !== undefined -> true',
    ],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/look-at-guest.ts',
    mutants: ['readRunningFinding: isHarmed(guest) -> true', 'readRunningFinding: isHarmed(guest) -> true'],
    reason: 'They narrow a type. A watched guest has neither `state` nor `detail`.',
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    mutants: ['requestRestart: isHarmed(guest) -> true'],
    reason: 'It narrows a type. Only the entry of a harmed guest gets a stage.',
  },
  {
    file: 'src/migrations/watch/judge-look.ts',
    mutants: ['retreatStep: isHarmed(guest) -> true'],
    reason: NARROWS,
  },
  {
    file: 'src/migrations/watch/node-trust.ts',
    mutants: ['withRepairedStart: incidents -> true'],
    reason: 'A list that is undefined counts as absent.',
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    mutants: ["watchGuests: look.finding.kind === 'Moved' -> true"],
    reason: 'It is a shortcut. A second pass looks only at guests that are due anyway.',
  },
  {
    file: 'src/migrations/watch/watch-guests.ts',
    mutants: ['storeLooks: !isRestarted -> true'],
    reason: 'The start has replaced the entry, and `afterLook` ignores a look at a replaced entry.',
  },
  {
    file: 'src/migrations/watch/weigh-harm.ts',
    mutants: ['withHarm: lastIncident -> true'],
    reason: 'It narrows a type. A possibly harmed guest without an earlier incident has returned above.',
  },
  {
    file: 'src/proxmox/guests/down-cause.ts',
    mutants: ['readHandoverTime: endtime !== undefined -> true'],
    reason: 'It narrows a type. A task that has succeeded has an end.',
  },
  {
    file: 'src/migrations/watch/node-trust.ts',
    mutants: ['hasBootedSince: bootTime !== undefined -> true'],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/migrations/watch/node-trust.ts',
    mutants: ['noGuestsReasonOf: lastIncident -> true'],
    reason: 'It narrows a type. A list with an entry has a last one.',
  },
  {
    file: 'src/maintenance/gates/gate-outcome.ts',
    mutants: ['withGateRetried: gate -> true', 'withGateRetried: node -> true'],
    reason: 'They narrow types. The node is found exactly if the gate is.',
  },
  {
    file: 'src/maintenance/drain/leaving-guests.ts',
    mutants: ['sortUnplanned: unplanned.length === 0 -> false'],
    reason: 'It is a shortcut past a loop over no guests.',
  },
  {
    file: 'src/maintenance/moves/failed-targets.ts',
    mutants: ['lostTarget: degradedNodes.length === 0 -> false'],
    reason: 'It is a shortcut past a search among no nodes.',
  },
  {
    file: 'src/maintenance/moves/failed-targets.ts',
    mutants: ["lostTarget: source?.availability === 'Online' -> true"],
    reason: 'It narrows a type. A guest on any other node has a block, and has returned above.',
  },
  {
    file: 'src/maintenance/drain/plan-guests.ts',
    mutants: [
      'decideOwnGuests: allowsShutdown(spec) -> true',
      'decideOwnGuests: shortage.staying.length === 0 -> false',
      'withExamined: unreadGuests.length === 0 -> false',
    ],
    reason: 'They are shortcuts. With no guest to shut down or to examine, the rest gives the same result.',
  },
  {
    file: 'src/maintenance/drain/room-shortage.ts',
    mutants: ['shortageReason: stuck.length > 0 -> true'],
    reason: 'It saves work. Only the stuck guests get the reason, so without any it is not used.',
  },
  {
    file: 'src/maintenance/drain/room-shortage.ts',
    mutants: ['assessRoom: amountCount > 0 -> true'],
    reason:
      'It is a shortcut. With nothing to free, either nothing is scarce or the guests still do not fit.',
  },
  {
    file: 'src/policy/evaluation/decide-activity.ts',
    mutants: ['dailyLimitWait: limit === undefined -> false'],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/policy/windows.ts',
    mutants: ["nextGap: state.kind === 'Open' -> true", 'isEarlyInWindow: gap === undefined -> false'],
    reason: NARROWS,
  },
  {
    file: 'src/policy/windows.ts',
    mutants: ['isEarlyInWindow: openedAt === undefined -> false'],
    reason: COMPARES_UNDEFINED,
  },
  {
    file: 'src/policy/windows.ts',
    mutants: ['nextGap: state.closes !== undefined -> true', 'isEarlyInWindow: gap -> true'],
    reason: 'It saves work. The result is the same if there is no gap.',
  },
  {
    file: 'src/policy/windows.ts',
    mutants: ['lastOpening: start === 0 -> false'],
    reason: 'A schedule of five fields names no year, so it always has an earlier start.',
  },
  {
    file: 'src/policy/windows.ts',
    mutants: ['describeScheduleFault: faults.length === 0 -> false'],
    reason: 'It only chooses the advice for a rejected schedule whose fields are each valid.',
  },
  {
    file: 'src/commands/plan/compare-outcomes.ts',
    mutants: ["comparePlans: to === 'Cslb' -> true"],
    reason: 'Between two versions with Optimize, it only chooses which is planned first.',
  },
  {
    file: 'src/commands/plan/compare-outcomes.ts',
    mutants: ['comparePlans: earlier.policy -> true'],
    reason: 'A maintenance without a policy inherits the defaults too. Only --proxlb-tags sets them apart.',
  },
  {
    file: 'src/maintenance/reboot/early-boots.ts',
    mutants: ['recordOutsideBoots: startTime === undefined -> false'],
    reason: COMPARES_UNDEFINED,
  },
];
