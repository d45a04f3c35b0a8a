import { adoptUntrackedMigrations } from '../../migrations/outcome/adoption.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/**
 * Lets a new policy acquire the cluster, and track the running migrations of our Proxmox user that no status lists.
 * Returns whether it has adopted any. The policy keeps the cluster in either case, until the caller releases it.
 *
 * @param inventory If it is not given, the cluster is read, but only for a policy that has acquired it.
 */
export async function acquireClusterAndAdopt(
  context: EvaluationContext,
  inventory?: Inventory,
): Promise<boolean> {
  const { record, runner, signal } = context;
  const { spec, status } = record.policy;
  if (status.lastEvaluationTime !== undefined || spec.mode === 'DryRun') return false;
  const otherHolder = runner.acquireCluster();
  if (otherHolder !== undefined) return false;
  return await adoptUntrackedMigrations(context, inventory ?? (await context.readInventory(signal)));
}
