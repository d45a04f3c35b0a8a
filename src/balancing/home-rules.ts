import type { Cluster } from './model/cluster.ts';
import { isOpen } from './model/exclusions.ts';
import type { PlacementRule } from './model/placement.ts';
import type { BalanceSettings } from './model/plan.ts';
import { indexCluster } from './rules/cluster-index.ts';

/**
 * Adds the rules with which Optimize takes displaced guests home. Such a rule is required, so that balance
 * never outweighs it. It is only preferred for a guest that has other rules, which it must not contradict.
 */
export function withHomeRules(cluster: Cluster, settings: BalanceSettings): BalanceSettings {
  if (!settings.takesGuestsHome || settings.strategy !== 'Optimize') return settings;
  const displaced = cluster.guests.filter(
    ({ homeNode, status }) => homeNode !== undefined && status === 'running',
  );
  if (displaced.length === 0) return settings;
  const index = indexCluster(cluster, settings);
  const rules = displaced.flatMap(({ vmid, homeNode = '' }): readonly PlacementRule[] => {
    if (index.node(homeNode)?.availability !== 'Online' || !isOpen(homeNode, settings)) return [];
    const guests = { vmids: [vmid], tags: [], pools: [] };
    const enforcement = index.hasRules(vmid) ? 'Preferred' : 'Required';
    return [{ name: `${vmid}-is-tied-to-${homeNode}`, type: 'Pin', guests, nodes: [homeNode], enforcement }];
  });
  return {
    ...settings,
    placement: { ...settings.placement, rules: [...settings.placement.rules, ...rules] },
  };
}
