import type { FailingTarget } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { acceptsNoGuestsFor, withNoGuestsReason } from '../../balancing/model/unavailable-targets.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isRecent } from '../../lib/clock.ts';
import { indexBy, partition } from '../../lib/collections.ts';
import { extendToOthers } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { UnavailableTarget } from './emptied-nodes.ts';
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
const MAX_BACKOFF_MS = 43_200_000;
/** How long a failure counts towards the threshold. */
export const FAILURE_RETENTION_MS = 86_400_000;

/** Whether so many migrations to the node have failed in a row that the node is the likely cause. */
export function isFailingRepeatedly({ failures }: Pick<FailingTarget, 'failures'>): boolean {
  return failures >= FAILURE_THRESHOLD;
}

/** Returns the entry with its failure count capped, so that it causes at most the shortest backoff. */
export function withFirstBackoff(target: FailingTarget): FailingTarget {
  return { ...target, failures: Math.min(target.failures, FAILURE_THRESHOLD) };
}

/** Returns the status with the target's failure entry updated for a migration's outcome. */
export function withTargetOutcome<S extends MigrationRecord>(
  status: S,
  node: string,
  { outcome, endTime }: MigrationEnd,
): S {
  if (outcome === 'NotStarted' || outcome === 'Superseded') return status;
  const { failingTargets = [] } = status;
  const oldEntry = failingTargets.find((each) => each.node === node);
  const otherEntries = failingTargets.filter((each) => each !== oldEntry);
  if (outcome === 'Succeeded') return oldEntry ? { ...status, failingTargets: otherEntries } : status;
  const entry: FailingTarget = {
    node,
    since: formatTime(endTime),
    failures: Math.min((oldEntry?.failures ?? 0) + 1, POLICY_LIMITS['failingTargets[].failures']),
  };
  return { ...status, failingTargets: [entry, ...otherEntries].slice(0, POLICY_LIMITS.failingTargets) };
}

/** Returns the targets that still count as failing at `proxmoxTime`. */
export function stillFailing(
  targets: readonly FailingTarget[],
  proxmoxTime: number,
): readonly FailingTarget[] {
  return targets.filter(({ since }) => isRecent(Date.parse(since), proxmoxTime, FAILURE_RETENTION_MS));
}

/**
 * Returns the cluster with `noGuestsReason` set on the failing nodes that must be avoided.
 *
 * @param untriedSources The nodes whose guests wait only for the shortest backoff (see `untriedReliefs`).
 */
export function withFailingTargets(
  cluster: Cluster,
  targets: readonly FailingTarget[],
  proxmoxTime: number,
  untriedSources: readonly string[] = [],
): Cluster {
  const avoidedNodes = stillFailing(targets, proxmoxTime).flatMap((each) => {
    const why = avoidanceReason(each, proxmoxTime);
    return why === undefined ? [] : [{ ...each, why }];
  });
  const [avoidedByAll, avoidedBySome] = partition(
    avoidedNodes,
    ({ since }) => untriedSources.length === 0 || isRecent(Date.parse(since), proxmoxTime, BACKOFF_BASE_MS),
  );
  const unavailableTargets = avoidedBySome.map(({ node, why }) => ({ node, why }));
  const guests = cluster.guests.map((guest) =>
    avoidedBySome.length === 0 || untriedSources.includes(guest.node)
      ? guest
      : { ...guest, unavailableTargets },
  );
  return withNoGuestsReason(
    { ...cluster, guests },
    'FailingTarget',
    ({ name }) => avoidedByAll.findLast(({ node }) => node === name)?.why,
  );
}

/** Says which nodes may not receive guests. Nodes with the same cause share a message. */
export function describeFailingTargets(
  { nodes }: Pick<Cluster, 'nodes'>,
  unavailableTargets: readonly UnavailableTarget[] = [],
): readonly string[] {
  const targets = indexBy(unavailableTargets, ({ node }) => node);
  const closedNodes = nodes.flatMap((node) => {
    const { name, noGuestsReason: reason } = node;
    const target = acceptsNoGuestsFor(node, 'EmptiedOrOftenOff') ? targets.get(name) : undefined;
    const label = target?.kind === 'GuestHasLeft' ? `${name} (until ${formatTime(target.until)})` : name;
    return reason === undefined ? [] : { name, reason, label, cause: target && sharedCauseOf(target) };
  });
  const groups = Map.groupBy(closedNodes, ({ name, cause }) => cause ?? `Node/${name}`);
  return [...groups.values()].map(([first, ...others]) => {
    const labels = others.map(({ label }) => label);
    return extendToOthers(`${first?.name} ${first?.reason}.`, labels.join(', '));
  });
}

/** Names the cause that a node may have in common with others. Returns undefined if its cause is its own. */
function sharedCauseOf(target: UnavailableTarget): string | undefined {
  switch (target.kind) {
    case 'BulkTask':
      return `BulkTask/${target.task}`;
    case 'GuestLeaves':
    case 'GuestHasLeft':
      return `${target.kind}/${target.user}`;
    case 'OftenOff':
      return `OftenOff/${target.days}`;
    case 'TasksUnread':
    case 'OffTimesUnread':
      return undefined;
  }
}

/**
 * Returns why the node is avoided, as a phrase to follow the node's name: "receives no guests until ...".
 * Returns undefined if the node may receive guests.
 */
function avoidanceReason(target: FailingTarget, proxmoxTime: number): string | undefined {
  const end = avoidedUntil([target], target.node, proxmoxTime);
  return end === undefined
    ? undefined
    : `receives no guests until ${formatTime(end)}, because the last ${target.failures} migrations to it failed`;
}

/** Returns when the node may receive guests again, or undefined if it may now. */
export function avoidedUntil(
  targets: readonly FailingTarget[],
  node: string,
  proxmoxTime: number,
): number | undefined {
  const endTimes = stillFailing(targets, proxmoxTime)
    .filter((target) => target.node === node && isFailingRepeatedly(target))
    .map(
      ({ since, failures }) =>
        Date.parse(since) + exponentialBackoff(failures - FAILURE_THRESHOLD, BACKOFF_BASE_MS, MAX_BACKOFF_MS),
    );
  const end = Math.max(...endTimes);
  return end > proxmoxTime ? end : undefined;
}
