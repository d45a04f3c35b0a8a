import { findCondition } from '../../../src/api/condition-updates.ts';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../src/balancing/model/plan.ts';
import { NO_OTHER_MIGRATIONS } from '../../../src/migrations/migration-context.ts';
import type { EvaluationContext } from '../../../src/policy/evaluation/evaluation-context.ts';
import { evaluationOf, publishFindings, reportFindings } from '../../../src/policy/evaluation/findings.ts';
import type { Proposal } from '../../../src/policy/evaluation/propose.ts';
import type { Findings } from '../../../src/policy/evaluation/verdict.ts';
import type { Activity } from '../../../src/policy/status/activity.ts';
import { ballast, planWith, steadyNodes, vm } from '../balancing/steady-nodes.ts';
import { policySpec } from './policy-spec.ts';

export const NOW = Date.UTC(2026, 0, 4);
export const BALANCED = planWith(steadyNodes([vm(100, 20), vm(200, 20)]));
/** A plan that moves one guest from pve1 to pve2. */
export const MOVING = planWith(steadyNodes([vm(100, 20), ballast(101, 40), vm(200, 10)]));
export const EXHAUSTED = planWith(steadyNodes([ballast(100, 60), ballast(200, 10)]));

/** What an evaluation has found. By default, a new dry run of the operator has planned one migration. */
export interface Evaluated {
  readonly made?: typeof MOVING;
  readonly plan?: Partial<Plan>;
  readonly cluster?: Partial<Cluster>;
  /** When the first guest that could help may migrate, if all of them are in a cooldown. */
  readonly coolingUntil?: number;
  readonly proposal?: Partial<Record<keyof Proposal, unknown>>;
  readonly activity?: Activity;
  readonly maintainedNode?: string;
  readonly runner?: 'Operator' | 'Command';
  readonly spec?: object;
  /** Further fields of the policy. */
  readonly policy?: object;
  /** The failures of other policies and maintenances. */
  readonly others?: object;
  /** The previous status. */
  readonly before?: Partial<Record<keyof BalancePolicyStatus, unknown>>;
  /** The lists of the guest watch. */
  readonly watch?: object;
  /** Pass one object to several evaluations of the same process. */
  readonly scratch?: object;
}

/** Stores and publishes findings without a controller, and returns the status and the announcements. */
export function reported(given: Evaluated = {}) {
  const { made = MOVING, activity = { kind: 'DryRun' }, runner: kind = 'Operator', scratch = {} } = given;
  const before = (given.before ?? {}) as BalancePolicyStatus;
  const plan = { ...made.plan, ...given.plan };
  const findings = {
    livePlan: {
      ...made,
      plan,
      coolingUntil: given.coolingUntil,
      cluster: { ...made.cluster, ...given.cluster },
    },
    proposal: {
      id: 'new',
      shownPlan: plan,
      latestPlan: plan,
      migrations: plan.migrations,
      basis: { relieves: [] },
      statusFields: {},
      ...given.proposal,
    },
    evaluation: evaluationOf(plan, before.evaluation, NOW),
    activity,
    maintainedNode: given.maintainedNode,
    before,
    inventory: { proxmoxTime: NOW, cluster: made.cluster },
    failingTargets: before.failingTargets ?? [],
    cpuShortages: new Map(),
    seesAllGuests: true,
  } as unknown as Findings;
  /** The arguments of each announcement, by its name. */
  const announced: Record<string, readonly unknown[]> = {};
  const announce = new Proxy(
    {},
    {
      get:
        (_, name) =>
        (...args: readonly unknown[]) =>
          Object.assign(announced, { [name]: args }),
    },
  );
  const policy = { spec: policySpec(given.spec), generation: 1, ...given.policy };
  const contextWith = (status: BalancePolicyStatus) =>
    ({
      record: { policy: { ...policy, status }, status },
      runner: {
        kind,
        retryCommand: 'retry',
        warnings: () => [],
        notes: () => [],
        reportGuests: () => undefined,
      },
      others: () => ({ ...NO_OTHER_MIGRATIONS, ...given.others }),
      guestWatch: { lists: () => given.watch ?? {} },
      announce,
      scratch,
    }) as unknown as EvaluationContext;
  const { plan: _, ...unplanned } = before;
  const status = reportFindings(contextWith(before), findings, NOW)(unplanned);
  publishFindings(contextWith(status), findings, NOW);
  return { status, announced, ready: findCondition(status.conditions, 'Ready')?.message };
}
