import type { BalancePolicy, BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { API_VERSION } from '../../api/resource.ts';
import { validatePolicy } from '../../api/validation/validate-manifest.ts';
import { tieKindsNamed } from '../../balancing/model/guest-examination.ts';
import { usageError } from '../../lib/errors.ts';
import { capitalize } from '../../lib/text/sentence.ts';
import { mergeOptions } from '../option-table.ts';
import { BALANCE_OPTIONS, type BalanceOptions, type BalanceValues } from './balance-options.ts';

/** Policy settings that make `cslb balance` as eager as pve-cslb, the tool that it replaces. */
const PVE_CSLB_DEFAULTS = {
  stabilization: { window: '0s', guestCooldown: '0s', minimumGain: '0%' },
};

/**
 * The largest valid `spec.interval`. It ensures that the command evaluates the cluster only once, even if the
 * migrations take a long time.
 */
const INTERVAL = '168h';

/**
 * Converts the options of `cslb balance` to a BalancePolicy.
 * @param policy The spec from `--policy`, which the options override. If undefined, pve-cslb's defaults
 *   apply.
 * @throws OperatorError `Usage`
 */
export function balancePolicy(
  { sources }: Pick<BalanceOptions, 'sources'>,
  policy: BalancePolicySpec | undefined,
): BalancePolicy {
  const options = mergeOptions(BALANCE_OPTIONS, ...sources);
  const { strategy, tolerance, containers, 'max-migrations': maxMigrations } = options;
  // If the policy, the file, the environment or the command line requests a dry run, nothing can override
  // that.
  const isDryRun = policy?.mode === 'DryRun' || sources.some((source) => source['dry-run']);
  const weightSource = sources.findLast((source) => source['percent-cpu'] ?? source['percent-mem']);
  const chosen = strategy === undefined ? policy?.strategy : strategyOf(strategy);
  const base: Partial<BalancePolicySpec> = chosen === 'Optimize' ? (policy ?? {}) : withoutOptimize(policy);
  const ignoreTies = tieKindsNamed([...(base.migration?.ignoreTies ?? []), ...(options['ignore-tie'] ?? [])]);
  const spec = {
    ...PVE_CSLB_DEFAULTS,
    ...base,
    clusterRef: { name: 'cslb' },
    mode: isDryRun ? 'DryRun' : (policy?.mode ?? 'Automatic'),
    interval: INTERVAL,
    ...(chosen && { strategy: chosen }),
    ...(tolerance === undefined ? {} : { tolerance: `${Math.round(Number(tolerance) * 10_000) / 100}%` }),
    ...(weightSource && { weights: weightsOf(weightSource) }),
    ...(maxMigrations === undefined ? {} : { maxMigrations: Number(maxMigrations) }),
    migration: {
      ...base.migration,
      ...(containers && { containers: capitalized(containers) }),
      ...(ignoreTies.length > 0 && { ignoreTies }),
    },
    ...(options['proxlb-tags'] && {
      placement: { ...base.placement, proxlbTags: true },
    }),
    exclusions: {
      ...base.exclusions,
      nodes: effectiveExclusions(base.exclusions?.nodes, sources, 'node', String),
      vmids: effectiveExclusions(base.exclusions?.vmids, sources, 'vmid', Number),
      types: effectiveExclusions(base.exclusions?.types, sources, 'type', (type) => type.toLowerCase()),
    },
  };
  const manifest = { apiVersion: API_VERSION, kind: 'BalancePolicy', metadata: { name: 'cslb' }, spec };
  const validation = validatePolicy(manifest);
  if (validation.kind === 'Valid') return validation.object;
  const problems = validation.problems.map(({ path, message }) => `${path} ${message}`).join('; ');
  throw usageError(`The options result in an invalid BalancePolicy: ${problems}.`);
}

/**
 * Removes the settings that require strategy Optimize, so that the policy stays valid with `--strategy Cslb`.
 */
function withoutOptimize(policy: Partial<BalancePolicySpec> = {}): Partial<BalancePolicySpec> {
  const { relieveAbove: { memory } = {}, ignoreBelow: _, load: { zfsCache } = {}, ...others } = policy;
  return {
    ...others,
    ...(memory && { relieveAbove: { memory } }),
    load: zfsCache === undefined ? {} : { zfsCache },
  };
}

/**
 * Returns the excluded nodes, VMIDs or guest types. The list starts as the policy's exclusions. Each option
 * source (file, environment, command line) then adds its `exclude-*` values and removes its `include-*`
 * values, in any letter case.
 */
function effectiveExclusions<T>(
  byPolicy: readonly T[] = [],
  sources: readonly BalanceValues[],
  kind: 'node' | 'vmid' | 'type',
  parse: (text: string) => T,
): readonly T[] {
  const keyOf = (entry: T) => String(entry).toLowerCase();
  const excluded = new Map(byPolicy.map((entry) => [keyOf(entry), entry]));
  for (const source of sources) {
    for (const text of source[`exclude-${kind}`] ?? []) excluded.set(keyOf(parse(text)), parse(text));
    for (const text of source[`include-${kind}`] ?? []) excluded.delete(keyOf(parse(text)));
  }
  return [...excluded.values()];
}

/**
 * Returns the CPU and memory weights in thousandths, because a policy's weights are integers. If
 * `--percent-cpu` and `--percent-mem` do not add up to 1, the value further from 0.5 is kept and the other is
 * adjusted, as in pve-cslb. If the two values are equal, both become 0.5.
 */
function weightsOf(values: BalanceValues): BalancePolicySpec['weights'] {
  const { 'percent-cpu': cpu = 0.5, 'percent-mem': memory = 0.5 } = values;
  const byCpu = Math.round(Number(cpu) * 1_000);
  const byMemory = 1_000 - Math.round(Number(memory) * 1_000);
  const lead = Math.abs(byCpu - 500) - Math.abs(byMemory - 500);
  const further = lead > 0 ? byCpu : byMemory;
  const cpuWeight = lead === 0 ? (byCpu + byMemory) / 2 : further;
  return { cpu: cpuWeight, memory: 1_000 - cpuWeight };
}

/**
 * Parses the value of `--strategy`.
 * @throws OperatorError `Usage`
 */
export function strategyOf(text: string): BalancePolicySpec['strategy'] {
  const strategy = capitalized(text);
  if (strategy === 'Cslb' || strategy === 'Optimize') return strategy;
  throw usageError(`--strategy must be cslb or optimize, not '${text}'.`);
}

/** Converts an option's value to its spelling in a policy: `restart` becomes `Restart`. */
function capitalized(word: string): string {
  return capitalize(word.toLowerCase());
}
