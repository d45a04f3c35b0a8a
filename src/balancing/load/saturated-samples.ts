import { type Cluster, onlineNodes } from '../model/cluster.ts';
import { type CpuHistory, INTERVAL_MS } from '../model/cpu-history.ts';
import { sinceLastRelief } from './average-cpu.ts';
import { type AveragingWindow, currentLoads, currentPlacement } from './average-load.ts';
import { BUSY_MS } from './lasting-load.ts';
import { averageLoads, type LoadKey, type LoadSample, packLoads } from './load-history.ts';

/** Says which samples still describe a saturated node to Optimize (docs/development/decisions/load-history.md#saturated-nodes). */

/** By default, samples are a minute apart, so a saturation may have begun that long before its first sample. */
const SAMPLE_GAP_MS = 60_000;

/**
 * Returns the busy CPUs of each node with outdated samples in the window, and of its guests. They are averaged over the
 * later samples and the present reading. A node's samples are outdated in two cases:
 *
 * - They precede a saturation that has lasted for `BUSY_MS`, and would hide it for most of the window.
 * - They precede a relief that has changed the node's guests, which then got less than they use now.
 *
 * @param history The samples, oldest first.
 */
export function restartedCpuAverages(
  cluster: Cluster,
  history: readonly LoadSample[],
  { now, milliseconds }: AveragingWindow,
): ReadonlyMap<LoadKey, number> {
  const samples = history.filter(({ time }) => time > now - milliseconds && time <= now);
  const beforeRelief = samples.slice(0, samples.length - sinceLastRelief(samples, cluster).length);
  const { checksums } = currentPlacement(cluster);
  const averages = new Map<LoadKey, number>();
  for (const { name } of onlineNodes(cluster)) {
    const lastOutdated = Math.max(
      beforeRelief.findLastIndex(({ placement }) => placement?.checksums.get(name) !== checksums.get(name)),
      lastBeforeSaturation(name, samples, now),
    );
    if (lastOutdated === -1) continue;
    // A sample lacks the node while the statistics lag behind a migration, so it still shows the starved guests.
    const later = samples.slice(lastOutdated + 1).filter(({ keys }) => keys.includes(name));
    const loads = averageLoads([...later, packLoads(now, currentLoads(cluster))]);
    const vmids = cluster.guests.filter(({ node }) => node === name).map(({ vmid }) => vmid);
    for (const key of [name, ...vmids]) {
      const load = loads.get(key);
      if (load) averages.set(key, load.busyCpus);
    }
  }
  return averages;
}

/**
 * Leaves the outdated samples out of the newest interval too. Optimize relieves a node by that interval, and would
 * otherwise report a node as full without trying a move.
 */
export function withRestartedInterval(
  cpuHistory: CpuHistory,
  cluster: Cluster,
  history: readonly LoadSample[],
  now: number,
): CpuHistory {
  const series = new Map(cpuHistory.series);
  for (const [key, busyCpus] of restartedCpuAverages(cluster, history, { now, milliseconds: INTERVAL_MS })) {
    const values = series.get(key);
    if (values) series.set(key, values.with(0, busyCpus));
  }
  return { ...cpuHistory, series };
}

/** Returns the index of the last sample before a node's present saturation, or -1 unless that is more than a burst. */
function lastBeforeSaturation(node: string, samples: readonly LoadSample[], now: number): number {
  const last = samples.findLastIndex(({ saturatedNodes = [] }) => !saturatedNodes.includes(node));
  const first = samples[last + 1];
  return first !== undefined && now - first.time + SAMPLE_GAP_MS >= BUSY_MS ? last : -1;
}
