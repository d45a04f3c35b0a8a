import {
  type ConditionUpdate,
  failedConditions,
  initialConditions,
} from '../../../src/api/condition-updates.ts';
import { outcomeOfError } from '../../../src/api/error-outcomes.ts';
import { planCslb } from '../../../src/balancing/cslb/cslb.ts';
import type { Plan } from '../../../src/balancing/model/plan.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import type { Activity } from '../../../src/policy/status/activity.ts';
import { ruleConflictIn } from '../../../src/policy/status/placement-messages.ts';
import {
  evaluatedConditions,
  migratingConditions,
  nothingStartedConditions,
  POLICY_CONDITION_TYPES,
  settlingConditions,
} from '../../../src/policy/status/policy-conditions.ts';
import { cluster, guest, node, settings } from '../balancing/cluster-model.ts';
import { runningEntry } from '../policies/demo-policy.ts';
import type { ArgoCdHealth } from '../third-party/argo-cd-health.ts';
import type { KStatus } from '../third-party/kstatus.ts';

function planOf(loads: readonly number[], unknown = 0): Plan {
  const names = loads.map((_, index) => `pve${index + 1}`);
  const lost = Array.from({ length: unknown }, (_, index) => ({
    name: `lost${index + 1}`,
    availability: 'Unknown' as const,
    uptimeSeconds: 1,
    detail: 'it does not answer',
  }));
  const guests = names.flatMap((name, index) =>
    [0, 1, 2].map((each) => guest(100 + 10 * index + each, name)),
  );
  const nodes = [
    ...names.map((name, index) => node(name, { load: loads[index] ?? 0, cpuThreads: 16 })),
    ...lost,
  ];
  return planCslb(cluster({ nodes, guests }), settings());
}

export const unseenPolicy = initialConditions('Nothing is known yet.', POLICY_CONDITION_TYPES);
export const balanced = planOf([4, 4, 4]);
export const imbalanced = planOf([2, 2, 14, 2, 2]);
const exhausted = planOf([12, 14]);
const undecided = planOf([4], 3);
const problem = { reason: 'DataIncomplete', message: 'Node pve9 is left out of the plan.' } as const;
export const acting: Activity = { kind: 'Acting' };

export function failedPolicy(
  code: ConstructorParameters<typeof OperatorError>[0],
): readonly ConditionUpdate[] {
  return failedConditions(outcomeOfError(new OperatorError(code, 'It is so.')), POLICY_CONDITION_TYPES);
}

export const CONFLICT = {
  subject: "rule 'db'",
  kind: 'Conflict',
  reason: 'has 4 guests for 3 nodes',
} as const;
const unnamed = { subject: "rule 'web'", kind: 'NoGuests', reason: 'names no guest' } as const;
/** A plan with a rule that cannot be satisfied. */
export const contradictory: Plan = { ...imbalanced, problems: [CONFLICT] };
const STALLED = ruleConflictIn(contradictory);

export const IN_FLIGHT = [runningEntry(100), runningEntry(101)];
export const OVERDUE = [runningEntry(100, { state: 'Overdue' }), runningEntry(101)];
export const RUN = { remaining: imbalanced.migrations.slice(0, 1) };

/**
 * The expected Ready, Balanced and DataComplete conditions in each situation, and the health in kstatus and
 * Argo CD.
 */
