import { type Migration, runningMigrations } from '../guests/migration.ts';
import { startWorker } from '../guests/start-worker.ts';
import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
import { type Guest, kindOf, serviceId } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';
import { checkMove } from './placement.ts';
import { requestMove } from './requests.ts';
import { isHaManaged } from './service.ts';

const QUEUE_MS = 1_000;

/** Starts a migration task as `user`. For an HA guest, the task only submits a request to HA. */
export function startMigration(migration: Migration, user: string): Task {
  const { cluster, guest, target } = migration;
  if (runningMigrations(cluster, guest.vmid).length > 0)
    cluster.recordViolation(`two migrations of ${guest.type}/${guest.vmid} overlap`);
  if (!isHaManaged(cluster, guest)) return startWorker(migration, user);
  return cluster.tasks.start(
    {
      node: cluster.node(guest.node),
      type: 'hamigrate',
      id: String(guest.vmid),
      user,
      migration: { vmid: guest.vmid, source: guest.node, target: target.name },
    },
    (task) => requestFromHa(cluster, task, guest, target),
  );
}

/**
 * Runs a `hamigrate` task, which only queues a request. The HA manager and the source node's HA agent perform
 * the migration later (docs/development/proxmox-api.md §6.4).
 */
function* requestFromHa(cluster: Cluster, task: Task, guest: Guest, target: Node): Process {
  task.log.push(`Requesting HA migration for ${kindOf(guest)} ${guest.vmid} to node ${target.name}`);
  yield delay(cluster.timeline, QUEUE_MS);
  const rejection = rejectionOutput(cluster, guest, target);
  if (rejection.length > 0) {
    task.log.push(...rejection);
    const command = `ha-manager migrate ${serviceId(guest)} ${target.name}`;
    throw new TaskFailure(`command '${command}' failed: exit code 255`);
  }
  requestMove(cluster, guest, target.name);
}

/**
 * Returns the error output of `ha-manager migrate`, or no lines if the command accepts the request. Before
 * PVE 9.0, the command checks no HA rules. The command also accepts a target that is offline or in
 * maintenance. The HA manager later drops such a request with only a log message.
 */
function rejectionOutput(cluster: Cluster, guest: Guest, target: Node): readonly string[] {
  const sid = serviceId(guest);
  if (guest.service?.state === 'error') {
    return [`service '${sid}' in error state, must be disabled and fixed first`];
  }
  if (!cluster.node(guest.node).profile.features.has('haRules')) return [];
  const { blocking } = checkMove(cluster, guest, target.name);
  if (blocking.length === 0) return [];
  const reasons = blocking.map(({ sid: other, cause }) => {
    const affinity = cause === 'resource-affinity' ? ` in negative affinity with resource '${sid}'` : '';
    return `- resource '${other}' on target node '${target.name}'${affinity}`;
  });
  return [`cannot migrate resource '${sid}' to node '${target.name}':`, '', ...reasons, ''];
}
