import type { Task } from '../world/tasks/task.ts';
import { migrateContainer } from './container-migration.ts';
import type { Migration } from './migration.ts';
import { createMigrationLog } from './migration-log.ts';
import { migrateVm } from './vm-migration.ts';

/** Starts the task that migrates a guest. If `firstLine` is given, the task log starts with that line. */
export function startWorker(migration: Migration, user: string, firstLine?: string): Task {
  const { cluster, guest, target } = migration;
  const migrate = guest.type === 'qemu' ? migrateVm : migrateContainer;
  return cluster.tasks.start(
    {
      node: cluster.node(guest.node),
      type: guest.type === 'qemu' ? 'qmigrate' : 'vzmigrate',
      id: String(guest.vmid),
      user,
      migration: { vmid: guest.vmid, source: guest.node, target: target.name },
    },
    (task) => {
      if (firstLine !== undefined) task.log.push(firstLine);
      return migrate({ ...migration, task, log: createMigrationLog(cluster, task) });
    },
  );
}
