import { sumBy } from '../../lib/collections.ts';
import { type Cluster, type OnlineNode, onlineNodes, withStats } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { QUEUEING_SHARE, SATURATED_SHARE } from '../model/thresholds.ts';
import { currentLoads, currentPlacement } from './average-load.ts';
import { currentLoad } from './load.ts';
import { averageLoads, type LoadSample, packLoads } from './load-history.ts';
import { decidesByUse } from './minimum-gain.ts';

/** Averages the CPU use by which Cslb decides (docs/development/decisions/load-history.md#averages-under-cslb). */

const WINDOW_MS = 600_000;
/** Proxmox measures this often, so a younger sample may only repeat the present reading. */
const READING_MS = 10_000;
/** With fewer earlier samples than this, the load averages filter a spike better. */
const MIN_SAMPLES = 2;

/**
 * Returns the cluster with the average CPU use of each node and its guests. A node keeps its present readings if it has
 * too few samples, or has just become saturated.
 *
 * @param history The samples, oldest first.
 * @param now The time on the Proxmox clock.
 */
export function withAverageCpu(
  cluster: Cluster,
  settings: BalanceSettings,
  history: readonly LoadSample[],
  now: number,
): Cluster {
  if (!decidesByUse(settings)) return cluster;
  const recent = history.filter(({ time }) => now - WINDOW_MS < time && time <= now - READING_MS);
  const samples = sinceLastRelief(recent, cluster);
  const present = currentLoads(cluster);
  const averages = averageLoads([...samples, packLoads(now, present)]);
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);

  function averageShareOf({ name, stats }: OnlineNode): number | undefined {
    // The load of an unreadable guest would be missing from the sum.
    const isComplete = !cluster.unreadable.some(({ node }) => node === name);
    if (!isComplete || samples.filter(({ keys }) => keys.includes(name)).length < MIN_SAMPLES)
      return undefined;
    const running = (byNode.get(name) ?? []).filter(({ status }) => status !== 'stopped');
    const guestCpus = sumBy(running, (guest) => (averages.get(guest.vmid) ?? currentLoad(guest)).busyCpus);
    // A backup or a migration that has ended must not make its node look busy, so the host counts as it is now at most.
    const presentHostCpus = Math.max(0, present.get(name)?.busyCpus ?? Number.POSITIVE_INFINITY);
    const hostCpus = Math.min(averages.get(name)?.busyCpus ?? 0, presentHostCpus);
    const share = (hostCpus + guestCpus) / Math.max(1, stats.cpuThreads);
    const isSaturated =
      stats.cpuUsedShare >= SATURATED_SHARE && samples.at(-1)?.saturatedNodes?.includes(name);
    return isSaturated && share < QUEUEING_SHARE ? undefined : Math.min(1, Math.max(0, share));
  }

  const shares = new Map(onlineNodes(cluster).map((node) => [node.name, averageShareOf(node)]));
  const guests = cluster.guests.map((guest) => {
    const average = averages.get(guest.vmid);
    const isAveraged =
      shares.get(guest.node) !== undefined && guest.status !== 'stopped' && guest.cpuCount > 0;
    return average && isAveraged ? { ...guest, cpuUsedShare: average.busyCpus / guest.cpuCount } : guest;
  });
  return withStats({ ...cluster, guests }, ({ name, stats }) => {
    const cpuUsedShare = shares.get(name);
    return cpuUsedShare === undefined ? {} : { cpuUsedShare, presentCpuShare: stats.cpuUsedShare };
  });
}

/** Leaves out the samples from before a saturated node's guests changed. Those guests got less than they use now. */
function sinceLastRelief(samples: readonly LoadSample[], cluster: Cluster): readonly LoadSample[] {
  const { checksums } = currentPlacement(cluster);
  const last = samples.findLastIndex(({ saturatedNodes = [], placement }) =>
    saturatedNodes.some((name) => placement?.checksums.get(name) !== checksums.get(name)),
  );
  return samples.slice(last + 1);
}
