import { untilEvent, type Wait } from '../api/wait.ts';
import type { BulkShutdown } from '../proxmox/tasks/bulk-shutdown.ts';

/** Returns a phrase that says why a run ends. */
export function describeBulkShutdown({ action, node }: BulkShutdown): string {
  return `the datacenter's ${action} has begun, as a task of ${node}`;
}

/** Returns the wait of a policy or a maintenance. */
export function bulkShutdownWait({ action, node }: BulkShutdown): Wait {
  return {
    reason: 'BulkShutdown',
    cause: `The datacenter's ${action} runs as a task of ${node}, and would skip any guest that changes its node meanwhile.`,
    until: untilEvent('The balancer waits until that task has ended.'),
  };
}
