import type { BalancePolicySpec, PolicyExclusions } from '../api/generated/balance-policy.ts';
import { followsPveCslb } from '../balancing/load/minimum-gain.ts';
import type { ScopedExclusions } from '../balancing/model/exclusion-kinds.ts';
import { ALL_GOALS } from '../balancing/model/goals.ts';
import type { Placement } from '../balancing/model/placement.ts';
import {
  CONTENTION_THRESHOLD,
  DEFAULT_RELIEVE_ABOVE_CPU,
  DEFAULT_RELIEVE_ABOVE_MEMORY,
  HALFWAY_MEMORY,
  TARGET_MEMORY_LIMIT,
} from '../balancing/model/thresholds.ts';
import { parseBytes } from '../lib/bytes.ts';
import { parseDuration } from '../lib/duration.ts';
import { OperatorError } from '../lib/errors.ts';
import type { MigrationLimits } from '../migrations/migration-context.ts';
import type { PlanSettings } from '../migrations/plan/planning-input.ts';

/**
 * The imbalance that a plan aims for, as a fraction of `spec.tolerance`. With a tolerance of 20%, a plan
 * tries to reduce the imbalance to 10%.
 */
const TARGET_SPREAD_FRACTION = 0.5;

export const DEFAULT_WEIGHTS = { cpu: 40, memory: 60 };
// These defaults are applied here rather than by the CRD, because the strategy Cslb rejects most of the fields, and
// because a value that a user has set is stricter than the same default.
const DEFAULT_LOAD_WINDOW = '15m';
/** The moves of Cslb need neither a day of CPU history nor averages of memory. */
const CURRENT_LOADS = { usesCpuHistory: false, loadWindowMs: 0 };

/** Converts a policy's spec to the planner's settings. Throws `InvalidSpec` for an invalid value. */
export function balanceSettings(spec: Omit<BalancePolicySpec, 'clusterRef' | 'mode'>): PlanSettings {
  const { exclusions, load, migration } = spec;
  const { cpu, memory } = spec.weights ?? DEFAULT_WEIGHTS;
  if (!(cpu >= 0 && memory >= 0 && cpu + memory > 0)) {
    throw new OperatorError(
      'InvalidSpec',
      `weights {cpu: ${cpu}, memory: ${memory}}: must have \`cpu\` or \`memory\` above 0, such as {cpu: 40, memory: 60}.`,
    );
  }
  const isOptimize = spec.strategy === 'Optimize';
  // The CPU history tells short bursts from lasting load. If `load.window` is set, its average is used instead.
  const usesCpuHistory = load?.window === undefined && cpu !== 0;
  const history = {
    usesCpuHistory,
    loadWindowMs: specDuration(load?.window ?? DEFAULT_LOAD_WINDOW, 'spec.load.window'),
  };
  const tolerance = fractionOf(spec.tolerance, 'tolerance');
  // A tolerance of 100% means "enforce rules, but do not balance". It also disables the default thresholds.
  const isBalancingOff = tolerance === 1;
  const relieveAbove = spec.relieveAbove ?? {};
  const unsetThresholds = (['memory', 'cpu'] as const).filter((name) => relieveAbove[name] === undefined);
  const relievesEarly = (name: 'memory' | 'cpu') =>
    usesCpuHistory && !isBalancingOff && unsetThresholds.includes(name);
  const optionalRelief = {
    ...(relievesEarly('cpu') && { contentionThreshold: CONTENTION_THRESHOLD }),
    ...(relievesEarly('memory') && memory > 0 && { relievesTightMemory: true }),
  };
  const minimumGain = fractionOf(spec.stabilization.minimumGain, 'stabilization.minimumGain');
  const { memoryPressure, cpuPressure } = relieveAbove;
  const pressureAbove = {
    ...(memoryPressure && { memory: fractionOf(memoryPressure, 'relieveAbove.memoryPressure') }),
    ...(cpuPressure && { cpu: fractionOf(cpuPressure, 'relieveAbove.cpuPressure') }),
  };
  return {
    strategy: spec.strategy,
    goals: isBalancingOff ? ALL_GOALS.filter((goal) => goal !== 'Balance') : ALL_GOALS,
    tolerance,
    targetSpread: tolerance * TARGET_SPREAD_FRACTION,
    continues: false,
    weights: { cpu, memory },
    // If this does not compile, add a row for the CRD's new list to `EXCLUSION_KINDS`.
    exclusions: exclusions satisfies Partial<
      Record<Exclude<keyof PolicyExclusions, keyof ScopedExclusions>, never>
    > &
      object,
    maxMigrations: spec.maxMigrations,
    maxMigrationsPerDay: spec.maxMigrationsPerDay,
    ...(isOptimize ? { ...history, ...optionalRelief } : CURRENT_LOADS),
    ...(!isOptimize &&
      !isBalancingOff &&
      !followsPveCslb({ strategy: spec.strategy, minimumGain }) && {
        sharedRelief: { ...history, ...optionalRelief },
      }),
    containers: migration.containers,
    localDisks: migration.localDisks,
    ...(migration.replicatedDisks && { replicatedDisks: true }),
    ...(migration.bandwidthLimit !== undefined && {
      bandwidthLimitBytes: sizeOf(migration.bandwidthLimit, 'migration.bandwidthLimit'),
    }),
    ...(migration.ignoreTies && { ignoredTies: migration.ignoreTies }),
    placement: placementOf(spec.placement),
    minimumGain,
    relieveAbove: thresholdsOf(relieveAbove),
    ...(!isOptimize && unsetThresholds.includes('memory') && { targetMemoryLimit: TARGET_MEMORY_LIMIT }),
    ...(isBalancingOff && { targetOnlyThresholds: unsetThresholds }),
    ...(isOptimize && optionalRelief.relievesTightMemory && { halfwayMemory: HALFWAY_MEMORY }),
    ...(Object.keys(pressureAbove).length > 0 && { pressureAbove }),
    ...(load?.window && { pressureWindowMs: specDuration(load.window, 'spec.load.window') }),
    ignoreBelow: fractionOf(spec.ignoreBelow ?? '0%', 'ignoreBelow'),
    ...(load?.zfsCache !== undefined && { zfsCacheBytes: sizeOf(load.zfsCache, 'load.zfsCache') }),
    ...(load?.cpuSpeeds && {
      cpuSpeeds: load.cpuSpeeds.map(({ nodes, speed }) => ({
        nodes,
        speed: fractionOf(speed, 'load.cpuSpeeds'),
      })),
    }),
  };
}

