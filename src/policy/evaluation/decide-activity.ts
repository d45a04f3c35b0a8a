import { LASTING_FRACTION } from '../../balancing/load/average-load.ts';
import { isUrgentPlan } from '../../balancing/model/plan.ts';
import { liveCooldowns, MAX_COOLDOWNS } from '../../migrations/record/cooldowns.ts';
import { nextDailyMigration } from '../../migrations/record/daily-migrations.ts';
import { failureBackoff } from '../../migrations/record/failure-backoff.ts';
import { isBalancing, type Policy } from '../policy.ts';
import { mismatchedApproval } from '../requests.ts';
import { balanceSettings, specDuration } from '../settings.ts';
import type { Activity } from '../status/activity.ts';
import { windowState } from '../windows.ts';
import type { Assessment } from './assess-policy.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { Proposal } from './propose.ts';

export interface ActivityInput extends Assessment {
  readonly proposal: Proposal;
  /** When the stabilization window starts, on the operator's clock. */
  readonly imbalancedSince: number;
}

/** Returns the first reason not to execute the plan, or `Acting` if there is none. */
export function decideActivity(context: EvaluationContext, input: ActivityInput): Activity {
  const blocked = blockingActivity(context, input);
  if (blocked) return blocked;
  // Only one object at a time may migrate guests in a cluster. Acquire that right after the checks above, so
  // that a blocked policy does not lock out other objects.
  const by = context.host?.acquireCluster();
  if (by !== undefined) return { kind: 'ClusterHeld', by };
  const { untrackedMigrations } = input;
  const { coolingUntil } = input.live;
  const tasks = untrackedMigrations.map(({ vmid, upid }) => `guest ${vmid} (${upid})`);
  if (tasks.length > 0) return { kind: 'ForeignMigrations', user: context.proxmox.user, tasks };
  if (coolingUntil !== undefined) return { kind: 'CoolingDown', until: coolingUntil };
  return { kind: 'Acting' };
}

function blockingActivity(context: EvaluationContext, input: ActivityInput): Activity | undefined {
  const { proposal, inventory } = input;
  const policy = context.record.policy;
  const { spec, status } = policy;
  const now = context.clock.now();
  // Parse `spec.windows` first, so that an invalid window is reported even in a dry run.
  const window = windowState(spec.windows, now);
  if (spec.suspend) return { kind: 'Suspended' };
  if (spec.mode === 'DryRun') return { kind: 'DryRun' };
  const backoff = failureBackoff(status, inventory.proxmoxTime);
  if (backoff) return { kind: 'MigrationsFailing', ...backoff };
  if (liveCooldowns(status, now).length >= MAX_COOLDOWNS) return { kind: 'CooldownsFull' };
  if (window.kind === 'Closed') return { kind: 'OutsideWindow', opens: window.opens };
  const node = context.host?.nodeInMaintenance();
  if (node) return { kind: 'NodeMaintenance', by: node.by, node: node.name };
  if (proposal.migrations.length === 0) return dailyLimitReached(policy, proposal, now);
  return stabilizing(policy, input, now) ?? awaitingApproval(context, proposal);
}

function dailyLimitReached(
  { spec, status }: Policy,
  { latestPlan }: Proposal,
  now: number,
): Activity | undefined {
  const limit = spec.maxMigrationsPerDay;
  if (limit === undefined || !latestPlan.countsTowardsDailyLimit) return undefined;
  const until = nextDailyMigration(status, limit, now);
  return until > now ? { kind: 'DailyLimitReached', limit, until } : undefined;
}

function stabilizing(
  policy: Policy,
  { proposal, imbalancedSince }: ActivityInput,
  now: number,
): Activity | undefined {
  // In a balanced cluster, a plan only repairs preferred rules. There is no imbalance that could pass.
  if (
    isUrgentPlan(proposal.latestPlan) ||
    proposal.latestPlan.result.kind === 'Balanced' ||
    isBalancing(policy)
  )
    return undefined;
  const windowMs = specDuration(policy.spec.stabilization.window, 'spec.stabilization.window');
  const until = Math.max(
    windowMs > 0 ? imbalancedSince + windowMs : now,
    proposal.latestPlan.imbalanceIsNew
      ? now + LASTING_FRACTION * balanceSettings(policy.spec).loadWindowMs
      : now,
  );
  return until > now ? { kind: 'Stabilizing', until } : undefined;
}

function awaitingApproval(
  { record: { policy }, host }: EvaluationContext,
  proposal: Proposal,
): Activity | undefined {
  if (policy.spec.mode !== 'Approve' || proposal.approved) return undefined;
  const mismatchedPlanId = mismatchedApproval(policy, proposal.id);
  return {
    kind: 'AwaitingApproval',
    command: host?.approveCommand(proposal.id),
    planId: proposal.id,
    expires: proposal.expires,
    ...(mismatchedPlanId === undefined ? {} : { stray: mismatchedPlanId }),
  };
}
