import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { assessMovability } from '../../balancing/diagnostics/movability.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { readStatisticsDelayMs } from '../../migrations/outcome/settled-statistics.ts';
import { readQuorateInventory } from '../../migrations/quorum.ts';
import type { PolicyUpdate } from '../policy.ts';
import { specDuration } from '../settings.ts';
import { appendLoadSample } from '../status/load-series.ts';
import { withoutPredictions } from '../status/plan-status.ts';
import { acquireClusterAndAdopt } from './adopt-migrations.ts';
import type { Assessment } from './assess-policy.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { measurePolicy } from './plan-policy.ts';
import { propose } from './propose.ts';
import { withRunEffect } from './run-effect.ts';

/**
 * Brings the loads of a policy that a harmed guest has stalled up to date. It leaves the conditions alone, and
 * stores no plan, because none could run.
 *
 * @returns The nodes that are short of memory.
 */
export async function refreshLoads(context: EvaluationContext): Promise<readonly string[]> {
  const { record, clock, runner, planning, scratch } = context;
  const inventory = await readQuorateInventory(context);
  // Only a policy without `lastEvaluationTime` adopts migrations, so this is its last chance.
  const hasAdopted = await acquireClusterAndAdopt(context, inventory);
  if (hasAdopted) return [];
  runner.releaseCluster();
  const { policy } = record;
  const others = context.others();
  const livePlan = await measurePolicy(
    planning,
    { ...policy, inventory, others, isRequested: false },
    scratch,
  );
  const now = clock.now();
  const { evaluation: request } = policy.requests;
  const noHistory = { recentLoads: [], recentMoves: [], cpuShortages: new Map(), isMaintaining: false };
  await record.store((status) =>
    withoutPlan({
      ...recordLoads(context, { livePlan, inventory }, now)(status),
      ...propose(policy, { ...noHistory, livePlan }, now).statusFields,
      ...(request !== undefined && { lastHandledReconcileAt: request }),
    }),
  );
  runner.reportGuests(livePlan, livePlan.plan, inventory.proxmoxTime);
  return livePlan.plan.fullNodes
    .filter(({ resource, isContended }) => resource === 'memory' && !isContended)
    .map(({ name }) => name);
}

/** Records the effect of a command's run if the statistics are fresh already, because the next run may be days away. */
export async function recordRunEffect(context: EvaluationContext): Promise<void> {
  const { policy, store } = context.record;
  if (policy.status.unmeasuredRun === undefined) return;
  const inventory = await readQuorateInventory(context);
  if ((await readStatisticsDelayMs(context, inventory.proxmoxTime)) > 0) return;
  const request = { ...policy, inventory, others: context.others(), isRequested: false };
  const { plan } = await measurePolicy(context.planning, request, context.scratch);
  const reading = { plan, inventory, isMaintaining: context.nodeInMaintenance() !== undefined };
  await store((status) => withRunEffect(status, policy, reading));
}

/** Records when the cluster was read, the loads that the plan started from, the last run's effect, and how many guests can move. */
export function recordLoads(
  context: EvaluationContext,
  { livePlan, inventory }: Pick<Assessment, 'livePlan' | 'inventory'>,
  now: number,
): PolicyUpdate {
  const lastEvaluationTime = formatTime(now);
  const { policy } = context.record;
  const { spec, status: storedStatus } = policy;
  const loadSeries = appendLoadSample(storedStatus.loadSeries ?? [], {
    timeMs: now,
    nodes: livePlan.plan.nodes,
    drainNodes: spec.placement.drainNodes,
    intervalMs: specDuration(spec.interval, 'spec.interval'),
    migrated: storedStatus.totals?.succeeded ?? 0,
  });
  // A command has not examined enough guests to say how many can move.
  const movability =
    context.runner.kind === 'Operator' && assessMovability(livePlan.cluster, livePlan.settings);
  const fields = { lastEvaluationTime, loadSeries, ...(movability && { movability }) };
  const reading = {
    plan: livePlan.plan,
    inventory,
    isMaintaining: context.nodeInMaintenance() !== undefined,
  };
  return (status) => ({ ...withRunEffect(status, policy, reading), ...fields });
}

/** Removes the plan, and the loads that it predicts. */
export function withoutPlan({ plan: _, nodes, ...status }: BalancePolicyStatus): BalancePolicyStatus {
  return { ...status, ...(nodes && { nodes: nodes.map(withoutPredictions) }) };
}
