import type {
  BalancePolicyStatus,
  BlockedEntry,
  ImbalanceStatus,
  NodeEntry,
  PlanEntry,
  PlanStatus,
} from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { announcedImbalance, wholeJob } from '../../balancing/model/forecast.ts';
import {
  type NodeAssessment,
  type Plan,
  type PlannedLoad,
  type PlannedMigration,
  type SkippedGuest,
  targetsOf,
} from '../../balancing/model/plan.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { formatPercent, oneDecimal } from '../../lib/percent.ts';
import { shorten, shortenMessage } from '../../lib/text/shortened-text.ts';
import {
  companionsField,
  MAX_PLANNED_COMPANIONS,
  movedBytes,
  withinCompanionLimit,
} from '../../migrations/record/companions.ts';
import { storedReason } from '../../migrations/record/migration-record.ts';
import { nodeFailoverStatus } from './node-loss-condition.ts';

/**
 * Converts a plan to status fields. Numbers become strings with one decimal, and lists are truncated to the
 * CRD's limits.
 */

export const MAX_STORED_MIGRATIONS = POLICY_LIMITS['plan.migrations'];

export type PlanStatusFields = Pick<BalancePolicyStatus, 'imbalance' | 'nodes' | 'plan'>;

export function planStatusFields(
  plan: Plan,
  planId: string,
  time: string,
  { isWaiting = false } = {},
): PlanStatusFields {
  const status = planStatus(plan, planId, time);
  const isEmpty = plan.migrations.length === 0 && plan.skipped.length === 0;
  return {
    imbalance: imbalanceStatus(plan),
    nodes: nodeEntries(plan),
    ...(!isEmpty && { plan: isWaiting ? withPredictedImbalance(status, plan) : status }),
  };
}

export function nodeEntries({ nodes, nodeLoss }: Plan): NodeEntry[] {
  return nodes.slice(0, POLICY_LIMITS.nodes).map((node) => {
    const verdict = nodeLoss?.nodes.find(({ name }) => name === node.name);
    return { ...nodeEntry(node), ...(verdict && { failover: nodeFailoverStatus(verdict) }) };
  });
}

/** Gives a plan that waits its predicted imbalance. A rise is stored too, because whoever approves the plan must see it. */
export function withPredictedImbalance(
  { predictedImbalance: _, ...storedPlan }: PlanStatus,
  { predicted: { value } }: Plan,
): PlanStatus {
  return { ...storedPlan, ...(value !== undefined && { predictedImbalance: formatPercent(value) }) };
}

/** Gives a plan that waits the guests that are blocked now. Without data, the last list stands. */
export function withBlockedGuests(storedPlan: PlanStatus, { result, skipped }: Plan): PlanStatus {
  return result.kind === 'Undecided' ? storedPlan : { ...storedPlan, blocked: blockedEntries(skipped) };
}

/** Removes the loads that a plan predicts for a node. */
export function withoutPredictions(node: NodeEntry): NodeEntry {
  const { plannedWeight: _, plannedCpu: __, plannedMemory: ___, ...entry } = node;
  return entry;
}

function imbalanceStatus({ imbalance, strategy, unmet, undrained }: Plan): ImbalanceStatus {
  const { value, tolerance, mean, deviation, resources } = imbalance;
  return {
    ...(value !== undefined && { value: formatPercent(value) }),
    tolerance: formatPercent(tolerance),
    ...(mean !== undefined && { mean: oneDecimal(mean) }),
    ...(deviation !== undefined && { deviation: oneDecimal(deviation) }),
    ...(strategy === 'Optimize' && { unmet: unmet.before }),
    ...(undrained !== undefined && { undrained }),
    ...(resources.length > 0 && {
      resources: resources.map(({ name, spread }) => ({ name, spread: formatPercent(spread) })),
    }),
  };
}

function nodeEntry(node: NodeAssessment): NodeEntry {
  const { name, weight, cpuUsedShare, memoryUsedShare, present, planned, pressure, guests, role } = node;
  const [cpu, memory] = [formatPercent(cpuUsedShare), formatPercent(memoryUsedShare)];
  const presentCpu = formatPercent(present?.cpuUsedShare);
  const presentMemory = formatPercent(present?.memoryUsedShare);
  return {
    name,
    ...(weight !== undefined && { weight }),
    ...(cpuUsedShare !== undefined && { cpu }),
    ...(memoryUsedShare !== undefined && { memory }),
    ...(present && presentCpu !== cpu && { presentCpu }),
    ...(present && presentMemory !== memory && { presentMemory }),
    ...(planned && plannedLoadFields(planned)),
    ...(pressure && {
      memoryPressure: formatPercent(pressure.memory),
      cpuPressure: formatPercent(pressure.cpu),
    }),
    guests,
    role,
  };
}

