import { requestStop } from '../guests/stop.ts';
import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
import type { Node } from '../world/node.ts';
import { waitForTasks } from '../world/task-runner.ts';
import { HA_TASK_LOG_HEADER } from './agent.ts';
import { activeGuests } from './service.ts';

const ROUND_MS = 5_000;
const TIMEOUT_MS = 60_000;
const IDLE = ['stopped', 'freeze', 'error', 'request_start'];

/**
 * Stops the HA agent of a node that shuts down (docs/development/proxmox-api.md §14.2). The cluster's
 * `shutdown_policy` decides what happens to the node's HA guests. With the policy `migrate`, the shutdown
 * waits until all HA guests have left the node.
 */
export function* stopHaAgent(cluster: Cluster, node: Node, command: 'reboot' | 'shutdown'): Process {
  if (!node.maintenanceMode) node.agentMode = agentMode(cluster, command);
  if (!isEvacuating(node)) {
    const guests = activeGuests(cluster).filter(
      (guest) => guest.service.node === node.name && guest.node === node.name,
    );
    const tasks = guests
      .filter(({ status }) => status !== 'stopped')
      .map((guest) =>
        requestStop(cluster, guest, { timeoutMs: TIMEOUT_MS, force: true }, 'root@pam', HA_TASK_LOG_HEADER),
      );
    yield* waitForTasks(cluster.timeline, tasks);
    // Do not wait in this mode. Once this node is offline, the HA manager restarts its guests elsewhere.
    if (node.agentMode === 'shutdown') return;
  }
  while (hasActiveServices(cluster, node)) yield delay(cluster.timeline, ROUND_MS);
}

function agentMode(cluster: Cluster, command: 'reboot' | 'shutdown'): Node['agentMode'] {
  switch (cluster.options.part('ha', 'shutdown_policy')) {
    case 'migrate':
      return 'maintenance';
    case 'failover':
      return 'shutdown';
    case 'freeze':
      return 'restart';
    default:
      return command === 'reboot' ? 'restart' : 'shutdown';
  }
}

/** Whether HA should move all guests off the node, for maintenance or a shutdown. */
export function isEvacuating({ maintenanceMode, agentMode }: Node): boolean {
  return maintenanceMode || agentMode === 'maintenance';
}

function hasActiveServices(cluster: Cluster, { name }: Node): boolean {
  return activeGuests(cluster).some(
    ({ service: { state, node, target } }) => !IDLE.includes(state) && (node === name || target === name),
  );
}
