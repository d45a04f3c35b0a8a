import type { BalancePolicySpec, PlanStatus } from '../../../api/generated/balance-policy.ts';
import type { Plan, PlannedMigration } from '../../../balancing/plan.ts';
import { whyNoLongerPossible } from '../../../balancing/recheck.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import type { LivePlan } from '../../../migrations/plan/plan-migrations.ts';
import { MOST_PLANNED_COMPANIONS, withinCompanions } from '../../../migrations/record/companions.ts';
import { planId } from '../../../migrations/run/run.ts';
import type { Policy } from '../policy.ts';
import { isApproved } from '../requests.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import { type PlanFigures, planFigures } from '../status/policy-figures.ts';
import { frozenPlan, movesOf } from './approval.ts';

/** What an evaluation found, and the one plan that may run after it. */
export interface Proposal {
  /** The state of the cluster, and the plan for it. */
  readonly found: Plan;
  /** As they are stored, with the plan that may run; without a plan when there is nothing to do. */
  readonly figures: PlanFigures;
  /** Of that plan. */
  readonly id: string;
  readonly migrations: readonly PlannedMigration[];
  readonly approved: boolean;
  /** When it has waited too long for approval, milliseconds since the epoch. */
  readonly expires: number;
}

/** Proposes the plan that waits for approval as long as it is possible, and otherwise the new one. */
export function propose(policy: Policy, live: LivePlan, now: number): Proposal {
  const { spec, generation } = policy;
  const { plan, rested, settings } = live;
  // A stored plan without all of its migrations could not be approved. The next one has the others.
  const storable = withinCompanions(plan.migrations, MOST_PLANNED_COMPANIONS);
  const found = spec.mode === 'Approve' ? { ...plan, migrations: storable } : plan;
  const time = formatTime(now);
  const id = planId(policy.uid, generation, time, found.migrations);
  const figures = planFigures(found, id, time);
  const isDone = found.balanced === true && found.migrations.length === 0;
  const frozen = isDone ? undefined : frozenPlan(policy, now);
  const isUndecided = found.undecided !== undefined;
  const moves = frozen ? movesOf(frozen.plan) : [];
  if (frozen && (isUndecided || moves.some((move) => !whyNoLongerPossible(move, rested, settings)))) {
    return {
      found,
      figures: { ...figures, plan: withSpec(frozen.plan, spec) },
      id: frozen.plan.id,
      // Nothing migrates while too little is known of the cluster, but the next evaluation may know more.
      migrations: isUndecided ? [] : moves,
      approved: isApproved(policy, frozen.plan),
      expires: frozen.expires,
    };
  }
  return {
    found,
    figures: { ...figures, ...(figures.plan && { plan: withSpec(figures.plan, spec) }) },
    id,
    migrations: found.migrations,
    approved: false,
    expires: now + specDuration(spec.approvalTimeout, 'spec.approvalTimeout'),
  };
}

/** Only a plan that waits for approval has to outlast a change of the generation. */
function withSpec(plan: PlanStatus, spec: BalancePolicySpec): PlanStatus {
  return spec.mode === 'Approve' ? { ...plan, specDigest: specDigest(spec) } : plan;
}