function plannedLoadFields({ weight, cpuUsedShare, memoryUsedShare }: PlannedLoad): Partial<NodeEntry> {
  return {
    ...(weight !== undefined && { plannedWeight: weight }),
    ...(cpuUsedShare !== undefined && { plannedCpu: formatPercent(cpuUsedShare) }),
    ...(memoryUsedShare !== undefined && { plannedMemory: formatPercent(memoryUsedShare) }),
  };
}

function planStatus(plan: Plan, planId: string, time: string): PlanStatus {
  const { strategy, migrations, countsTowardsDailyLimit } = plan;
  const imbalance = announcedImbalance(plan);
  const moves = withinCompanionLimit(migrations.slice(0, MAX_STORED_MIGRATIONS), MAX_PLANNED_COMPANIONS);
  return {
    id: planId,
    time,
    strategy,
    ...(imbalance !== undefined && { predictedImbalance: formatPercent(imbalance) }),
    migrationCount: migrations.length,
    ...(plan.leavesWork && { leavesWork: true }),
    ...(countsTowardsDailyLimit !== undefined && { countsTowardsDailyLimit }),
    migrations: moves.map(planEntry),
    ...forecastFields(plan),
    blocked: blockedEntries(wholeJob(plan).skipped),
  };
}

function forecastFields(plan: Plan): Pick<PlanStatus, 'laterMigrations' | 'laterPrediction'> {
  if (!plan.forecast?.migrations.length) return {};
  const { migrations, nodes } = plan.forecast;
  const listedMoves = migrations.slice(0, POLICY_LIMITS['plan.laterMigrations']);
  const imbalance = announcedImbalance(wholeJob(plan));
  const targets = targetsOf(migrations);
  const unblocked = blockedEntries(plan.skipped.filter(({ vmid }) => targets.has(vmid)));
  return {
    laterMigrations: withinCompanionLimit(listedMoves, MAX_PLANNED_COMPANIONS).map(planEntry),
    laterPrediction: {
      migrationCount: migrations.length,
      ...(imbalance !== undefined && { imbalance: formatPercent(imbalance) }),
      nodes: nodes
        .slice(0, POLICY_LIMITS.nodes)
        .flatMap(({ name, planned }) => (planned ? { name, ...plannedLoadFields(planned) } : [])),
      ...(unblocked.length > 0 && { unblocked: unblocked.map(({ reason, count }) => ({ reason, count })) }),
    },
  };
}

function planEntry(migration: PlannedMigration): PlanEntry {
  const { vmid, type, name, source, target, companions, purpose } = migration;
  return {
    vmid,
    type,
    name: shorten(name, POLICY_LIMITS['plan.migrations[].name']),
    source,
    target,
    memory: formatBytes(movedBytes(migration)),
    ...companionsField(companions),
    ...(purpose && { purpose: shortenMessage(purpose, POLICY_LIMITS['plan.migrations[].reason']) }),
    reason: shortenMessage(storedReason(migration), POLICY_LIMITS['plan.migrations[].reason']),
  };
}

/** Counts the blocked guests by reason. `skippedGuests` must be sorted by VMID. */
function blockedEntries(skippedGuests: readonly SkippedGuest[]): BlockedEntry[] {
  return [...Map.groupBy(skippedGuests, ({ block }) => block)]
    .sort(([left, some], [right, others]) => others.length - some.length || (left < right ? -1 : 1))
    .slice(0, POLICY_LIMITS['plan.blocked'])
    .map(([reason, guests]) => ({
      reason,
      count: guests.length,
      examples: guests.slice(0, POLICY_LIMITS['plan.blocked[].examples']).map(({ vmid, name }) => ({
        vmid,
        name: shorten(name, POLICY_LIMITS['plan.blocked[].examples[].name']),
      })),
    }));
}

/** Returns the status of the condition `Balanced` for a plan's result. */
export function balancedStatus({ kind }: Plan['result']): 'True' | 'False' | 'Unknown' {
  if (kind === 'Undecided') return 'Unknown';
  return kind === 'Balanced' ? 'True' : 'False';
}
