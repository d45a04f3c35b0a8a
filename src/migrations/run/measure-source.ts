import { withAverageCpu } from '../../balancing/load/average-cpu.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { withRunningMigrations } from '../../balancing/load/running-migrations.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { SATURATED_SHARE } from '../../balancing/model/thresholds.ts';
import { hasBecomeNeedless } from '../../balancing/review/early-end.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MigrationContext } from '../migration-context.ts';
import type { Run } from '../migration-scratch.ts';
import { statisticsDelayMs } from '../outcome/settled-statistics.ts';

/** How long after a migration the run waits for an average. By default, the operator has two new samples by then. */
const MAX_SAMPLING_MS = 180_000;

/**
 * Says whether the source of an optional migration still needs it. One reading is enough to show that the node is still
 * saturated. It is not enough to skip a migration, because it may be a dip, unless there are no samples to wait for.
 */
export async function measureSource(
  context: MigrationContext,
  { settings, ended, expectedCpus }: Run,
  migration: PlannedMigration,
  { cluster, proxmoxTime }: Inventory,
): Promise<'Unmeasured' | 'Needed' | 'Needless'> {
  if ((await statisticsDelayMs(context, proxmoxTime)) > 0) return 'Unmeasured';
  const samples = context.proxmox.loadHistory();
  const averaged = withAverageCpu(cluster, settings, samples, proxmoxTime);
  const stats = onlineNodes(averaged).find(({ name }) => name === migration.source)?.stats;
  const mayBeDip = stats && stats.presentCpuShare === undefined && stats.cpuUsedShare < SATURATED_SHARE;
  const isSampling =
    samples.some(({ time }) => proxmoxTime - time < MAX_SAMPLING_MS) &&
    ended.some(({ endTime }) => proxmoxTime - endTime < MAX_SAMPLING_MS);
  if (mayBeDip && isSampling) return 'Unmeasured';
  const index = indexCluster(withRunningMigrations(accountMemory(averaged, settings)), settings);
  return hasBecomeNeedless(migration, index, expectedCpus) ? 'Needless' : 'Needed';
}
