import type { ListedMutants } from './compare-survivors.ts';

/**
 * The mutants of the main job that have passed their likeliest killers, which took 0.7 CPU seconds for each. Some
 * are harmless, and slower tests or other suites kill others. An entry stands for all mutants of its name. Shorten
 * this list with a quick test or a reason in harmless.ts, and add nothing to it.
 */
export const UNNOTICED: readonly ListedMutants[] = [
  {
    file: 'src/controllers/balance-policy/policy-reconciler.ts',
    mutants: [
      'runSteps: !notReady -> false',
      'runSteps: !notReady -> true',
      'runSteps: !notReady -> inverted',
      'stallForHarm: describe() === message -> false',
      'stallForHarm: describe() === message -> true',
      'stallForHarm: describe() === message -> inverted',
      "evaluateWhenDue: record.status.activity === 'Migrating' -> true",
      'evaluateWhenDue: await acquireClusterAndAdopt(context) -> true',
      'evaluateWhenDue: await acquireClusterAndAdopt(context) -> inverted',
      "storeActivity: type !== 'Balanced' -> false",
      'currentEvaluation: status.observedGeneration === object.metadata.generation -> false',
      'currentEvaluation: status.observedGeneration === object.metadata.generation -> true',
      'currentEvaluation: status.observedGeneration === object.metadata.generation -> inverted',
      "fail: isOperatorError(error, 'GuestHarmed') -> false",
      'fail: evaluation -> true',
      'fail: record.status.migrations?.length -> false',
    ],
  },
  {
    file: 'src/policy/evaluation/evaluate-policy.ts',
    mutants: [
      'storeEvaluation: acts -> true',
      'storeEvaluation: live.coolingUntil !== undefined -> false',
      'storeEvaluation: live.coolingUntil !== undefined -> true',
      'storeEvaluation: live.coolingUntil !== undefined -> inverted',
      'storeEvaluation: acts -> false',
      'storeEvaluation: acts -> inverted',
      'storeEvaluation: balancingResources -> true',
    ],
  },
  {
    file: 'src/policy/evaluation/assess-policy.ts',
    mutants: ['assessPolicy: context.sharesUserWithAdmins -> true'],
  },
  {
    file: 'src/policy/evaluation/propose.ts',
    mutants: [
      "propose: result.kind === 'Balanced' -> true",
      'propose: migrations.length === 0 -> true',
      "newProposal: spec.mode === 'Approve' -> false",
      "newProposal: spec.mode === 'Approve' -> true",
      "newProposal: spec.mode === 'Approve' -> inverted",
    ],
  },
  {
    file: 'src/policy/evaluation/approval.ts',
    mutants: ['planAwaitingApproval: generationOf(plan) !== generation -> true'],
  },
  {
    file: 'src/policy/evaluation/decide-activity.ts',
    mutants: [
      'windowClosing: now > deadline -> true',
      'stabilizing: isBalancing(policy) -> false',
      'stabilizing: windowMs > 0 -> true',
    ],
  },
  {
    file: 'src/migrations/run/continue-run.ts',
    mutants: ['startMigrations: !first.isOnTrial -> true'],
  },
];
