import { exceeds } from '../../balancing/constraints/budget.ts';
import { measureKeptRoom } from '../../balancing/constraints/kept-room.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import {
  type BalanceSettings,
  type Plan,
  type PlannedMigration,
  targetsOf,
} from '../../balancing/model/plan.ts';
import { needsRoom } from '../../balancing/model/room-facts.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { sumBy } from '../../lib/collections.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';

/**
 * Reads the history of a node's stopped guests only once a plan would use their room
 * (docs/development/decisions/kept-room.md).
 */

/** Each node's answer may send the guests on to another node, so all nodes are read after this many discarded plans. */
const MAX_DISCARDED_PLANS = 2;

interface RoomSource {
  readonly proxmox: Pick<ProxmoxCluster, 'readRoomFacts'>;
  readonly signal: AbortSignal;
  makePlan(cluster: Cluster, settings: BalanceSettings): Promise<Plan>;
}

export function roomOnDemand(source: RoomSource, inventory: Inventory) {
  /** Adds what has been read since the cluster's facts were collected, and reads the stopped guests of `nodes`. */
  async function withRead(cluster: Cluster, nodes: readonly string[] = []): Promise<Cluster> {
    if (!cluster.roomFacts?.deferredVmids?.size) return cluster;
    const facts = await source.proxmox.readRoomFacts(inventory, source.signal, nodes);
    return { ...cluster, roomFacts: { ...facts, hostBytes: cluster.roomFacts.hostBytes } };
  }

  return {
    withRead,
    /** Makes a plan that holds whatever the history of the guests that remain deferred is. */
    async makePlan(cluster: Cluster, settings: BalanceSettings): Promise<Plan> {
      let known = await withRead(cluster);
      for (let discarded = 0; discarded < MAX_DISCARDED_PLANS; discarded += 1) {
        const plan = await source.makePlan(known, settings);
        const deferred = [...(known.roomFacts?.deferredVmids ?? [])];
        // The advice to free memory rests on a trial plan, whose targets may be any nodes.
        const nodes = plan.missingMemory ? namesOf(known) : nodesInDoubt(plan.migrations, known, settings);
        known = await withRead(known, nodes);
        const { roomFacts } = known;
        if (!roomFacts || !deferred.some((vmid) => needsRoom(vmid, roomFacts))) return plan;
      }
      return await source.makePlan(await withRead(known, namesOf(known)), settings);
    },
  };
}

/** Returns the nodes whose deferred guests, if they have all run lately, would leave a target too little room. */
export function nodesInDoubt(
  migrations: readonly PlannedMigration[],
  cluster: Cluster,
  settings: BalanceSettings,
): readonly string[] {
  if (migrations.length === 0 || !cluster.roomFacts?.deferredVmids?.size) return [];
  const { deferredVmids, ...worstCase } = cluster.roomFacts;
  const budgets = measureKeptRoom(indexCluster({ ...cluster, roomFacts: worstCase }, settings));
  const targets = targetsOf(migrations);
  const arrivals = Map.groupBy(cluster.guests, ({ vmid }) => targets.get(vmid));
  return onlineNodes(cluster).flatMap((target) => {
    const arriving = arrivals.get(target.name) ?? [];
    if (!budgets.some(({ taken, left }) => exceeds(sumBy(arriving, taken), left(target)))) return [];
    // A drain also moves stopped guests, which bring their need for room along.
    return [target.name, ...arriving.filter(({ vmid }) => deferredVmids.has(vmid)).map(({ node }) => node)];
  });
}

function namesOf({ nodes }: Cluster): readonly string[] {
  return nodes.map(({ name }) => name);
}
