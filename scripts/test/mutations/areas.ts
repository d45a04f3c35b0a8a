import type { MutationScope } from './run-mutants.ts';

/** The files in which each safety guard decides, and the unit tests that have to notice a change there. */
export const AREAS: Readonly<Record<string, MutationScope>> = {
  watch: {
    sources: [
      'src/migrations/outcome/guest-state.ts',
      'src/migrations/record/own-doing.ts',
      'src/migrations/record/watch-record.ts',
      'src/migrations/record/watched-migrations.ts',
      'src/migrations/watch/judge-look.ts',
      'src/migrations/watch/locate-guest.ts',
      'src/migrations/watch/look-at-guest.ts',
      'src/migrations/watch/watch-guests.ts',
      'src/migrations/watch/weigh-harm.ts',
    ],
    tables: ['test/unit/migrations/watch/*.test.ts', 'test/unit/migrations/outcome/guest-state.test.ts'],
  },
  canary: {
    sources: [
      'src/maintenance/state/harm.ts',
      'src/migrations/record/node-trust.ts',
      'src/migrations/watch/awaited-guests.ts',
    ],
    tables: ['test/unit/migrations/watch/*.test.ts', 'test/unit/maintenance/state/harm.test.ts'],
  },
  gates: {
    sources: [
      'src/api/gates.ts',
      'src/maintenance/gates/gate-outcome.ts',
      'src/maintenance/maintenance-step.ts#awaitBoot,stepOfActiveNode',
    ],
    tables: ['test/unit/api/gates.test.ts', 'test/unit/maintenance/{gate-outcome,maintenance-step}.test.ts'],
  },
  fitness: {
    sources: [
      'src/maintenance/state/fitness.ts',
      'src/maintenance/state/node-defects.ts',
      'src/proxmox/nodes/node-fitness.ts',
    ],
    tables: [
      'test/unit/maintenance/state/{fitness,node-defects}.test.ts',
      'test/unit/proxmox/nodes/node-fitness.test.ts',
    ],
  },
  shutdown: {
    sources: [
      'src/maintenance/drain/decide-drain.ts',
      'src/maintenance/drain/failed-targets.ts#lostTarget',
      'src/maintenance/drain/guest-fate.ts',
      'src/maintenance/drain/leaving-guests.ts#guestsOn,sortGuests,sortUnplanned',
      'src/maintenance/drain/own-guests.ts',
      'src/maintenance/drain/plan-guests.ts',
      'src/maintenance/drain/room-shortage.ts',
      'src/maintenance/drain/shutdown-consent.ts',
    ],
    tables: [
      'test/unit/maintenance/drain/{decide-drain,failed-targets,guest-fate,guest-remedies,least-downtime}.test.ts',
      'test/unit/maintenance/drain/{long-copies,plan-guests,room-shortage,shutdown-consent}.test.ts',
    ],
  },
  'daily-limit': {
    sources: [
      'src/balancing/daily-limit.ts',
      'src/migrations/record/daily-migrations.ts',
      'src/policy/evaluation/decide-activity.ts#dailyLimitReached',
    ],
    tables: [
      'test/unit/balancing/daily-limit.test.ts',
      'test/unit/migrations/record/daily-migrations.test.ts',
      'test/unit/policy/evaluation/decide-activity.test.ts',
    ],
  },
};
