import { descending, sumBy } from '../../lib/collections.ts';
import { currentLoad } from '../load/load.ts';
import { NOTICEABLE_CPU_SHARE } from '../load/minimum-gain.ts';
import { type Cluster, type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { type BalanceSettings, type PlannedMigration, targetsOf } from '../model/plan.ts';
import { SATURATED_SHARE, SHORT_SHARE } from '../model/thresholds.ts';

/** How long a node has been short of CPU, by whose load, and whether a plan would end that. */

/** One minute of a node's statistics. Its figures are fractions, and undefined if Proxmox has not recorded them. */
export interface CpuMinute {
  /** In epoch milliseconds on the Proxmox clock. */
  readonly time: number;
  readonly usedShare: number | undefined;
  readonly pressure: number | undefined;
}

/** A shortage has lasted if the node was short in this fraction of its minutes, because real load wavers. */
const SHORT_MINUTES_FRACTION = 0.8;
const MINUTE_MS = 60_000;

/** Returns the CPU use above which a plan with these settings may relieve a node. */
function reliefLevel({ strategy, relieveAbove, contentionThreshold = 1 }: BalanceSettings): number {
  return strategy === 'Cslb' ? SHORT_SHARE : Math.min(relieveAbove.cpu, contentionThreshold);
}

/**
 * Returns for how long a node has been short of CPU. A minute without figures does not count as short.
 *
 * @param minutes The node's history, oldest first.
 */
export function shortageMs(minutes: readonly CpuMinute[], settings: BalanceSettings, now: number): number {
  const level = reliefLevel(settings);
  const { cpu: pressureLevel = 1 } = settings.pressureAbove ?? {};
  const short = minutes.filter(
    ({ usedShare = 0, pressure = 0 }) => usedShare > level || pressure > pressureLevel,
  );
  return lastedMs(short, now);
}

/** Like `shortageMs`, for the time in which the node has used at least this fraction of its CPUs. */
export function saturationMs(minutes: readonly CpuMinute[], leastShare: number, now: number): number {
  const saturated = minutes.filter(({ usedShare = 0 }) => usedShare >= leastShare);
  return lastedMs(saturated, now);
}

function lastedMs(short: readonly CpuMinute[], now: number): number {
  const first = short.find(
    ({ time }, position) => (short.length - position) * MINUTE_MS >= SHORT_MINUTES_FRACTION * (now - time),
  );
  return first ? now - first.time : 0;
}

/** Returns the guests whose departure the node would notice, the busiest first. */
export function busyGuestsOn(name: string, cluster: Cluster): readonly Guest[] {
  const node = onlineNodes(cluster).find((each) => each.name === name);
  const leastCpus = NOTICEABLE_CPU_SHARE * (node?.stats.cpuThreads ?? Number.POSITIVE_INFINITY);
  return cluster.guests
    .filter((guest) => guest.node === name && currentLoad(guest).busyCpus >= leastCpus)
    .sort(descending((guest) => currentLoad(guest).busyCpus));
}

/** Returns how many busy CPUs the migrations take off a node, less those that they bring. */
export function freedCpus(
  name: string,
  migrations: readonly PlannedMigration[],
  { guests }: Cluster,
): number {
  const targets = targetsOf(migrations);
  return sumBy(
    guests.filter(({ vmid }) => targets.has(vmid)),
    (guest) =>
      (Number(guest.node === name) - Number(targets.get(guest.vmid) === name)) * currentLoad(guest).busyCpus,
  );
}

/** Whether a node would stay short without some busy CPUs. Only its load average shows a demand beyond its capacity. */
export function staysShortWithout(cpus: number, { stats }: OnlineNode, settings: BalanceSettings): boolean {
  const { cpuUsedShare, cpuThreads, loadAverage } = stats;
  const demandFactor = cpuUsedShare < SATURATED_SHARE ? 1 : Math.max(1, loadAverage[1] / cpuThreads);
  return (cpuUsedShare - cpus / cpuThreads) * demandFactor > reliefLevel(settings);
}
