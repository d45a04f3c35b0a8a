import { addTo, ascending, minBy } from '../../lib/collections.ts';
import { type Cluster, type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { comparedLoad, comparedNodeLoad, heldLoad, sumOfLoads } from './load.ts';
import { MIN_HOST_BYTES } from './vm-memory.ts';

/**
 * Counts the load of each migrating guest on its target instead of its source, so that a plan does not repeat what
 * others are doing already. The stats stay as they are: a migration can fail, so its source has no more room yet.
 */
export function withRunningMigrations(cluster: Cluster): Cluster {
  const targets = expectedTargets(cluster);
  if (targets.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const migratingTo = targets.get(guest.vmid);
    return migratingTo === undefined ? guest : { ...guest, migratingTo };
  });
  const nodes = cluster.nodes.map((node) =>
    node.availability === 'Online' ? withShift(node, guests) : node,
  );
  return { ...cluster, guests, nodes };
}

/**
 * Maps the VMID of each guest that is still on its source to its target. If the target is unknown, the emptiest
 * node is assumed. That errs towards too few migrations, which the next plan makes up for.
 */
function expectedTargets(cluster: Cluster): ReadonlyMap<number, string> {
  const incoming = Map.groupBy(cluster.incoming, ({ vmid }) => vmid);
  const online = onlineNodes(cluster);
  const moves = cluster.guests.flatMap((guest) => {
    const names = (incoming.get(guest.vmid) ?? []).map(({ node }) => node);
    if (names.length === 0 || names.includes(guest.node)) return [];
    return [{ guest, candidates: online.filter(({ name }) => names.includes(name)) }];
  });
  const targets = new Map<number, string>();
  const addedBytes = new Map<string, number>();
  const usedShare = (node: OnlineNode) =>
    (comparedNodeLoad(node).memoryBytes + (addedBytes.get(node.name) ?? 0)) / node.stats.memoryTotalBytes;
  for (const { guest, candidates } of moves.sort(ascending(({ candidates }) => candidates.length))) {
    const target = minBy(candidates, usedShare)?.name;
    if (target === undefined) continue;
    targets.set(guest.vmid, target);
    addTo(addedBytes, target, comparedLoad(guest).memoryBytes);
  }
  return targets;
}

function withShift(node: OnlineNode, guests: readonly Guest[]): OnlineNode {
  const here = guests.filter((guest) => guest.node === node.name);
  const leaving = here.filter(({ migratingTo }) => migratingTo !== undefined);
  const arriving = guests.filter(({ migratingTo }) => migratingTo === node.name);
  if (leaving.length + arriving.length === 0) return node;
  const heldBy = (those: readonly Guest[]) =>
    sumOfLoads(those.map((guest) => heldLoad(guest, comparedLoad(guest))));
  const [freed, added] = [heldBy(leaving), sumOfLoads(arriving.map(comparedLoad))];
  // What the target uses besides its guests may be memory that has arrived already, which must not count twice.
  const copiedBytes = Math.max(
    0,
    comparedNodeLoad(node).memoryBytes - heldBy(here).memoryBytes - MIN_HOST_BYTES,
  );
  const loadShift = {
    busyCpus: added.busyCpus - freed.busyCpus,
    memoryBytes: Math.max(0, added.memoryBytes - copiedBytes) - freed.memoryBytes,
  };
  return { ...node, loadShift };
}
