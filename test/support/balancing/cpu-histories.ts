import { currentLoad, currentNodeLoad } from '../../../src/balancing/load/load.ts';
import { splitLoads } from '../../../src/balancing/load/load-history.ts';
import { type Cluster, onlineNodes } from '../../../src/balancing/model/cluster.ts';
import { type CpuHistory, HOUR_INTERVALS } from '../../../src/balancing/model/cpu-history.ts';

/** Returns the history of a cluster whose loads have not changed for an hour. */
export function steadyCpuHistory(cluster: Cluster): CpuHistory {
  const loads = splitLoads(
    new Map(onlineNodes(cluster).map((node) => [node.name, currentNodeLoad(node)])),
    cluster.guests.map((guest) => ({ ...guest, load: currentLoad(guest), settling: false })),
  );
  const series = [...loads].map(
    ([party, { busyCpus }]) => [party, new Float32Array(HOUR_INTERVALS).fill(busyCpus)] as const,
  );
  return { series: new Map(series), unread: new Set() };
}
