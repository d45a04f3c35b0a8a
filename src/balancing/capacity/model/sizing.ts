import { addTo, descending } from '../../../lib/collections.ts';
import { guestBlock } from '../../constraints/guest-block.ts';
import { availableMemoryBytes, targetBlock } from '../../constraints/target-block.ts';
import { freedMemoryBytes, memoryDemandBytes } from '../../load/load.ts';
import {
  type Cluster,
  type Guest,
  type OnlineNode,
  onlineNodes,
  requiredMemoryBytes,
  withStats,
} from '../../model/cluster.ts';
import { withoutOptOut } from '../../model/exclusions.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import { predictCapacity } from '../../prediction/predicted-cluster.ts';
import { indexCluster } from '../../rules/cluster-index.ts';
import type { PriorMigration } from './verdict.ts';

/** How much memory the failover check assumes for each guest. */
export interface Sizing {
  /** Which guests are counted at their configured memory instead of their current use. Default: `Booting`. */
  readonly configured?: 'None' | 'Booting' | 'All';
  /** The additional memory that every guest needs, as a fraction: 0.2 for 20 %. */
  readonly growth?: number;
}

/** The time after boot during which a guest may still be allocating its memory. */
const BOOTING_SECONDS = 600;

/** Whether the guest has just booted. A live migration also resets a VM's uptime, but is not a boot. */
function isBooting({ uptimeSeconds, arrivedLive }: Guest): boolean {
  return uptimeSeconds < BOOTING_SECONDS && !arrivedLive;
}

/** Applies the sizing to the guests and to their nodes' used memory. Also returns the resized guests. */
export function withSizing(cluster: Cluster, { configured = 'Booting', growth = 0 }: Sizing) {
  const totals = new Map(onlineNodes(cluster).map(({ name, stats }) => [name, stats.memoryTotalBytes]));
  const countsInFull = (guest: Guest) =>
    (configured === 'All' || (configured === 'Booting' && isBooting(guest))) &&
    requiredMemoryBytes(guest) < guest.memoryMaxBytes &&
    // If a container's memory limit is at least the node's total memory, the container is effectively
    // unlimited. Do not use such a limit as its size.
    (guest.type === 'qemu' || guest.memoryMaxBytes < (totals.get(guest.node) ?? 0));
  const resized: Guest[] = [];
  const added = new Map<string, number>();
  const guests = cluster.guests.map((guest) => {
    const isFull = countsInFull(guest);
    if (guest.status === 'stopped' || guest.status === 'unknown' || (!isFull && growth === 0)) return guest;
    const resize = (bytes: number) => (isFull ? guest.memoryMaxBytes : bytes) * (1 + growth);
    const larger = {
      ...guest,
      memoryBytes: resize(guest.memoryBytes),
      memoryHostBytes: resize(guest.memoryHostBytes),
      memoryMaxBytes: resize(guest.memoryMaxBytes),
    };
    resized.push(larger);
    addTo(added, guest.node, memoryDemandBytes(larger));
    addTo(added, guest.node, -memoryDemandBytes(guest));
    return larger;
  });
  const sized = withStats({ ...cluster, guests }, ({ name, stats }) => ({
    memoryUsedBytes: stats.memoryUsedBytes + (added.get(name) ?? 0),
  }));
  return { cluster: sized, resized };
}

/**
 * Simulates migrations off the nodes whose guests need more memory than the node has. Each guest goes to the
 * node with the most free memory. Guests that are subject to a rule are not moved: each migration is checked
 * in isolation, so two of them could together violate the rule.
 */
export function spillOver(cluster: Cluster, settings: BalanceSettings) {
  const index = indexCluster(cluster, {
    ...withoutOptOut(settings, 'HaFlag'),
    unknownCopies: 'Ignore' as const,
  });
  const nodes = onlineNodes(cluster);
  const free = new Map(nodes.map((node) => [node, availableMemoryBytes(node, index)]));
  const freeOn = (node: OnlineNode) => free.get(node) ?? 0;
  const largestFirst = cluster.guests.toSorted(descending(requiredMemoryBytes));
  const migrations: PriorMigration[] = [];
  for (const { name, stats } of nodes) {
    let excessBytes = stats.memoryUsedBytes - stats.memoryTotalBytes;
    for (const guest of largestFirst) {
      if (excessBytes <= 0) break;
      if (guest.node !== name || guest.status !== 'running' || guestBlock(guest, index)) continue;
      if (index.hasRules(guest.vmid)) continue;
      const target = nodes
        .filter((node) => freeOn(node) >= requiredMemoryBytes(guest))
        .sort(descending(freeOn))
        .find((node) => targetBlock(guest, node, index) === undefined);
      if (target === undefined) continue;
      migrations.push({ guest, source: name, target: target.name });
      addTo(free, target, -memoryDemandBytes(guest));
      excessBytes -= freedMemoryBytes(guest);
    }
  }
  const targets = new Map(migrations.map(({ guest, target }) => [guest.vmid, target]));
  return { cluster: predictCapacity(cluster, targets), migrations };
}
