import type { Cluster } from '../world/cluster.ts';
import type { Process } from '../world/engine/process.ts';
import type { Guest } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import { waitForTasks } from '../world/task-runner.ts';
import type { Task } from '../world/tasks/task.ts';
import { startMigration } from './start-migration.ts';

interface BulkMigration {
  /** `migrateall` is a node's action, and `bulk-migrate` the datacenter's. */
  readonly type: 'migrateall' | 'bulk-migrate';
  /** The node that runs the task. For the datacenter's action, it need be neither a source nor the target. */
  readonly node: Node;
  readonly guests: readonly Guest[];
  readonly target: Node;
  readonly user: string;
}

/**
 * Starts a Bulk Migrate, which runs each guest's own task in turn, under the user's name. The task of an HA guest
 * only asks HA, so that guest may move after the end (docs/development/proxmox-api.md §14.2).
 */
export function startBulkMigration(cluster: Cluster, bulk: BulkMigration): Task {
  const { type, node, user } = bulk;
  return cluster.tasks.start({ type, node, user, id: '' }, () => migrateInTurn(cluster, bulk));
}

function* migrateInTurn(cluster: Cluster, { guests, target, user }: BulkMigration): Process {
  const options = {
    withLocalDisks: true,
    targetStorage: undefined,
    bandwidthLimit: cluster.options.migrationLimit(),
    restart: true,
    shutdownTimeoutMs: 180_000,
    force: false,
  };
  for (const guest of guests) {
    if (guest.node === target.name || !cluster.node(guest.node).online) continue;
    yield* waitForTasks(cluster.timeline, [startMigration({ cluster, guest, target, options }, user)]);
  }
}
