import { isDeepStrictEqual } from 'node:util';
import { POLICY_DEFAULTS } from '../../api/generated/balance-policy-defaults.ts';
import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { ACTIONS, type MaintenanceAction, rebootsNodes } from '../../api/maintenance-actions.ts';
import { limitsMemoryToNodeSize } from '../../balancing/constraints/overcommitment.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { mergeExclusions } from '../../balancing/model/exclusion-kinds.ts';
import { withoutOptOut } from '../../balancing/model/exclusions.ts';
import type { Goal } from '../../balancing/model/goals.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { keepsTogether } from '../../balancing/rules/rule-types.ts';
import { unique } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import { balanceSettings, DEFAULT_WEIGHTS } from '../../policy/settings.ts';
import type { MaintenanceTerms } from '../state/maintenance.ts';

/** The settings that a maintenance inherits from the BalancePolicies of its cluster. */

export type PolicySpec = typeof POLICY_DEFAULTS;

const MAX_MIGRATIONS = 1_000;
/** `migration.containers` may be the maintenance's own setting, an inherited one or the default. */
const TERMS = {
  ...SPEC_TERMS,
  containersNever: 'the maintenance does not allow (migration.containers: Never)',
};

/**
 * Returns the oldest policy's spec, merged with the newer policies' exclusions, `drainNodes` and required
 * rules. The rules of a newer DryRun policy are ignored unless all policies are DryRun, because an experimental rule may
 * contradict an enforced rule. Merging keeps all restrictions in force even if a backup restore changes which
 * policy is the oldest.
 *
 * @param all The specs of the policies, the oldest first.
 */
export function inheritedSpec(all: readonly PolicySpec[]): PolicySpec {
  const hasOnlyDryRuns = all.every(({ mode }) => mode === 'DryRun');
  const specs = all.filter(({ mode }, index) => index === 0 || mode !== 'DryRun' || hasOnlyDryRuns);
  const [oldest = POLICY_DEFAULTS, ...younger] = specs;
  const exclusions = mergeExclusions(
    oldest.exclusions,
    all.map((spec) => spec.exclusions),
  );
  // Honour ProxLB tags if any policy does, because these tags can exclude guests too.
  const proxlbTags = all.some(({ placement }) => placement.proxlbTags);
  const placement = younger.map((spec) => spec.placement).reduce(withRequiredRules, oldest.placement);
  const drainNodes = unique(all.flatMap(({ placement }) => placement.drainNodes));
  return {
    ...oldest,
    exclusions,
    placement: { ...placement, drainNodes, ...(proxlbTags && { proxlbTags }) },
  };
}

/** Returns the inherited spec with the fields that the maintenance sets itself. A list replaces a list. */
export function withOwnSettings(
  inherited: PolicySpec,
  { migration: own = {} }: Pick<NodeMaintenanceSpec, 'migration'>,
): PolicySpec {
  const concurrency = { ...inherited.migration.concurrency, ...own.concurrency };
  return { ...inherited, migration: { ...inherited.migration, ...own, concurrency } };
}

/** Adds the required rules of `other` to `base`. Also copies `other.domains` if `base` has no domains. */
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

/**
 * Excludes the nodes that policies keep empty, because an admin may switch them off at any time. They are not
 * passed on as `drainNodes`, or the maintenance would migrate their guests too.
 */
export function withoutDrainedTargets(spec: PolicySpec, targets: Cluster['nodes']): PolicySpec {
  const drainedNodes = targets
    .map(({ name }) => name)
    .filter((name) => matchesAnyGlob(spec.placement.drainNodes, name));
  return { ...spec, exclusions: { ...spec.exclusions, nodes: [...spec.exclusions.nodes, ...drainedNodes] } };
}

/** Returns the settings that empty a node. */
export function drainSettings(
  spec: PolicySpec,
  node: string,
  action: MaintenanceAction,
  nodes: Cluster['nodes'],
): PlanSettings {
  const targets = nodes.filter(({ name }) => name !== node);
  const placement = { ...spec.placement, drainNodes: [node] };
  const settings = maintenanceSettings(withoutDrainedTargets(spec, targets), placement, [
    'Rules',
    'Drain',
    'Preferences',
  ]);
  const leavesStoppedGuests = !ACTIONS[action].movesStoppedGuests;
  // No guest returns to a node that a policy keeps empty.
  const getsGuestsBack = rebootsNodes(action) && !matchesAnyGlob(spec.placement.drainNodes, node);
  const roundTrips = getsGuestsBack ? { except: [] } : undefined;
  return { ...settings, placement: { ...settings.placement, leavesStoppedGuests, roundTrips } };
}

/** Returns the settings without `overcommit.memory` if that has its default value, 100%. */
export function withoutDefaultLimit<S extends BalanceSettings>(settings: S): S {
  const { memoryOvercommitRatio: _, ...placement } = settings.placement;
  return limitsMemoryToNodeSize(settings.placement) ? { ...settings, placement } : settings;
}

/** Makes the messages of a plan name ties as this user has to write them. */
export function withTermsOf(own: MaintenanceTerms['settings'], settings: PlanSettings): PlanSettings {
  if (own === undefined) return settings;
  return { ...settings, terms: { ...TERMS, ignoreTie: own.ignoreTie, kindSeparator: own.kindSeparator } };
}

/** Returns the settings for a maintenance's own goals. The policy's limits on balancing do not apply. */
export function maintenanceSettings(
  spec: PolicySpec,
  placement: PolicySpec['placement'],
  goals: readonly Goal[],
): PlanSettings {
  const settings = balanceSettings({
    ...spec,
    strategy: 'Optimize',
    // Use the default weights. A policy may ignore CPU or memory, but a drain has to consider both.
    weights: DEFAULT_WEIGHTS,
    maxMigrations: MAX_MIGRATIONS,
    placement: {
      overfill: 'Never',
      ...placement,
      // Downgrade Affinity rules to Preferred. Their guests migrate one at a time, so they are briefly apart.
      rules: placement.rules.map((rule) =>
        keepsTogether(rule) ? { ...rule, enforcement: 'Preferred' } : rule,
      ),
    },
  });
  // HA's flag is only about balancing, so its guest may also move to make room for a drain.
  return { ...withoutOptOut(settings, 'HaFlag'), goals, terms: TERMS, maxMigrationsPerDay: undefined };
}
