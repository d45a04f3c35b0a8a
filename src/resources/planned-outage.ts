import { findCondition } from '../api/condition-updates.ts';
import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../api/maintenance-actions.ts';
import { isRebooting } from '../api/node-states.ts';
import { matchesAnyGlob } from '../lib/text/glob.ts';
import type { StoredMaintenance, StoredPolicy } from './kinds.ts';

/** Says which nodes may be offline on purpose. The views and the operator's Events share this. */

/** Whether a maintenance is rebooting the node, or has drained it so that it can be switched off, and no guest has returned. */
export function mayBeOff(node: MaintainedNode, { spec }: StoredMaintenance): boolean {
  if (!rebootsNodes(spec.action)) return node.state === 'Drained' || node.reason === 'AwaitingNode';
  return isRebooting(node);
}

export function isDrainedByPolicy(
  node: string,
  policy: Pick<StoredPolicy, 'spec' | 'status'> | undefined,
): boolean {
  return (
    matchesAnyGlob(policy?.spec.placement.drainNodes ?? [], node) &&
    findCondition(policy?.status?.conditions, 'Drained')?.status === 'True'
  );
}
