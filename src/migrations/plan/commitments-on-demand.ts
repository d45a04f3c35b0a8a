import { exceeds } from '../../balancing/constraints/budget.ts';
import { measureCommittedMemory } from '../../balancing/constraints/committed-memory.ts';
import { measureOvercommitment } from '../../balancing/constraints/overcommitment.ts';
import { guestsUnderWayTo } from '../../balancing/load/hidden-memory.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import { type Cluster, type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import { isRunningContainer } from '../../balancing/model/guest-activity.ts';
import {
  type BalanceSettings,
  type Plan,
  type PlannedMigration,
  targetsOf,
} from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { GIB } from '../../lib/bytes.ts';
import { partition, sumBy } from '../../lib/collections.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';

/**
 * Reads the history of stopped guests and of containers only once a plan would use their committed memory
 * (docs/development/decisions/committed-memory.md).
 */

/** After this many discarded plans, all deferred guests are read, because each new plan may choose yet another target. */
const MAX_DISCARDED_PLANS = 2;

interface CommitmentSource {
  readonly proxmox: Pick<ProxmoxCluster, 'readCommitments'>;
  readonly signal: AbortSignal;
  compute(cluster: Cluster, settings: BalanceSettings): Promise<Plan>;
}

export function commitmentsOnDemand(source: CommitmentSource, inventory: Inventory) {
  /** Adds what has been read since the cluster's facts were collected, and reads the guests in `vmids`. */
  async function readDeferred(cluster: Cluster, vmids: readonly number[] = []): Promise<Cluster> {
    if (!cluster.commitments?.deferredVmids?.size) return cluster;
    const facts = await source.proxmox.readCommitments(inventory, source.signal, vmids);
    return { ...cluster, commitments: { ...facts, hostBytes: cluster.commitments.hostBytes } };
  }

  return {
    readDeferred,
    /** Makes a plan that stays valid however much memory the guests whose history is still unread turn out to need. */
    async planWithCommittedMemory(cluster: Cluster, settings: BalanceSettings): Promise<Plan> {
      let input = await readDeferred(cluster);
      for (let attempt = 0; attempt < MAX_DISCARDED_PLANS; attempt += 1) {
        const plan = await source.compute(input, settings);
        // The advice to free memory rests on a trial plan, whose targets may be any nodes.
        const vmids = plan.missingMemory
          ? deferredIn(input)
          : guestsInDoubt(plan.migrations, input, settings);
        if (vmids.length === 0) return plan;
        input = await readDeferred(input, vmids);
        const areAllDormant = vmids.every((vmid) => input.commitments?.dormantVmids.has(vmid));
        const hasRoom = !plan.missingMemory && crowdedTargets(plan.migrations, input, settings).length === 0;
        if (areAllDormant || hasRoom) return plan;
      }
      return await source.compute(await readDeferred(input, deferredIn(input)), settings);
    },
  };
}

/** Returns the deferred guests that, if they need all their configured memory, would leave a target too little room. */
export function guestsInDoubt(
  migrations: readonly PlannedMigration[],
  cluster: Cluster,
  settings: BalanceSettings,
): readonly number[] {
  const deferredVmids = cluster.commitments?.deferredVmids;
  if (migrations.length === 0 || !deferredVmids?.size) return [];
  return crowdedTargets(migrations, cluster, settings)
    .flatMap((guests) => guests.map(({ vmid }) => vmid))
    .filter((vmid) => deferredVmids.has(vmid));
}

/** Returns the present and the arriving guests of each target that may have too little room for them. */
function crowdedTargets(
  migrations: readonly PlannedMigration[],
  cluster: Cluster,
  settings: BalanceSettings,
): readonly (readonly Guest[])[] {
  if (cluster.commitments === undefined) return [];
  const deferredVmids = cluster.commitments.deferredVmids ?? new Set();
  const [containers, stopped] = partition(
    cluster.guests.filter(({ vmid }) => deferredVmids.has(vmid)),
    isRunningContainer,
  );
  // The running containers' limits are added afterwards. Within the budgets, they could make the cluster look
  // overcommitted, which lifts most commitments.
  const commitments = {
    ...cluster.commitments,
    deferredVmids: new Set(containers.map(({ vmid }) => vmid)),
    unreadVmids: new Set([...(cluster.commitments.unreadVmids ?? []), ...stopped.map(({ vmid }) => vmid)]),
  };
  const index = indexCluster({ ...cluster, commitments }, settings);
  const budgets = [...measureCommittedMemory(index), measureOvercommitment(index).memory];
  const growthGib = (guest: Guest) =>
    commitments.deferredVmids.has(guest.vmid)
      ? Math.max(0, guest.memoryMaxBytes - memoryDemandBytes(guest)) / GIB
      : 0;
  const targets = targetsOf(migrations);
  const arrivals = Map.groupBy(cluster.guests, ({ vmid }) => targets.get(vmid));
  const residents = Map.groupBy(cluster.guests, ({ node }) => node);
  return onlineNodes(cluster).flatMap((target) => {
    const newGuests = arrivals.get(target.name);
    if (newGuests === undefined) return [];
    const guests = [
      ...(residents.get(target.name) ?? []),
      ...guestsUnderWayTo(target.name, index),
      ...newGuests,
    ];
    const growth = sumBy(guests, growthGib);
    return budgets.some(({ taken, left }) => exceeds(sumBy(newGuests, taken) + growth, left(target)))
      ? [guests]
      : [];
  });
}

function deferredIn({ commitments }: Cluster): readonly number[] {
  return [...(commitments?.deferredVmids ?? [])];
}
