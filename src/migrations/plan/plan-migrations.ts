import { withAverageLoads } from '../../balancing/load/average-load.ts';
import { type Cluster, withExaminations } from '../../balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Planner } from '../../plan-worker/planner.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MigrationContext } from '../migration-context.ts';
import { movedGuests } from '../record/companions.ts';
import { cooldownEndTimes } from '../record/cooldowns.ts';
import { liveDepartures } from '../record/departures.ts';
import { withFailingTargets } from '../record/failing-targets.ts';
import { withIncomingMemory } from '../record/in-flight.ts';
import type { MigrationRestrictions } from '../record/migration-record.ts';
import { makeCachedPlan } from './cached-plan.ts';

/** The inputs of `planMigrations`. */
export interface PlanRequest {
  readonly inventory: Inventory;
  readonly settings: BalanceSettings;
  /** The window over which loads are averaged. With 0, the current loads are used. */
  readonly loadWindowMs: number;
  readonly restrictions: MigrationRestrictions;
  readonly planner: Planner;
  /** The namespace of the BalancePolicy or NodeMaintenance. The planner uses it for fair queuing. */
  readonly tenant: string;
  /** Whether a user has asked for this plan. */
  readonly isRequested?: boolean;
}

/** A plan for a live cluster. */
export interface LivePlan {
  readonly plan: Plan;
  readonly settings: BalanceSettings;
  /** The cluster that the plan was made for, without the guests' cooldowns. */
  readonly cluster: Cluster;
  readonly clusterWithCooldowns: Cluster;
  /**
   * If guest cooldowns are all that prevents useful migrations, the time at which the first of those
   * migrations becomes possible. Otherwise undefined.
   */
  readonly coolingUntil: number | undefined;
}

/** The maximum number of guests whose configuration and migration preconditions are read for one plan. */
const MAX_EXAMINATIONS = 100;

/**
 * Makes a plan from the inventory, the load history, in-flight migrations and the results of earlier
 * migrations.
 */
export async function planMigrations(
  context: MigrationContext,
  { inventory, settings, loadWindowMs, restrictions, planner, tenant, isRequested = false }: PlanRequest,
): Promise<LivePlan> {
  const { proxmox, memory, clock, signal } = context;
  const { proxmoxTime } = inventory;
  const now = clock.now();
  const window = { now: proxmoxTime, milliseconds: loadWindowMs };
  const expected = withIncomingMemory(inventory.cluster, context.others().entries);
  const cluster = withFailingTargets(
    withAverageLoads(expected, proxmox.loadHistory(), window),
    restrictions.failingTargets,
    proxmoxTime,
    settings.terms,
  );
  const present = markDepartures(cluster, restrictions, now, proxmoxTime);
  const cooldownEnds = cooldownEndTimes(restrictions.cooldowns, now);
  const clusterWithCooldowns = markCooldowns(present, cooldownEnds);
  const makePlan = (wanted: Cluster) => planner.makePlan(wanted, settings, { tenant, signal });
  const { plan, examinations } = await makeCachedPlan(context, {
    cluster: clusterWithCooldowns,
    proxmoxTime,
    isRequested,
    makePlan,
    settings,
    budget: { maxGuests: MAX_EXAMINATIONS, carriedOver: memory.examinations },
  });
  const hasCooldowns = clusterWithCooldowns.guests.some(({ cooldownUntil }) => cooldownUntil !== undefined);
  const coolingUntil =
    plan.exhausted !== undefined && hasCooldowns
      ? earliestCooldownEnd(await makePlan(withExaminations(present, examinations)), cooldownEnds)
      : undefined;
  return {
    plan,
    settings,
    cluster: withExaminations(cluster, examinations),
    clusterWithCooldowns,
    coolingUntil,
  };
}

/** Annotates each guest with the nodes it has recently left, and each node with when a guest last left it. */
function markDepartures(
  cluster: Cluster,
  restrictions: MigrationRestrictions,
  now: number,
  proxmoxTime: number,
): Cluster {
  const live = liveDepartures(restrictions, now);
  if (live.length === 0) return cluster;
  const byGuest = Map.groupBy(live, ({ vmid }) => vmid);
  const byNode = Map.groupBy(live, ({ node }) => node);
  const guests = cluster.guests.map((guest) => {
    const left = byGuest.get(guest.vmid);
    return left ? { ...guest, leftNodes: left.map(({ node }) => node) } : guest;
  });
  const nodes = cluster.nodes.map((node) => {
    const left = byNode.get(node.name);
    if (!left || node.availability !== 'Online') return node;
    const last = Math.max(...left.map(({ time }) => Date.parse(time)));
    return { ...node, lastLeftTime: last - now + proxmoxTime };
  });
  return { ...cluster, guests, nodes };
}

/** Returns a copy of the cluster with `cooldownUntil` set on each guest that is in cooldown. */
function markCooldowns(cluster: Cluster, cooldownEnds: ReadonlyMap<number, number>): Cluster {
  if (cooldownEnds.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const end = cooldownEnds.get(guest.vmid);
    return end === undefined ? guest : { ...guest, cooldownUntil: formatTime(end) };
  });
  return { ...cluster, guests };
}

/**
 * Takes a plan that was made with cooldowns ignored. Among its migrations that cooldowns currently block,
 * finds the one that is unblocked first, and returns that time.
 */
function earliestCooldownEnd(
  { migrations }: Plan,
  cooldownEnds: ReadonlyMap<number, number>,
): number | undefined {
  const ends = migrations
    .map((migration) => Math.max(...movedGuests(migration).map(({ vmid }) => cooldownEnds.get(vmid) ?? 0)))
    .filter((end) => end > 0);
  return ends.length === 0 ? undefined : Math.min(...ends);
}
