import type { MutationScope } from './run-mutants.ts';

/** The files in which the main job and each safety guard decide, and the unit tests that have to notice a change there. */
export const AREAS: Readonly<Record<string, MutationScope>> = {
  'main-job': {
    sources: [
      'src/operator/controllers/balance-policy/policy-reconciler.ts',
      'src/operator/controllers/balance-policy/reporting.ts',
      'src/policy/evaluation/schedule.ts',
      'src/policy/evaluation/evaluate-policy.ts',
      'src/policy/evaluation/assess-policy.ts',
      'src/policy/evaluation/propose.ts',
      'src/policy/evaluation/approval.ts',
      'src/policy/evaluation/continuation.ts',
      'src/policy/evaluation/expired-records.ts',
      'src/policy/evaluation/halfway-guests.ts#followHalfwayGuests',
      'src/policy/evaluation/decide-activity.ts',
      'src/policy/stop-reason.ts',
      'src/migrations/follow-migrations.ts',
      'src/migrations/grace-period.ts',
      'src/migrations/quorum.ts',
      'src/migrations/run/run.ts',
      'src/migrations/run/continue-run.ts',
      'src/migrations/run/run-order.ts',
      'src/migrations/run/preflight.ts',
      'src/migrations/run/request-migration.ts',
      'src/migrations/send-once.ts',
      'src/migrations/outcome/settle-migrations.ts',
      'src/migrations/outcome/read-findings.ts',
      'src/migrations/outcome/lost-response.ts',
      'src/migrations/outcome/evaluate-migration.ts',
      'src/migrations/outcome/evaluate-guest.ts',
      'src/migrations/outcome/arrival.ts',
      'src/migrations/outcome/record-outcome.ts',
      'src/migrations/record/migration-record.ts',
    ],
    tests: [
      'test/unit/guards/{bulk-shutdown,emptied-node,later-evaluations,maintenance-limits,pauses,planning-limits}.test.ts',
      'test/unit/guards/{busy-target,kept-relief,obstacles,preflight,reported-state,running-plan,stored-status,waiting-relief}.test.ts',
      'test/unit/operator/controllers/balance-policy/**/*.test.ts',
      'test/unit/migrations/{outcome,record,run}/*.test.ts',
      'test/unit/policy/evaluation/*.test.ts',
    ],
  },
  cslb: {
    sources: [
      'src/balancing/cslb/best-moves.ts',
      'src/balancing/cslb/cheaper-moves.ts',
      'src/balancing/cslb/copy-cost.ts',
      'src/balancing/cslb/cslb.ts#planCslb,chooseByUse,chooseByLoadAverage,needsRelief,createContext,indexAfter',
      'src/balancing/cslb/full-nodes.ts',
      'src/balancing/cslb/moves.ts',
      'src/balancing/cslb/original-moves.ts',
      'src/balancing/cslb/real-use.ts',
      'src/balancing/cslb/weighing.ts',
      'src/balancing/cslb/weight.ts',
      'src/balancing/load/average-cpu.ts',
      'src/balancing/load/saturated-samples.ts',
    ],
    tests: [
      'test/unit/balancing/cslb/*.test.ts',
      'test/unit/balancing/constraints/{committed-memory,overcommitment,target-limits,unknown-copies}.test.ts',
      'test/unit/balancing/load/{average-cpu,minimum-gain,saturated-samples}.test.ts',
      'test/unit/balancing/stages/{repeat-rounds,spare-containers}.test.ts',
    ],
  },
  'waiting-plan': {
    sources: [
      'src/policy/evaluation/review-plan.ts',
      'src/policy/evaluation/replay-plan.ts',
      'src/policy/evaluation/waiting-plan.ts',
      'src/policy/evaluation/kept-relief.ts',
      'src/balancing/model/plan-basis.ts#cpuReliefNodes',
    ],
    tests: [
      'test/unit/policy/evaluation/{plan-obstacles,review-plan,waiting-plan}.test.ts',
      'test/unit/balancing/stages/saturated-rounds.test.ts',
      'test/unit/guards/{kept-relief,waiting-relief}.test.ts',
      'test/unit/operator/controllers/balance-policy/evaluation/approval.test.ts',
    ],
  },
  watch: {
    sources: [
      'src/migrations/outcome/guest-state.ts',
      'src/migrations/watch/check-retreat.ts',
      'src/migrations/watch/own-doing.ts',
      'src/migrations/watch/watch-record.ts',
      'src/migrations/watch/watch-state.ts',
      'src/migrations/watch/watched-migrations.ts',
      'src/migrations/watch/judge-look.ts',
      'src/migrations/watch/locate-guest.ts',
      'src/migrations/watch/look-at-guest.ts',
      'src/migrations/watch/lost-target.ts',
      'src/migrations/watch/watch-guests.ts',
      'src/migrations/watch/weigh-harm.ts',
    ],
    tests: ['test/unit/migrations/watch/*.test.ts', 'test/unit/migrations/outcome/guest-state.test.ts'],
  },
  'crash-or-stop': {
    sources: [
      'src/proxmox/guests/down-cause.ts',
      'src/proxmox/nodes/shutdowns.ts',
      'src/proxmox/tasks/power-tasks.ts',
    ],
    tests: [
      'test/unit/proxmox/guests/down-cause.test.ts',
      'test/unit/proxmox/nodes/{interrupted-guests,power-history}.test.ts',
      'test/unit/proxmox/recorded-tasks.test.ts',
    ],
  },
  canary: {
    sources: [
      'src/maintenance/status/harm.ts',
      'src/migrations/watch/node-trust.ts',
      'src/migrations/watch/awaited-guests.ts',
    ],
    tests: ['test/unit/migrations/watch/*.test.ts', 'test/unit/maintenance/status/harm.test.ts'],
  },
  gates: {
    sources: [
      'src/api/gates.ts',
      'src/maintenance/gates/gate-outcome.ts',
      'src/maintenance/choose-step.ts#awaitBoot,stepOfActiveNode',
    ],
    tests: ['test/unit/api/gates.test.ts', 'test/unit/maintenance/{gate-outcome,choose-step}.test.ts'],
  },
  fitness: {
    sources: [
      'src/maintenance/checks/fitness.ts',
      'src/maintenance/state/node-defects.ts',
      'src/proxmox/nodes/node-fitness.ts',
    ],
    tests: [
      'test/unit/maintenance/{checks/fitness,state/node-defects}.test.ts',
      'test/unit/proxmox/nodes/node-fitness.test.ts',
    ],
  },
  shutdown: {
    sources: [
      'src/maintenance/drain/decide-drain.ts',
      'src/maintenance/moves/failed-targets.ts#lostTarget',
      'src/maintenance/drain/guest-fate.ts',
      'src/maintenance/drain/leaving-guests.ts#guestsOn,sortGuests,sortUnplanned',
      'src/maintenance/drain/own-guests.ts',
      'src/maintenance/drain/plan-guests.ts',
      'src/maintenance/drain/room-for-ha.ts',
      'src/maintenance/drain/room-shortage.ts',
      'src/maintenance/drain/shutdown-consent.ts',
    ],
    tests: [
      'test/unit/maintenance/drain/{cache-advice,decide-drain,guest-fate,guest-remedies,least-downtime,maintenance-mode}.test.ts',
      'test/unit/maintenance/moves/failed-targets.test.ts',
      'test/unit/maintenance/drain/{ha-targets,long-copies,plan-guests,room-for-ha,room-shortage,shutdown-consent}.test.ts',
    ],
  },
  'last-check': {
    sources: [
      'src/maintenance/reboot/request-reboot.ts#preflight,whyNotEmpty,movedByHa',
      'src/proxmox/nodes/reboot.ts#readRunningGuests',
    ],
    tests: [
      'test/unit/maintenance/reboot/{describe-reboot,last-check}.test.ts',
      'test/unit/proxmox/nodes/reboot.test.ts',
    ],
  },
  returns: {
    sources: [
      'src/api/node-states.ts#entryState',
      'src/maintenance/return/busy-guests.ts',
      'src/maintenance/moves/give-up-timer.ts',
      'src/maintenance/return/moved-guests.ts',
      'src/maintenance/return/plan-return.ts',
      'src/maintenance/return/return-guests.ts',
      'src/maintenance/return/return-state.ts',
      'src/maintenance/return/return-step.ts',
      'src/maintenance/return/finish-return.ts',
      'src/maintenance/return/requested-return.ts',
      'src/maintenance/return/return-waits.ts',
      'src/maintenance/state/drain-timer.ts#timerStart,hasTimedOut,withReturnTime',
      'src/maintenance/state/node-entries.ts#interruptedReturn',
    ],
    tests: [
      'test/unit/api/node-states.test.ts',
      'test/unit/maintenance/return/{ha-guests,moved-guests,requested-return,return-guests,return-order,return-steps,return-timer}.test.ts',
    ],
  },
  'failed-migrations': {
    sources: [
      'src/migrations/record/cooldowns.ts',
      'src/migrations/record/failing-targets.ts',
      'src/migrations/record/failure-backoff.ts',
      'src/migrations/record/recent-failures.ts',
      'src/migrations/plan/failed-targets-last.ts',
      'src/balancing/model/recent-failures.ts',
      'src/balancing/stages/after-failures.ts',
      'src/policy/evaluation/backoff-note.ts',
      'src/policy/status/exchange-notes.ts',
      'src/maintenance/moves/failure-wait.ts',
    ],
    tests: [
      'test/unit/migrations/record/{cooldowns,failing-targets,failure-backoff,recent-failures}.test.ts',
      'test/unit/migrations/plan/failed-targets-last.test.ts',
      'test/unit/policy/evaluation/{backoff-note,schedule}.test.ts',
      'test/unit/policy/status/exchange-notes.test.ts',
      'test/unit/balancing/stages/after-failures.test.ts',
      'test/unit/maintenance/moves/failure-wait.test.ts',
      'test/unit/guards/{later-evaluations,maintenance-limits,pauses,stored-status}.test.ts',
    ],
  },
  'ha-advice': {
    sources: [
      'src/maintenance/drain/ha-ways-out.ts',
      'src/maintenance/preview/summarize-preview.ts#waysOf',
      'src/maintenance/state/ha-advice.ts',
    ],
    tests: ['test/unit/maintenance/drain/{failback-command,ha-advice}.test.ts'],
  },
  'target-limits': {
    sources: [
      'src/balancing/constraints/target-limits.ts',
      'src/balancing/constraints/limit-check.ts',
      'src/balancing/constraints/committed-memory.ts',
      'src/balancing/constraints/overcommitment.ts#eventualMemoryBytes,containerNeedBytes',
      'src/balancing/review/end-of-plan.ts',
    ],
    tests: [
      'test/unit/balancing/stages/saturated-rounds.test.ts',
      'test/unit/balancing/constraints/{committed-budgets,committed-memory,limit-check,target-limits}.test.ts',
      'test/unit/balancing/review/end-of-plan.test.ts',
    ],
  },
  'guest-history': {
    sources: [
      'src/proxmox/loads/dormant-guests.ts',
      'src/proxmox/loads/guest-past.ts',
      'src/proxmox/loads/last-run.ts',
    ],
    tests: ['test/unit/proxmox/loads/{dormant-guests,last-run}.test.ts'],
  },
  'nightly-routines': {
    sources: ['src/migrations/due-backups.ts', 'src/proxmox/nodes/often-off-nodes.ts'],
    tests: [
      'test/unit/migrations/{backup-rounds,due-backups}.test.ts',
      'test/unit/proxmox/nodes/often-off-nodes.test.ts',
    ],
  },
  windows: {
    sources: [
      // The functions that fill a cache are left out, because their mutants would outlast their turn.
      'src/policy/windows.ts#windowState,lastOpening,nextGap,isEarlyInWindow,planWaits,earliestOpenTime,endOfNextWindow,parseWindow,describeScheduleFault',
      'src/maintenance/drain/backup-windows.ts',
    ],
    tests: ['test/unit/policy/windows.test.ts', 'test/unit/maintenance/drain/backup-windows.test.ts'],
  },
  findings: {
    sources: ['src/policy/evaluation/findings.ts', 'src/policy/evaluation/verdict.ts'],
    tests: ['test/unit/policy/evaluation/findings.test.ts'],
  },
  'run-effect': {
    sources: [
      'src/policy/evaluation/run-effect.ts',
      'src/presentation/history-totals.ts#hasUnknownDowntime,describeTotals,describeEffect',
    ],
    tests: [
      'test/unit/policy/evaluation/run-effect.test.ts',
      'test/unit/presentation/history-totals.test.ts',
    ],
  },
  comparison: {
    sources: ['src/commands/plan/compare-outcomes.ts'],
    tests: ['test/unit/commands/{compare-outcomes,plan-forecast}.test.ts'],
  },
  prediction: {
    sources: ['src/balancing/prediction/predicted-cluster.ts'],
    tests: ['test/unit/balancing/prediction/predicted-cluster.test.ts'],
  },
  'early-boots': {
    sources: ['src/maintenance/reboot/early-boots.ts'],
    tests: ['test/unit/maintenance/reboot/outside-boots.test.ts'],
  },
  'unsized-disks': {
    sources: [
      'src/balancing/constraints/volumes.ts#countsUnsizedDisks,unsizedDisks,neededBytes,unsizedObstacles',
      'src/maintenance/drain/guessed-disks.ts',
    ],
    tests: ['test/unit/balancing/constraints/{unknown-copies,volumes}.test.ts'],
  },
  'failed-starts': {
    sources: ['src/proxmox/tasks/failed-start.ts#listFailedStarts,lastFailure'],
    tests: ['test/unit/proxmox/failed-start.test.ts'],
  },
  'tried-kernels': {
    sources: ['src/maintenance/state/tried-kernels.ts'],
    tests: ['test/unit/maintenance/tried-kernels.test.ts'],
  },
  identity: {
    sources: [
      'src/proxmox/access/identity.ts#isIdentityOf',
      'src/proxmox/access/identity.ts#withConfirmedChange',
      'src/operator/coordination/cluster-change.ts',
      'src/commands/init/destination.ts',
    ],
    tests: [
      'test/unit/proxmox/access/identity.test.ts',
      'test/unit/operator/coordination/cluster-change.test.ts',
      'test/unit/commands/init/destination.test.ts',
    ],
  },
  'daily-limit': {
    sources: ['src/balancing/stages/daily-limit.ts', 'src/migrations/record/daily-migrations.ts'],
    tests: [
      'test/unit/balancing/stages/daily-limit.test.ts',
      'test/unit/migrations/record/daily-migrations.test.ts',
    ],
  },
};
