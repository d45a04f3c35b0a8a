import type { Cluster } from '../world/cluster.ts';
import { demandedCores, type Guest, guestMemoryBytes } from '../world/guest.ts';
import { nodeLoad } from '../world/load.ts';
import { availableNodes, checkMove } from './placement.ts';
import { queueMove } from './requests.ts';
import { nodeChoice } from './rules.ts';
import { activeGuests, type HaGuest } from './service.ts';

const DEFAULT_THRESHOLD = 30;
const DEFAULT_MARGIN = 10;
const DEFAULT_HOLD_ROUNDS = 3;

/**
 * Simulates the automatic HA rebalancing of PVE 9.2 (docs/development/proxmox-api.md §10.1). Queues the best
 * move if the load imbalance has exceeded the threshold for several HA manager rounds and no other move is
 * pending. CPU and memory have equal weight.
 */
export function rebalance(cluster: Cluster): void {
  const { ha } = cluster;
  if (!isRebalancing(cluster) || hasPendingMoves(cluster)) {
    ha.unbalancedRounds = 0;
    return;
  }
  const loads = loadsOf(cluster);
  if (imbalance(loads) <= option(cluster, 'threshold', DEFAULT_THRESHOLD)) {
    ha.unbalancedRounds = 0;
    return;
  }
  ha.unbalancedRounds += 1;
  if (ha.unbalancedRounds <= option(cluster, 'hold-duration', DEFAULT_HOLD_ROUNDS)) return;
  ha.unbalancedRounds = 0;
  const best = bestMove(cluster, loads);
  if (best) queueMove(cluster, best.guest, best.target);
}

function isRebalancing(cluster: Cluster): boolean {
  const master = cluster.ha.master === undefined ? undefined : cluster.node(cluster.ha.master);
  if (!master?.profile.features.has('haAutoRebalance')) return false;
  const mode = cluster.options.part('crs', 'ha');
  const isOn = cluster.options.part('crs', 'ha-auto-rebalance') === '1';
  return isOn && (mode === 'static' || mode === 'dynamic');
}

function option(cluster: Cluster, name: string, defaultValue: number): number {
  return Number(cluster.options.part('crs', `ha-auto-rebalance-${name}`) ?? defaultValue);
}

function hasPendingMoves(cluster: Cluster): boolean {
  return activeGuests(cluster).some(({ service }) => service.request ?? service.target);
}

function loadsOf(cluster: Cluster): Map<string, number> {
  return new Map(
    availableNodes(cluster).map((name) => {
      const node = cluster.node(name);
      const load = nodeLoad(cluster, node);
      return [name, (load.demandedCores / node.cpus + load.memoryNeedBytes / node.memoryBytes) / 2];
    }),
  );
}

/** Returns the standard deviation of the loads, as a percentage of their mean. */
function imbalance(loads: ReadonlyMap<string, number>): number {
  const values = [...loads.values()];
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const variance = values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length;
  return mean > 0 ? (Math.sqrt(variance) / mean) * 100 : 0;
}

function bestMove(cluster: Cluster, loads: ReadonlyMap<string, number>) {
  const before = imbalance(loads);
  const needed = before * (1 - option(cluster, 'margin', DEFAULT_MARGIN) / 100);
  return activeGuests(cluster)
    .flatMap((guest) => targetsOf(cluster, guest).map((target) => ({ guest, target })))
    .map((move) => ({ ...move, after: imbalance(afterMove(cluster, loads, move.guest, move.target)) }))
    .filter((move) => move.after <= needed)
    .sort((left, right) => left.after - right.after)[0];
}

function targetsOf(cluster: Cluster, guest: HaGuest): string[] {
  const { service } = guest;
  if (service.resource.autoRebalance === false) return [];
  const { best } = nodeChoice(cluster, guest, availableNodes(cluster));
  return best.filter((node) => {
    const check = checkMove(cluster, guest, node);
    return node !== service.node && check.blocking.length === 0 && check.comigrated.length === 0;
  });
}

function afterMove(
  cluster: Cluster,
  loads: ReadonlyMap<string, number>,
  guest: Guest,
  target: string,
): ReadonlyMap<string, number> {
  const after = new Map(loads);
  const elapsed = cluster.elapsedMs();
  for (const [node, sign] of [[guest.node, -1] as const, [target, 1] as const]) {
    const { cpus, memoryBytes } = cluster.node(node);
    const guestLoad =
      (demandedCores(guest, elapsed) / cpus + guestMemoryBytes(guest, elapsed) / memoryBytes) / 2;
    if (after.has(node)) after.set(node, (after.get(node) ?? 0) + sign * guestLoad);
  }
  return after;
}
