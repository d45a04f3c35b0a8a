import { weighRelief } from '../cslb/cslb.ts';
import { isShortOf, movedLoad, staysShortOfCpu } from '../cslb/real-use.ts';
import { certainMemoryShares } from '../diagnostics/unstated-cache.ts';
import { sumOfLoads } from '../load/load.ts';
import { accountMemory } from '../load/memory-account.ts';
import { withSpared } from '../model/attempt-settings.ts';
import { type Cluster, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { type BalanceSettings, type Plan, type Resource, targetsOf } from '../model/plan.ts';
import { SHORT_SHARE } from '../model/thresholds.ts';
import { mustRestart } from '../optimize/problem/unit.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import { keepsTogether } from '../rules/rule-types.ts';
import type { NextStage, StageInput } from './stage.ts';

const RESOURCES: readonly Resource[] = ['cpu', 'memory'];

/**
 * Uses the relief of Optimize if Cslb has no move while a node is short of a resource. The plan keeps the name, the
 * weights and the scale of Cslb (docs/development/decisions/cslb.md).
 */
export function shareRelief({ cluster, settings }: StageInput, next: NextStage): Plan {
  const cslbPlan = next();
  if (cslbPlan.migrations.length > 0 || cslbPlan.result.kind === 'Undecided') return cslbPlan;
  const shortages = scarceResources(cluster, settings, { hasHistory: cluster.cpuHistory !== undefined });
  if (shortages.length === 0) return cslbPlan;
  const reliefPlan = next({
    cluster: withReliefAverages(cluster),
    settings: {
      ...withSpared(reliefSettings(settings), [
        ...guestsKeptTogether(cluster, settings),
        ...(shortages.includes('memory') ? [] : idleContainers(cluster)),
      ]),
      // A shortage of one resource must not turn a CPU burst or a ZFS cache into a reason to migrate.
      targetOnlyThresholds: RESOURCES.filter((name) => !shortages.includes(name)),
      ...(!shortages.includes('memory') && { relievesTightMemory: false }),
    },
  });
  const plan = withRelief(cslbPlan, reliefPlan);
  if (plan.migrations.length === 0) return plan;
  return { ...plan, ...weighRelief(accountMemory(cluster, settings), settings, plan.migrations) };
}

/**
 * Returns the weighted resources that a node is short of, if the settings share the relief. Without a CPU history
 * to recognize a burst, the load averages have to confirm a shortage of CPU. What may be an unstated ZFS cache is no shortage.
 */
export function scarceResources(
  cluster: Cluster,
  settings: BalanceSettings,
  { hasHistory }: { readonly hasHistory: boolean },
): readonly Resource[] {
  const { strategy, sharedRelief, weights, relieveAbove, targetMemoryLimit = relieveAbove.memory } = settings;
  if (strategy !== 'Cslb' || sharedRelief === undefined) return [];
  const memoryShares = certainMemoryShares(cluster, settings);
  const nodes = onlineNodes(cluster).filter(({ name }) => isOpen(name, settings));
  const isShort: Readonly<Record<Resource, (node: OnlineNode) => boolean>> = {
    cpu: (node) => (hasHistory ? node.stats.cpuUsedShare > SHORT_SHARE : isShortOf('cpu', node)),
    memory: ({ name }) => (memoryShares.get(name) ?? 0) > Math.max(SHORT_SHARE, targetMemoryLimit),
  };
  return RESOURCES.filter((name) => weights[name] > 0 && nodes.some(isShort[name]));
}

/** Returns the settings with which Optimize plans the relief for Cslb, and with which its migrations are checked. */
export function reliefSettings(settings: BalanceSettings): BalanceSettings {
  return {
    ...settings,
    ...settings.sharedRelief,
    strategy: 'Optimize',
    goals: ['Relief'],
    takesGuestsHome: false,
    memoryCeiling: settings.relieveAbove.memory,
  };
}

/** Returns the guests that HA or a required rule wants with others. Cslb neither moves nor gathers such a group. */
function guestsKeptTogether(cluster: Cluster, settings: BalanceSettings): readonly number[] {
  const { partnersOf, requiredRulesOf } = indexCluster(cluster, settings);
  const hasAffinity = (vmid: number) =>
    requiredRulesOf(vmid).some((rule) => keepsTogether(rule) && rule.vmids.length > 1);
  return cluster.guests
    .filter(({ vmid, ha }) => (ha !== undefined && partnersOf(vmid).length > 0) || hasAffinity(vmid))
    .map(({ vmid }) => vmid);
}

/** Returns the nearly idle containers of each node that would stay short of CPU even if all of them restarted elsewhere. */
function idleContainers(cluster: Cluster): readonly number[] {
  const byNode = Map.groupBy(cluster.guests.filter(mustRestart), ({ node }) => node);
  return onlineNodes(cluster).flatMap((node) => {
    const idlers = (byNode.get(node.name) ?? []).filter((guest) => staysShortOfCpu(node, movedLoad(guest)));
    return staysShortOfCpu(node, sumOfLoads(idlers.map(movedLoad))) ? idlers.map(({ vmid }) => vmid) : [];
  });
}

function withReliefAverages(cluster: Cluster): Cluster {
  const withAverage = <T>(subject: T, key: number | string): T => {
    const average = cluster.reliefAverages?.get(key);
    return average ? { ...subject, average } : subject;
  };
  return {
    ...cluster,
    nodes: cluster.nodes.map((node) => withAverage(node, node.name)),
    guests: cluster.guests.map((guest) => withAverage(guest, guest.vmid)),
  };
}

/** Adds what the relief has found to the empty plan of Cslb. */
function withRelief(cslbPlan: Plan, reliefPlan: Plan): Plan {
  const { result, imbalance, fullNodes, unrelievedNodes, migrations, postponed, countsTowardsDailyLimit } =
    reliefPlan;
  const relief = { result, imbalance, fullNodes, ...(unrelievedNodes && { unrelievedNodes }) };
  const reliefVmids = new Set([...targetsOf(migrations).keys(), ...(postponed ?? [])]);
  if (reliefVmids.size === 0) return { ...cslbPlan, relief };
  const { postponed: cslbPostponed = [], ...plan } = cslbPlan;
  const postponedVmids = [...cslbPostponed.filter((vmid) => !reliefVmids.has(vmid)), ...(postponed ?? [])];
  return {
    ...plan,
    relief,
    migrations,
    fullNodes,
    result: { kind: 'Imbalanced' },
    cutShort: reliefPlan.cutShort,
    skipped: cslbPlan.skipped.filter(({ vmid }) => !reliefVmids.has(vmid)),
    ...(postponedVmids.length > 0 && { postponed: postponedVmids }),
    ...(countsTowardsDailyLimit !== undefined && { countsTowardsDailyLimit }),
  };
}
