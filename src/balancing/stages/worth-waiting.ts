import { lastingBlock } from '../constraints/guest-block.ts';
import { traitsOfGuestBlock } from '../model/block.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import type { BalanceSettings, Plan } from '../model/plan.ts';
import { makesFailureLikely } from '../model/recent-failures.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import type { NextStage } from './stage.ts';

/**
 * Returns the plan that will be possible once the guests' tasks and cooldowns have ended, or undefined if no guest waits.
 * It shows whether waiting avoids a harmful migration, and is never executed. A lock without a task may never end, and
 * neither may the backoffs of a guest that keeps failing, so those guests are not waited for.
 */
export function planAfterWaits(
  cluster: Cluster,
  settings: BalanceSettings,
  next: NextStage,
): Plan | undefined {
  const index = indexCluster(cluster, settings);
  const sparedVmids = new Set(settings.sparedVmids);
  function isFreeSoon(guest: Guest): boolean {
    const { vmid, activeTask, lock, cooldownUntil, startCooldownUntil, settling } = guest;
    const timedWait = lock === undefined ? (cooldownUntil ?? startCooldownUntil ?? settling) : undefined;
    const isWaiting = Boolean(activeTask ?? timedWait);
    const failures = settings.recentFailures?.guests.get(vmid);
    if (!isWaiting || sparedVmids.has(vmid) || (failures && makesFailureLikely(failures))) return false;
    if (guest.movedBack || guest.hardToMigrateUntil) return false;
    const block = lastingBlock(guest, index);
    // A failed examination does not count, because Proxmox refuses to examine a locked VM.
    return block === undefined || traitsOfGuestBlock(block).group === 'Unexamined';
  }
  const waitingVmids = cluster.guests.filter(isFreeSoon).map(({ vmid }) => vmid);
  if (waitingVmids.length === 0) return undefined;
  const endsWaitsOf = new Set([...(settings.waiver?.endsWaitsOf ?? []), ...waitingVmids]);
  return next({ settings: { ...settings, waiver: { ...settings.waiver, endsWaitsOf } } });
}
