import type { BalancePolicyStatus, CooldownEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { expectedGrowthBytes, halfwayLimit } from '../../balancing/load/halfway-memory.ts';
import { memoryChanges } from '../../balancing/load/load.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { BalanceSettings, PlannedMigration } from '../../balancing/model/plan.ts';
import type { PlanBasis } from '../../balancing/model/plan-basis.ts';
import { isRecent } from '../../lib/clock.ts';
import { addTo, indexBy } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { withOnlyBackoff } from '../../migrations/record/cooldowns.ts';
import { lastDeparture } from '../../migrations/record/departures.ts';
import type { PolicyUpdate } from '../policy.ts';

/**
 * Follows the guests whose arrival takes a node above `relieveAbove.memory` halfway through an exchange. If the exchange
 * does not finish, they may leave again at once (docs/development/decisions/exchanges.md#halfway-memory).
 */

export type HalfwayGuests = NonNullable<BalancePolicyStatus['halfwayGuests']>;

/** For how long a guest may use less memory after its arrival than before, for example as a restarted container. */
const GROWTH_MS = 900_000;

/**
 * Returns the migrations that overfill their target until a later one leaves it, each with the most bytes that the
 * target may then use.
 *
 * @param migrations The proposed migrations, which may be those of an earlier plan that a user has approved.
 */
export function halfwayLimits(
  { clusterWithCooldowns, settings }: LivePlan,
  migrations: readonly PlannedMigration[],
  basis: PlanBasis,
): ReadonlyMap<PlannedMigration, number> {
  const limits = new Map<PlannedMigration, number>();
  // A migration for a rule or a drain may fill its target further, and is not undone.
  const isRepair = basis.repairedGuests > 0;
  if (settings.halfwayMemory === undefined || migrations.length < 2 || isRepair) return limits;
  const cluster = accountMemory(clusterWithCooldowns, settings);
  const maxShare = halfwayLimit(cluster, settings) ?? settings.relieveAbove.memory;
  const nodes = indexBy(onlineNodes(cluster), ({ name }) => name);
  const addedBytes = new Map<string, number>();
  for (const [position, migration] of migrations.entries()) {
    const { target } = migration;
    const vmids = movedGuests(migration).map(({ vmid }) => vmid);
    const movingGuests = cluster.guests.filter(({ vmid }) => vmids.includes(vmid));
    for (const [node, bytes] of memoryChanges(movingGuests.map((guest) => ({ guest, target }))))
      addTo(addedBytes, node, bytes);
    const stats = nodes.get(target)?.stats;
    if (stats === undefined || !migrations.slice(position).some(({ source }) => source === target)) continue;
    const thresholdBytes = settings.relieveAbove.memory * stats.memoryTotalBytes;
    if (stats.memoryUsedBytes + (addedBytes.get(target) ?? 0) <= thresholdBytes) continue;
    const growthBytes = expectedGrowthBytes([
      ...cluster.guests.filter(({ node }) => node === target),
      ...movingGuests,
    ]);
    limits.set(migration, Math.max(thresholdBytes, maxShare * stats.memoryTotalBytes - growthBytes));
  }
  return limits;
}

/** Sets `status.halfwayGuests` to the entries that still hold, and those of the run that starts now. */
export function followHalfwayGuests(
  livePlan: LivePlan,
  migrations: readonly PlannedMigration[],
  basis: PlanBasis,
): PolicyUpdate {
  const arrivals = [...halfwayLimits(livePlan, migrations, basis).keys()].flatMap((migration) =>
    movedGuests(migration).map(({ vmid }) => ({ vmid, node: migration.target })),
  );
  const guests = [...(livePlan.settings.halfwayGuests ?? []), ...arrivals].slice(
    0,
    POLICY_LIMITS.halfwayGuests,
  );
  return ({ halfwayGuests: _, ...status }) =>
    guests.length > 0 ? { ...status, halfwayGuests: guests } : status;
}

/**
 * Returns the entries whose guest is on its node, unless that node is known to be within `relieveAbove.memory`. If no
 * guest has left the node since the arrival, that is believed only after `GROWTH_MS`.
 */
export function stillHalfway(
  status: BalancePolicyStatus,
  rawCluster: Cluster,
  settings: BalanceSettings,
  now: number,
): HalfwayGuests {
  const { halfwayGuests = [], departures = [] } = status;
  if (halfwayGuests.length === 0) return halfwayGuests;
  const cluster = accountMemory(rawCluster, settings);
  const relievedNodes = onlineNodes(cluster)
    .filter(({ stats }) => stats.memoryUsedBytes <= settings.relieveAbove.memory * stats.memoryTotalBytes)
    .map(({ name }) => name);
  return halfwayGuests.filter(({ vmid, node }) => {
    if (!cluster.guests.some((guest) => guest.vmid === vmid && guest.node === node)) return false;
    const arrivalMs = Date.parse(lastDeparture(status, vmid)?.time ?? '');
    const isFinished = departures.some((each) => each.node === node && Date.parse(each.time) >= arrivalMs);
    return !relievedNodes.includes(node) || (!isFinished && isRecent(arrivalMs, now, GROWTH_MS));
  });
}

/**
 * Lifts the cooldowns of the guests. The backoff after a failed migration stays.
 *
 * @param cooldownMs The `guestCooldown` with which the policy has stored its own entries.
 */
export function withoutHalfwayCooldowns(
  ownCooldowns: readonly CooldownEntry[],
  otherCooldowns: readonly CooldownEntry[],
  entries: HalfwayGuests,
  cooldownMs: number,
): readonly CooldownEntry[] {
  const isHalfway = ({ vmid }: CooldownEntry) => entries.some((entry) => entry.vmid === vmid);
  return [
    ...ownCooldowns.map((entry) => (isHalfway(entry) ? withOnlyBackoff(entry, cooldownMs) : entry)),
    ...otherCooldowns,
  ].filter((entry) => entry.failures > 0 || !isHalfway(entry));
}
