import type { Reason } from '../../api/reasons.ts';
import type { Wait } from '../../api/wait.ts';

/** What it costs to stop a task in Proxmox, as a clause that follows "stop it". */
export const COST_OF_STOPPING = 'which loses its work, and can leave a container down or a VM locked';
const HUNG_TASK = `See the tasks with \`pvesh get /cluster/tasks\`. If a task hangs, stop it, ${COST_OF_STOPPING}.`;

/** Where to look if a wait that should have ended by itself does not. */
const ADVICE_ON_LASTING_WAITS: Readonly<Partial<Record<Reason, string>>> = {
  CephUnhealthy: 'See what Ceph lacks with `ceph health detail`, and repair that.',
  HaBusy: 'See what HA is doing with `ha-manager status`, and repair that.',
  QuorumAtRisk: 'See the votes with `pvecm status`, and restore the missing ones.',
  NotQuorate: 'See the votes with `pvecm status`, and restore the missing ones.',
  NodeBusy: HUNG_TASK,
  BulkShutdown: HUNG_TASK,
  Migrating: HUNG_TASK,
  ClusterHeld: 'See why that work does not end, and finish or end it.',
};
const GENERAL_ADVICE = 'Remove the cause, or end the maintenance.';

/** Returns the wait as one that needs a person, with advice if it has none. */
export function asStalled(wait: Wait): Wait & { readonly advice: string } {
  const advice = wait.advice ?? ADVICE_ON_LASTING_WAITS[wait.reason] ?? GENERAL_ADVICE;
  return { ...wait, advice, stalled: true };
}
