import type { FailingTarget } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { type HasTerms, type SettingTerms, termsOf } from '../../balancing/model/setting-terms.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isRecent } from '../../lib/clock.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { MigrationEnd, MigrationRecord } from './migration-record.ts';

/**
 * Maintains `status.failingTargets`, which lists the target nodes of failed migrations. Plans avoid these
 * nodes, so that a broken node harms no more guests and the other nodes are still balanced. The list survives
 * operator restarts. If more targets fail than it holds, the problem is cluster-wide, and the policy pauses
 * with the reason `MigrationsFailing`. Times are on the Proxmox clock.
 */

/**
 * The number of failed migrations after which a target node is avoided. One failure is not enough, because
 * its cause is more likely the guest than the node. The guest is put in cooldown instead.
 */
const FAILURE_THRESHOLD = 2;
const BACKOFF_BASE_MS = 600_000;
const MAX_BACKOFF_MS = 21_600_000;
/** How long a failure counts towards the threshold. */
const FAILURE_RETENTION_MS = 86_400_000;
/**
 * How far a guest's statistics may lag behind. Right after a migration, the statistics still describe the
 * guest on its previous node.
 */
const MAX_STATS_AGE_MS = 30_000;

/** Returns the status with the target's failure entry updated for a migration's outcome. */
export function withTargetOutcome<S extends MigrationRecord>(
  status: S,
  node: string,
  { outcome, endTime, downGuest }: MigrationEnd,
): S {
  if (outcome === 'NotStarted' || outcome === 'Superseded') return status;
  const { failingTargets = [] } = status;
  const before = failingTargets.find((each) => each.node === node);
  const others = failingTargets.filter((each) => each !== before);
  if (outcome === 'Succeeded') return before ? { ...status, failingTargets: others } : status;
  const down = downGuest ?? before?.downGuest;
  const entry: FailingTarget = {
    node,
    since: formatTime(endTime),
    failures: Math.min((before?.failures ?? 0) + 1, POLICY_LIMITS['failingTargets[].failures']),
    ...(down === undefined ? {} : { downGuest: down }),
  };
  return { ...status, failingTargets: [entry, ...others].slice(0, POLICY_LIMITS.failingTargets) };
}

/** Returns the targets that still count as failing, given a cluster read at `proxmoxTime`. */
export function stillFailing(
  targets: readonly FailingTarget[],
  { guests }: Pick<Cluster, 'guests'>,
  proxmoxTime: number,
): readonly FailingTarget[] {
  const hasStarted = ({ node, since, downGuest }: FailingTarget) => {
    const hasFreshStats = Math.abs(proxmoxTime - Date.parse(since)) > MAX_STATS_AGE_MS;
    return guests.some(
      ({ vmid, status, uptimeSeconds, ...guest }) =>
        guest.node === node &&
        status === 'running' &&
        ((hasFreshStats && vmid === downGuest) ||
          proxmoxTime - uptimeSeconds * 1_000 > Date.parse(since) + MAX_STATS_AGE_MS),
    );
  };
  return targets.filter((target) => {
    if (target.downGuest !== undefined) return !hasStarted(target);
    return isRecent(Date.parse(target.since), proxmoxTime, FAILURE_RETENTION_MS);
  });
}

/** Whether so many migrations to the node have failed in a row that the node is the likely cause. */
export function isFailingRepeatedly({ failures }: Pick<FailingTarget, 'failures'>): boolean {
  return failures >= FAILURE_THRESHOLD;
}

/** Returns the cluster with `closedReason` set on the failing nodes that must be avoided. */
export function withFailingTargets(
  cluster: Cluster,
  targets: readonly FailingTarget[],
  proxmoxTime: number,
  settings: HasTerms = {},
): Cluster {
  const failing = stillFailing(targets, cluster, proxmoxTime);
  if (failing.length === 0) return cluster;
  const nodes = cluster.nodes.map((node) => {
    const reasons = failing.flatMap((target) =>
      target.node === node.name ? (avoidanceReason(target, proxmoxTime, termsOf(settings)) ?? []) : [],
    );
    const closedReason = reasons.at(-1);
    return closedReason === undefined ? node : { ...node, closedReason };
  });
  return { ...cluster, nodes };
}

/** Returns one message for each node that may not receive guests. */
export function describeFailingTargets({ nodes }: Pick<Cluster, 'nodes'>): readonly string[] {
  return nodes.flatMap(({ name, closedReason }) =>
    closedReason === undefined ? [] : [`${name} ${closedReason}.`],
  );
}

/**
 * Returns why the node is avoided, as a phrase to follow the node's name: "receives no guests until ...".
 * Returns undefined if the node may receive guests.
 */
function avoidanceReason(
  { since, failures, downGuest }: FailingTarget,
  proxmoxTime: number,
  { retryNodes }: SettingTerms,
): string | undefined {
  if (downGuest !== undefined) {
    return `receives no guests until one starts there, because guest ${downGuest} is down after its migration; once you have repaired the cause, you can also ${retryNodes}`;
  }
  if (!isFailingRepeatedly({ failures })) return undefined;
  const backoffMs = exponentialBackoff(failures - FAILURE_THRESHOLD, BACKOFF_BASE_MS, MAX_BACKOFF_MS);
  const end = Date.parse(since) + backoffMs;
  return end > proxmoxTime
    ? `receives no guests until ${formatTime(end)}, because the last ${failures} migrations to it failed`
    : undefined;
}
