import { withoutZfsCache } from '../../balancing/load/zfs-cache.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { Run } from '../migration-memory.ts';

/**
 * Returns why a step must not start although its target has enough free memory, or undefined. The plan counted
 * on an earlier guest leaving that target, as in an exchange. If that guest is still there, the step would
 * take the target above `relieveAbove`.
 */
export function whyNoRoomYet(
  step: PlannedMigration,
  { planned, ended, settings }: Run,
  given: Cluster,
): string | undefined {
  const hasLeft = ({ vmid, source }: PlannedMigration) =>
    ended.some((move) => move.succeeded && move.vmid === vmid && move.source === source);
  const awaited = planned
    .slice(0, planned.indexOf(step))
    .find((earlier) => earlier.source === step.target && !hasLeft(earlier));
  if (awaited === undefined || settings.strategy !== 'Optimize') return undefined;
  const cluster = withoutZfsCache(given, settings);
  const stats = onlineNodes(cluster).find(({ name }) => name === step.target)?.stats;
  if (stats === undefined) return undefined;
  const usedBytes = stats.memoryUsedBytes + indexCluster(cluster, settings).incomingBytes(step.target);
  const addedBytes = step.companions.reduce((sum, { memoryBytes }) => sum + memoryBytes, step.memoryBytes);
  const fits =
    addedBytes === 0 || usedBytes + addedBytes <= settings.relieveAbove.memory * stats.memoryTotalBytes;
  return fits ? undefined : `guest ${awaited.vmid} has not made room on ${step.target}`;
}