/** Throws `InvalidSpec` for an invalid value. */
export function migrationLimits(
  spec: Pick<BalancePolicySpec, 'migration' | 'stabilization' | 'historyLimit'>,
): MigrationLimits {
  const { migration, stabilization, historyLimit } = spec;
  const { concurrency, timeout, bandwidthLimit } = migration;
  return {
    concurrency,
    timeoutMs: specDuration(timeout, 'spec.migration.timeout'),
    ...(bandwidthLimit !== undefined && {
      bandwidthLimitBytes: sizeOf(bandwidthLimit, 'migration.bandwidthLimit'),
    }),
    cooldownMs: specDuration(stabilization.guestCooldown, 'spec.stabilization.guestCooldown'),
    historyLimit,
  };
}

function placementOf(placement: BalancePolicySpec['placement']): Placement {
  const { domains, failures, overcommit } = placement;
  return {
    rules: rulesOfSpec(placement),
    ...(domains && { domains }),
    ...(placement.proxlbTags !== undefined && { proxlbTags: placement.proxlbTags }),
    drainNodes: placement.drainNodes,
    ...(placement.kubernetesNodes === 'Apart' && { spreadsKubernetesNodes: true }),
    ...(placement.overfill === 'Never' && { waitsForCapacity: true }),
    ...(failures && { failures: failures === 1 ? 1 : 2 }),
    memoryReserveFraction: fractionOf(placement.reserve.memory, 'placement.reserve.memory'),
    ...(overcommit.memory !== 'Unlimited' && {
      memoryOvercommitRatio: fractionOf(overcommit.memory, 'placement.overcommit.memory'),
    }),
    ...(overcommit.cpu !== undefined && {
      cpuOvercommitRatio: fractionOf(overcommit.cpu, 'placement.overcommit.cpu'),
    }),
  };
}

function thresholdsOf({
  memory,
  cpu,
}: NonNullable<BalancePolicySpec['relieveAbove']>): PlanSettings['relieveAbove'] {
  return {
    memory: memory === undefined ? DEFAULT_RELIEVE_ABOVE_MEMORY : fractionOf(memory, 'relieveAbove.memory'),
    cpu: cpu === undefined ? DEFAULT_RELIEVE_ABOVE_CPU : fractionOf(cpu, 'relieveAbove.cpu'),
  };
}

function fractionOf(percentage: string, field: string): number {
  const [, number] = /^(\d+(?:\.\d+)?)%$/.exec(percentage) ?? [];
  return Number(requireValue(number, `${field} '${percentage}': must be a percentage such as '20%'.`)) / 100;
}

function sizeOf(quantity: string, field: string): number {
  return requireValue(parseBytes(quantity), `${field} '${quantity}': must be a size such as '16Gi'.`);
}

/** Returns how long an imbalance must last before a plan starts. */
export function stabilizationMs({ stabilization }: BalancePolicySpec): number {
  return specDuration(stabilization.window, 'spec.stabilization.window');
}

/** Parses a duration from the spec into milliseconds. */
export function specDuration(text: string, field: string): number {
  return requireValue(parseDuration(text), `\`${field}\` is '${text}', it must be a duration such as '5m'`);
}

/** Throws `InvalidSpec` if a value could not be parsed, which happens only if the spec has bypassed validation. */
function requireValue<T>(value: T | undefined, problem: string): T {
  if (value === undefined) throw new OperatorError('InvalidSpec', problem);
  return value;
}

/** Returns a policy's placement rules with their defaults. */
export function rulesOfSpec(placement: BalancePolicySpec['placement']): Placement['rules'] {
  return placement.rules.map(({ guests, nodes = [], enforcement = 'Required', across, ...rule }) => ({
    ...rule,
    guests: { vmids: [], tags: [], pools: [], ...guests },
    ...(across === 'Domains' && { acrossDomains: true }),
    nodes,
    enforcement,
  }));
}
