import { withGuestsMoved } from '../../balancing/capacity/model/what-if.ts';
import { type StepObstacle, unreadNodeAdvice } from '../../balancing/constraints/recheck.ts';
import { hasBeenBusy } from '../../balancing/load/lasting-load.ts';
import { currentLoad } from '../../balancing/load/load.ts';
import type { LoadSample } from '../../balancing/load/load-history.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, withStats } from '../../balancing/model/cluster.ts';
import { type PlannedMigration, targetsOf } from '../../balancing/model/plan.ts';
import { type PlanBasis, relievesNode } from '../../balancing/model/plan-basis.ts';
import { nodesOutOfMemory } from '../../balancing/model/urgency.ts';
import { isInterdependent, obstaclesAtEnd } from '../../balancing/review/end-of-plan.ts';
import { basisOf, preflightSettings } from '../../balancing/review/preflight-settings.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { addTo } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { nameOf } from '../../migrations/record/companions.ts';
import { checkStep } from '../../migrations/run/preflight.ts';
import { halfwayLimits } from './halfway-guests.ts';

interface WaitingPlan {
  readonly migrations: readonly PlannedMigration[];
  readonly basis: PlanBasis;
  readonly isApproved: boolean;
}

/**
 * Takes a plan through the preflight check step by step, and then checks the limits at its end. Returns the gravest
 * obstacle, or undefined if the plan can run now.
 *
 * @param recent The recorded loads, which tell a busy target from a burst.
 */
export function replayPlan(
  { migrations, basis, isApproved }: WaitingPlan,
  live: LivePlan,
  recent: readonly LoadSample[],
): StepObstacle | undefined {
  const settings = preflightSettings(live, basis);
  const run = { settings, halfwayLimits: halfwayLimits(live, migrations, basis) };
  const lacksMemory = nodesOutOfMemory(live.plan).some((node) => relievesNode(basis, node));
  let cluster = live.clusterWithCooldowns;
  const steps = migrations.map((migration) => {
    const found = obstacleTo({ migration, run, cluster });
    // The run skips a migration that no other one counts on. Only a lack of memory cannot wait for a lock to end.
    const isLost = found?.kind === 'Lasting' || (found?.kind === 'Passing' && lacksMemory);
    const isSkipped = isApproved && isLost && !isInterdependent(migration, migrations);
    if (!isSkipped) cluster = clusterAfter(migration, cluster);
    return { migration, found, isSkipped };
  });
  const remaining = steps.filter(({ isSkipped }) => !isSkipped);
  const possible = steps.filter(({ found }) => found?.kind !== 'Lasting').map(({ migration }) => migration);
  const index = indexCluster(accountMemory(live.cluster, settings), settings);
  const latest = basisOf(live);
  const hasAlternative =
    latest.repairedGuests >= basis.repairedGuests &&
    basis.relieves.every(({ node }) => relievesNode(latest, node)) &&
    (live.plan.migrations.length < migrations.length ||
      obstaclesAtEnd(live.plan.migrations, latest, index, false).length === 0);
  const all = [
    ...(remaining.length > 0 ? remaining : steps).flatMap(({ found }) => found ?? []),
    ...obstaclesAtEnd(possible, basis, index, !hasAlternative),
  ];
  return (
    all.find(({ kind }) => kind === 'Lasting') ??
    all.find((each) => each.kind === 'Busy' && hasBeenBusy(each, cluster, recent)) ??
    (all[0] && { ...all[0], kind: 'Passing' })
  );
}

/** Names the guest of an obstacle. While one of its nodes cannot be read, the obstacle is not known to last. */
function obstacleTo(step: Parameters<typeof checkStep>[0]): StepObstacle | undefined {
  const found = checkStep(step);
  if (found === undefined) return undefined;
  const { source, target } = step.migration;
  const reason = `${nameOf(step.migration)}: ${found.reason}`;
  const unread = step.cluster.nodes.find(
    ({ name, availability }) => availability === 'Unknown' && [source, target].includes(name),
  );
  return unread
    ? { kind: 'Passing', reason, heldOn: source, advice: unreadNodeAdvice(unread.name) }
    : { ...found, reason };
}

/** Predicts the cluster once its statistics show a migration. */
function clusterAfter(migration: PlannedMigration, cluster: Cluster): Cluster {
  const targets = targetsOf([migration]);
  const addedCpus = new Map<string, number>();
  for (const guest of cluster.guests.filter(({ vmid }) => targets.has(vmid))) {
    addTo(addedCpus, guest.node, -currentLoad(guest).busyCpus);
    addTo(addedCpus, migration.target, currentLoad(guest).busyCpus);
  }
  return withStats(withGuestsMoved(cluster, targets), ({ name, stats }) => ({
    cpuUsedShare: stats.cpuUsedShare + (addedCpus.get(name) ?? 0) / stats.cpuThreads,
  }));
}
