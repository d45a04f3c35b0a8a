import { pursues } from '../../model/goals.ts';
import type { BalanceSettings, Resource } from '../../model/plan.ts';
import type { ResourceLoad } from './resource-load.ts';
import { at } from './typed-arrays.ts';

/** The tolerance for floating-point errors when utilisations are compared. */
export const EPSILON = 1e-9;

/**
 * How much the spread of a resource that is left out of balancing may widen. Holding that spread constant
 * would need extra migrations.
 */
const IGNORED_SPREAD_SLACK = 0.03;

/** Returns the spread above which a resource is evened out. It is lower while an earlier plan is continued. */
export function balancingThreshold(settings: BalanceSettings, resource: Resource): number {
  const { continues, continuedResources = [resource], targetSpread, tolerance } = settings;
  return continues && continuedResources.includes(resource) ? targetSpread : tolerance;
}

/** Returns the utilisation of each node that counts towards the spread. */
export function countedFractions({ used, capacity }: ResourceLoad, isCounted: readonly boolean[]) {
  return used.map((amount, node) => amount / at(capacity, node)).filter((_, node) => isCounted[node]);
}

/**
 * Returns the desired spread of each resource, with the fields of `CountedResource` that explain it.
 *
 * The plan should lower a spread above its `balancingThreshold` to `targetSpread`, and the widest one by at
 * least `minimumGain`. Any other spread only has to stay within the tolerance, so no guest moves to lower it.
 */
export function spreadGoals(
  loads: readonly ResourceLoad[],
  isCounted: readonly boolean[],
  settings: BalanceSettings & { readonly ignoresCpuSpread?: boolean },
) {
  const { tolerance, targetSpread, minimumGain, ignoresCpuSpread = false } = settings;
  const measured = loads.map((load) => {
    const fractions = countedFractions(load, isCounted);
    const spread = Math.max(...fractions) - Math.min(...fractions);
    const isIgnored = load.name === 'cpu' && ignoresCpuSpread;
    const isUneven = !isIgnored && spread > balancingThreshold(settings, load.name) + EPSILON;
    return { load, spread, isIgnored, isUneven };
  });
  const widest = Math.max(...measured.filter(({ isUneven }) => isUneven).map(({ spread }) => spread));
  const wantedFor = ({ spread, isIgnored, isUneven }: (typeof measured)[number]) => {
    if (isIgnored) return Math.max(tolerance, spread + IGNORED_SPREAD_SLACK);
    if (isUneven) return widest > tolerance ? Math.min(targetSpread, widest - minimumGain) : targetSpread;
    // Without the goal `Balance`, the value only guides the choice of targets.
    return pursues(settings, 'Balance') ? tolerance : Math.max(targetSpread, spread);
  };
  return measured.map((each) => {
    const { load, isIgnored, isUneven } = each;
    return { load, isIgnored, isUneven, wanted: wantedFor(each) };
  });
}