export const POLICY_SITUATIONS: readonly (readonly [
  string,
  readonly ConditionUpdate[],
  {
    readonly Ready: string;
    readonly Balanced: string;
    readonly DataComplete?: string;
    readonly kstatus: KStatus;
    readonly argoCd: ArgoCdHealth;
  },
])[] = [
  [
    'not evaluated yet',
    unseenPolicy,
    {
      Ready: 'Unknown Progressing',
      Balanced: 'Unknown Progressing',
      DataComplete: 'Unknown Progressing',
      kstatus: 'InProgress',
      argoCd: 'Progressing',
    },
  ],
  [
    'balanced',
    evaluatedConditions(balanced, acting, undefined),
    {
      Ready: 'True Balanced',
      Balanced: 'True Balanced',
      DataComplete: 'True DataComplete',
      kstatus: 'Current',
      argoCd: 'Healthy',
    },
  ],
  [
    'about to migrate',
    evaluatedConditions(imbalanced, acting, undefined),
    {
      Ready: 'True Migrating',
      Balanced: 'False Migrating',
      DataComplete: 'True DataComplete',
      kstatus: 'Current',
      argoCd: 'Healthy',
    },
  ],
  [
    'about to migrate what its rules leave',
    evaluatedConditions(contradictory, acting, undefined),
    { Ready: 'False RuleConflict', Balanced: 'False Migrating', kstatus: 'Failed', argoCd: 'Degraded' },
  ],
  [
    'balanced, with a rule that cannot be kept',
    evaluatedConditions({ ...balanced, problems: [CONFLICT] }, acting, undefined),
    { Ready: 'False RuleConflict', Balanced: 'True Balanced', kstatus: 'Failed', argoCd: 'Degraded' },
  ],
  [
    'suspended, with a rule that cannot be kept',
    evaluatedConditions(contradictory, { kind: 'Suspended' }, undefined),
    { Ready: 'False RuleConflict', Balanced: 'False Imbalanced', kstatus: 'Failed', argoCd: 'Degraded' },
  ],
  [
    'balanced, with a rule about nobody',
    evaluatedConditions({ ...balanced, problems: [unnamed] }, acting, undefined),
    { Ready: 'True Balanced', Balanced: 'True Balanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'waiting for its load history',
    evaluatedConditions(
      { ...balanced, result: { kind: 'Undecided', reason: 'It is short', awaitsLoadHistory: true } },
      acting,
      undefined,
    ),
    { Ready: 'True Stabilizing', Balanced: 'Unknown Stabilizing', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'missing too many nodes to judge its rules',
    evaluatedConditions({ ...undecided, problems: [CONFLICT] }, acting, problem),
    {
      Ready: 'False DataIncomplete',
      Balanced: 'Unknown DataIncomplete',
      kstatus: 'InProgress',
      argoCd: 'Degraded',
    },
  ],
  [
    'migrating, with a rule that cannot be kept',
    [
      ...evaluatedConditions(contradictory, acting, undefined),
      ...migratingConditions(IN_FLIGHT, RUN, STALLED),
    ],
    { Ready: 'False RuleConflict', Balanced: 'False Migrating', kstatus: 'Failed', argoCd: 'Degraded' },
  ],
  [
    'out of what CSLB can do',
    evaluatedConditions(exhausted, acting, undefined),
    {
      Ready: 'True StrategyExhausted',
      Balanced: 'False StrategyExhausted',
      kstatus: 'Current',
      argoCd: 'Healthy',
    },
  ],
  [
    'suspended',
    evaluatedConditions(imbalanced, { kind: 'Suspended' }, undefined),
    { Ready: 'True Suspended', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Suspended' },
  ],
  [
    'a dry run',
    evaluatedConditions(imbalanced, { kind: 'DryRun' }, undefined),
    { Ready: 'True DryRun', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'a dry run of a balanced cluster',
    evaluatedConditions(balanced, { kind: 'DryRun' }, undefined),
    { Ready: 'True DryRun', Balanced: 'True Balanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'held off by another policy',
    evaluatedConditions(imbalanced, { kind: 'ClusterHeld', by: 'lab/other', hasPrecedence: true }, undefined),
    { Ready: 'True ClusterHeld', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'failing again and again',
    evaluatedConditions(imbalanced, { kind: 'MigrationsFailing', failures: 3, until: 0 }, undefined),
    {
      Ready: 'False MigrationsFailing',
      Balanced: 'False Imbalanced',
      kstatus: 'InProgress',
      argoCd: 'Degraded',
    },
  ],
  [
    'without room for cooldowns',
    evaluatedConditions(imbalanced, { kind: 'CooldownsFull' }, undefined),
    { Ready: 'False CooldownsFull', Balanced: 'False Imbalanced', kstatus: 'InProgress', argoCd: 'Degraded' },
  ],
  [
    'outside its windows',
    evaluatedConditions(imbalanced, { kind: 'OutsideWindow', opens: 0 }, undefined),
    { Ready: 'True OutsideWindow', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'waiting for the imbalance to last',
    evaluatedConditions(imbalanced, { kind: 'Stabilizing', until: 0 }, undefined),
    { Ready: 'True Stabilizing', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'waiting for approval',
    evaluatedConditions(
      imbalanced,
      {
        kind: 'AwaitingApproval',
        command:
          'kubectl annotate --overwrite --field-manager cslb -n proxmox bpol lab pve-cslb.io/approve=1-a',
        planId: '1-a',
        expires: 0,
      },
      undefined,
    ),
    { Ready: 'True AwaitingApproval', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'with guests that rest',
    evaluatedConditions(exhausted, { kind: 'CoolingDown', until: 0 }, undefined),
    { Ready: 'True CoolingDown', Balanced: 'False CoolingDown', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'disturbed by others of the same user',
    evaluatedConditions(
      imbalanced,
      { kind: 'ForeignMigrations', user: 'u@pve!t', tasks: [{ vmid: 101, upid: 'UPID' }] },
      undefined,
    ),
    {
      Ready: 'False ForeignMigrations',
      Balanced: 'False Imbalanced',
      kstatus: 'InProgress',
      argoCd: 'Degraded',
    },
  ],
  [
    'missing a node',
    evaluatedConditions(balanced, acting, problem),
    {
      Ready: 'True Balanced',
      Balanced: 'Unknown DataIncomplete',
      DataComplete: 'False DataIncomplete',
      kstatus: 'Current',
      argoCd: 'Healthy',
    },
  ],
  [
    'missing too many nodes',
    evaluatedConditions(undecided, acting, problem),
    {
      Ready: 'False DataIncomplete',
      Balanced: 'Unknown DataIncomplete',
      DataComplete: 'False DataIncomplete',
      kstatus: 'InProgress',
      argoCd: 'Degraded',
    },
  ],
  [
    'migrating',
    migratingConditions(IN_FLIGHT, RUN),
    { Ready: 'True Migrating', Balanced: 'False Migrating', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'overdue',
    migratingConditions(OVERDUE, RUN),
    {
      Ready: 'False MigrationsOverdue',
      Balanced: 'False Migrating',
      kstatus: 'InProgress',
      argoCd: 'Degraded',
    },
  ],
  [
    'settling',
    settlingConditions(),
    { Ready: 'True Settling', Balanced: 'False Settling', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'unable to begin anything',
    nothingStartedConditions(),
    { Ready: 'True Imbalanced', Balanced: 'False Imbalanced', kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'failing for a while',
    failedPolicy('Unreachable'),
    {
      Ready: 'False Unreachable',
      Balanced: 'Unknown Unreachable',
      DataComplete: 'Unknown Unreachable',
      kstatus: 'InProgress',
      argoCd: 'Degraded',
    },
  ],
  [
    'waiting for a quorum',
    failedPolicy('NotQuorate'),
    { Ready: 'False NotQuorate', Balanced: 'Unknown NotQuorate', kstatus: 'InProgress', argoCd: 'Degraded' },
  ],
  [
    'waiting for a person',
    failedPolicy('ClusterNotFound'),
    {
      Ready: 'False ClusterNotFound',
      Balanced: 'Unknown ClusterNotFound',
      kstatus: 'Failed',
      argoCd: 'Degraded',
    },
  ],
];
