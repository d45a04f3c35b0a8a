import { sumBy } from '../../lib/collections.ts';
import { type Cluster, type OnlineNode, onlineNodes, withStats } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { QUEUEING_SHARE } from '../model/thresholds.ts';
import { currentLoads, currentPlacement } from './average-load.ts';
import { currentLoad } from './load.ts';
import { averageLoads, type LoadSample, type Loads, packLoads } from './load-history.ts';
import { decidesByUse } from './minimum-gain.ts';
import { findSaturations } from './saturation.ts';

/** Averages the CPU use by which Cslb decides (docs/development/decisions/load-history.md#averages-under-cslb). */

const WINDOW_MS = 600_000;
/** Proxmox measures this often, so a younger sample may only repeat the present reading. */
const READING_MS = 10_000;
/** With fewer earlier samples than this, the load averages filter a spike better. */
const MIN_SAMPLES = 2;
/** A change of load shows in the samples of this period, which are two by default. */
const LATEST_MS = 135_000;
/** A node's CPU use has changed if it is this far below or above its average. Noise has longer spikes than dips. */
const CHANGE = { fall: 0.15, rise: 0.3 };
/** It has also changed if only this fraction of the average's free CPUs is left. */
const LEFT_FRACTION = 1 / 3;

/**
 * Returns the cluster with the average CPU use of each node and its guests. A node keeps its present readings if it has
 * too few samples, or if its load has just changed.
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
  const latest = samples.filter(({ time }) => time > now - LATEST_MS).map((sample) => averageLoads([sample]));
  const saturations = findSaturations(cluster);
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);

  function averageShareOf({ name, stats }: OnlineNode): number | undefined {
    // The load of an unreadable guest would be missing from the sum.
    if (cluster.unreadable.some(({ node }) => node === name)) return undefined;
    // The preflight check sends no guest to a node that one guest saturates now, so plans must see that too.
    if (saturations.get(name)?.guest) return undefined;
    if (samples.filter(({ keys }) => keys.includes(name)).length < MIN_SAMPLES) return undefined;
    const running = (byNode.get(name) ?? []).filter(({ status }) => status !== 'stopped');
    // A backup or a migration that has ended must not make its node look busy, so the host counts as it is now at most.
    const mostHostCpus = Math.max(0, present.get(name)?.busyCpus ?? Number.POSITIVE_INFINITY);
    function shareIn(loads: Loads): number {
      const loadOf = (key: number | string) => loads.get(key) ?? averages.get(key);
      const guestCpus = sumBy(running, (guest) => (loadOf(guest.vmid) ?? currentLoad(guest)).busyCpus);
      return (
        (Math.min(loadOf(name)?.busyCpus ?? 0, mostHostCpus) + guestCpus) / Math.max(1, stats.cpuThreads)
      );
    }
    const share = Math.min(1, Math.max(0, shareIn(averages)));
    return hasChanged(share, [...latest, present].map(shareIn)) ? undefined : share;
  }

  const shares = new Map(onlineNodes(cluster).map((node) => [node.name, averageShareOf(node)]));
  const guests = cluster.guests.map((guest) => {
    if (shares.get(guest.node) === undefined || guest.status === 'stopped' || guest.cpuCount === 0)
      return guest;
    const { busyCpus } = averages.get(guest.vmid) ?? currentLoad(guest);
    return { ...guest, cpuUsedShare: busyCpus / guest.cpuCount };
  });
  return withStats({ ...cluster, guests }, ({ name, stats }) => {
    const cpuUsedShare = shares.get(name);
    return cpuUsedShare === undefined ? {} : { cpuUsedShare, presentCpuShare: stats.cpuUsedShare };
  });
}

/** Whether the median of a node's latest readings has left its average behind. All are fractions of the node's CPUs. */
function hasChanged(average: number, latest: readonly number[]): boolean {
  const median =
    latest.toSorted((left, right) => left - right)[Math.floor((latest.length - 1) / 2)] ?? average;
  const highest = Math.min(average + CHANGE.rise, 1 - LEFT_FRACTION * (1 - average));
  // A spike in the present reading raises a short average, and must not make the other readings look like a fall.
  const hasFallen = Math.max(median, latest.at(-1) ?? 0) < average - CHANGE.fall;
  return hasFallen || (median > highest && average < QUEUEING_SHARE);
}

/** Leaves out the samples from before a saturated node's guests changed. Those guests got less than they use now. */
export function sinceLastRelief(samples: readonly LoadSample[], cluster: Cluster): readonly LoadSample[] {
  const { checksums } = currentPlacement(cluster);
  const last = samples.findLastIndex(({ saturatedNodes = [], placement }) =>
    saturatedNodes.some((name) => placement?.checksums.get(name) !== checksums.get(name)),
  );
  return samples.slice(last + 1);
}
