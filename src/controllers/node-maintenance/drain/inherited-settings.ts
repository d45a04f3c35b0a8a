import { isDeepStrictEqual } from 'node:util';
import { POLICY_DEFAULTS } from '../../../api/generated/balance-policy-defaults.ts';
import type { BalanceSettings } from '../../../balancing/model/plan.ts';
import { keepsTogether } from '../../../balancing/rules/rule-types.ts';
import { balanceSettings, DEFAULT_WEIGHTS } from '../../../policy/settings.ts';
import type { StoredPolicy } from '../../../resources/kinds.ts';
import { compareAge } from '../../physical-cluster/cluster-locks.ts';

/** The settings that a maintenance inherits from the BalancePolicies of its cluster. */

type PolicySpec = typeof POLICY_DEFAULTS;

const MAX_MIGRATIONS = 1_000;

/**
 * Returns the oldest policy's spec, plus the exclusions and required rules of the newer policies. Newer
 * DryRun policies add rules only if all policies are DryRun, because a trial rule may contradict a real one.
 * Merging keeps the restrictions in force if a restore recreates the policies in a different order.
 */
export function inheritedSpec(policies: readonly StoredPolicy[]): PolicySpec {
  const all = policies
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort((one, other) => compareAge(one.metadata, other.metadata))
    .map(({ spec }) => spec);
  const hasOnlyDryRuns = all.every(({ mode }) => mode === 'DryRun');
  const specs = all.filter(({ mode }, index) => index === 0 || mode !== 'DryRun' || hasOnlyDryRuns);
  const union = <T>(listOf: (exclusions: PolicySpec['exclusions']) => readonly T[]) => [
    ...new Set(all.flatMap(({ exclusions }) => listOf(exclusions))),
  ];
  const exclusions: Required<PolicySpec['exclusions']> = {
    nodes: union(({ nodes }) => nodes),
    vmids: union(({ vmids }) => vmids),
    names: union(({ names = [] }) => names),
    types: union(({ types }) => types),
    tags: union(({ tags }) => tags),
    pools: union(({ pools }) => pools),
  };
  const [oldest = POLICY_DEFAULTS, ...younger] = specs;
  // The tags of ProxLB exclude guests too.
  const proxlbTags = all.some(({ placement }) => placement.proxlbTags);
  const placement = younger.map((spec) => spec.placement).reduce(withRequiredRules, oldest.placement);
  return { ...oldest, exclusions, placement: { ...placement, ...(proxlbTags && { proxlbTags }) } };
}

/** Adds another policy's required rules. Its domains are used only if the base defines none. */
function withRequiredRules(
  base: PolicySpec['placement'],
  other: PolicySpec['placement'],
): PolicySpec['placement'] {
  const rules = [...base.rules];
  for (const rule of other.rules) {
    if (rule.enforcement === 'Preferred' || rules.some((each) => isDeepStrictEqual(each, rule))) continue;
    const isTaken = rules.some(({ name }) => name === rule.name);
    rules.push(isTaken ? { ...rule, name: `${rule.name} (${rules.length + 1})` } : rule);
  }
  const domains = base.domains?.length ? base.domains : other.domains;
  return { ...base, rules, ...(domains && { domains }) };
}

export function drainSettings(spec: PolicySpec, node: string): BalanceSettings {
  return withoutBalancing(spec, { ...spec.placement, drainNodes: [node] });
}

/** The settings that bring guests back to their node. The policy's own rules come first. */
export function returnSettings(spec: PolicySpec, node: string, vmids: readonly number[]): BalanceSettings {
  const pin = {
    name: 'return-after-reboot',
    type: 'Pin',
    guests: { vmids },
    nodes: [node],
    enforcement: 'Preferred',
  } as const;
  const rules = [...spec.placement.rules, pin];
  const settings = withoutBalancing(spec, { ...spec.placement, rules, drainNodes: [] });
  return { ...settings, placement: { ...settings.placement, movesProxlbGroups: true } };
}

/** Switches balancing off. Every field that is not named here is inherited. */
function withoutBalancing(spec: PolicySpec, placement: PolicySpec['placement']): BalanceSettings {
  const settings = balanceSettings({
    ...spec,
    strategy: 'Optimize',
    tolerance: '100%',
    // A policy may balance by one resource only, but a drain has to spread its guests by both.
    weights: DEFAULT_WEIGHTS,
    maxMigrations: MAX_MIGRATIONS,
    stabilization: { ...spec.stabilization, minimumGain: '0%' },
    placement: {
      overfill: 'Never',
      ...placement,
      // The guests of an Affinity leave one after the other, so they are apart for a while.
      rules: placement.rules.map((rule) =>
        keepsTogether(rule) ? { ...rule, enforcement: 'Preferred' } : rule,
      ),
    },
  });
  return { ...settings, relievesNoPressure: true };
}
