import { currentLoad, currentNodeLoad, heldLoad } from '../../balancing/load/load.ts';
import type { LoadSample } from '../../balancing/load/load-history.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { CpuHistory } from '../../balancing/model/cpu-history.ts';
import type { Inventory } from '../inventory/inventory.ts';
import type { ProxmoxReader } from '../responses/reader.ts';
import { createLoadStore, type ObservedLoads } from './load-store.ts';

/** The loads that an operator restores from Proxmox's statistics when it starts. */
export interface PastLoads {
  readonly samples: readonly LoadSample[];
  readonly cpuHistory: CpuHistory;
}

/** The operator reads one batch of guests per evaluation. This many cover all guests that it reads. */
const MAX_BATCHES = 4;

/** Reads the past loads at once, with one call for each node and each running guest. */
export async function readPastLoads(
  reader: ProxmoxReader,
  { cluster, proxmoxTime }: Inventory,
  signal: AbortSignal,
): Promise<PastLoads> {
  const store = createLoadStore(reader);
  await store.observe(loadsIn(cluster), proxmoxTime, signal);
  let cpuHistory = await store.readCpuHistory(cluster, proxmoxTime, signal);
  for (let batches = 1; batches < MAX_BATCHES && cpuHistory.unread.size > 0; batches += 1)
    cpuHistory = await store.readCpuHistory(cluster, proxmoxTime, signal);
  return { samples: store.samples(), cpuHistory };
}

function loadsIn(cluster: Cluster): ObservedLoads {
  const nodes = onlineNodes(cluster).map((node) => {
    const { name, stats, uptimeSeconds } = node;
    return [name, { load: currentNodeLoad(node), cpus: stats.cpuThreads, uptimeSeconds }] as const;
  });
  const guests = cluster.guests
    .filter(({ status }) => status !== 'stopped' && status !== 'unknown')
    .map((guest) => ({ ...guest, load: heldLoad(guest, currentLoad(guest)) }));
  return { nodes: new Map(nodes), guests };
}
