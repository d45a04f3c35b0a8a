import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { migrationMs, migrationSpeed } from '../../balancing/constraints/copy-time.ts';
import { copiedBytes } from '../../balancing/constraints/volumes.ts';
import { currentLoad } from '../../balancing/load/load.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import { type PlanBasis, relievesNode } from '../../balancing/model/plan-basis.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { descending, maxBy, sum, sumBy } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { movedBytes, movedGuests } from '../../migrations/record/companions.ts';
import { nextGap } from '../windows.ts';
import { halfwayLimits } from './halfway-guests.ts';
import type { Proposal } from './propose.ts';

/**
 * An exchange may first bring a guest to a busy node, to make room for one that leaves it, or overfill a node. If the window closed
 * in between, the node would stay worse off until the next one (docs/development/decisions/exchanges.md).
 */

/** The time that a migration takes besides copying, until the statistics let the next one start. */
const MIGRATION_OVERHEAD_MS = 60_000;

/**
 * Returns the migrations that begin such an exchange, each with the last time at which it may start. Times are
 * on the operator's clock. The result is empty if the policy's window does not close.
 */
export function exchangeDeadlines(
  spec: BalancePolicySpec,
  livePlan: LivePlan,
  { migrations, basis }: Pick<Proposal, 'migrations' | 'basis'>,
  now: number,
): ReadonlyMap<PlannedMigration, number> {
  const { cluster, settings } = livePlan;
  const exchanges = [
    ...findExchanges(migrations, livePlan, basis),
    ...findOverfills(migrations, livePlan, basis),
  ];
  const gap = exchanges.length === 0 ? undefined : nextGap(spec.windows, now);
  if (gap === undefined) return new Map();
  const index = indexCluster(cluster, settings);
  const durationMs = (migration: PlannedMigration) =>
    migrationMs(bytesToCopy(migration, index), migrationSpeed(index), MIGRATION_OVERHEAD_MS);
  const deadlines = exchanges.map(
    (each) => [each.first, gap.closes - sumBy(each.migrations, durationMs)] as const,
  );
  // If a migration begins two exchanges, the earlier deadline counts: it is sorted last, and a Map keeps the last entry.
  return new Map(deadlines.sort(descending(([, deadline]) => deadline)));
}

/** Like `findExchanges`, for each migration that takes its target above `relieveAbove.memory` for a while. */
function findOverfills(migrations: readonly PlannedMigration[], livePlan: LivePlan, basis: PlanBasis) {
  return [...halfwayLimits(livePlan, migrations, basis).keys()].map((first) => {
    const lastPosition = migrations.findLastIndex(({ source }) => source === first.target);
    return { first, migrations: migrations.slice(migrations.indexOf(first), lastPosition) };
  });
}

/**
 * Finds each busy node that receives a guest before it is relieved. Its `migrations` go from the node's
 * first one up to its last one, which is left out because it only has to start within the window.
 */
function findExchanges(
  migrations: readonly PlannedMigration[],
  { plan, cluster }: LivePlan,
  basis: PlanBasis,
) {
  return migrations.flatMap((arrival, position) => {
    const node = arrival.target;
    const concernsNode = ({ source, target }: PlannedMigration) => source === node || target === node;
    const departures = migrations.filter(({ source }) => source === node);
    // An idle guest may leave first to make room, which is no relief of CPU yet.
    const lacksCpu = basis.relieves.some((each) => each.node === node && each.resource === 'cpu');
    const relief = lacksCpu ? maxBy(departures, (each) => busyCpusOf(each, cluster)) : departures[0];
    if (relief === undefined || migrations.indexOf(relief) < position) return [];
    if (!relievesNode(basis, node) && !burdensBusyNode(arrival, plan)) return [];
    const first = migrations.find(concernsNode) ?? arrival;
    return [
      {
        first,
        migrations: migrations.slice(migrations.indexOf(first), migrations.findLastIndex(concernsNode)),
      },
    ];
  });
}

function busyCpusOf(migration: PlannedMigration, { guests }: Cluster): number {
  const vmids = movedGuests(migration).map(({ vmid }) => vmid);
  return sumBy(guests, (guest) => (vmids.includes(guest.vmid) ? currentLoad(guest).busyCpus : 0));
}

/** Whether the target needs relief, or is busier than the source although no rule or drain is at stake. */
function burdensBusyNode({ source, target }: PlannedMigration, { fullNodes, nodes, unmet }: Plan): boolean {
  if (fullNodes.some(({ name }) => name === target)) return true;
  const peakShareOn = (node: string) => {
    const { cpuUsedShare = 0, memoryUsedShare = 0 } = nodes.find(({ name }) => name === node) ?? {};
    return Math.max(cpuUsedShare, memoryUsedShare);
  };
  return unmet.before === 0 && peakShareOn(target) > peakShareOn(source);
}

function bytesToCopy(migration: PlannedMigration, index: ClusterIndex): number {
  const guests = movedGuests(migration).flatMap(({ vmid }) => index.guest(vmid) ?? []);
  return movedBytes(migration) + sum(copiedBytes(guests, index).values());
}
