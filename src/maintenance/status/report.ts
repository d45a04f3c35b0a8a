import { findCondition, withConditions } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { isSkippedAsOffline, withNode } from '../state/node-entries.ts';
import type { WaitReason } from '../state/obstacles.ts';
import { WITHOUT_LOCK } from '../state/reboot-lock.ts';
import { conditionsOf, EXPECTED_REASONS, progressOf } from './maintenance-conditions.ts';
import { escalate } from './stalled-wait.ts';

/** The result of one reconcile step of a NodeMaintenance. */
export interface Outcome {
  /**
   * The node being worked on, stored as `status.node`. BalancePolicies start no migrations while it is set.
   */
  readonly node?: string | undefined;
  /** What the maintenance waits for. */
  readonly why?: WaitReason | undefined;
  /** The node's new entry in `status.nodes`. */
  readonly entry?: MaintainedNode;
  /** Any other change to the status. */
  readonly change?: StatusUpdate<NodeMaintenanceStatus>;
  /** The message of the Event for the node's new state. */
  readonly event?: string | undefined;
  /** The requeue delay. */
  readonly requeueMs: number;
}

/** Stores a step's result with its conditions, and records its Events. Returns the requeue delay. */
export async function report(
  context: MaintenanceContext,
  { node, why: wait, entry, change = (status) => status, event, requeueMs }: Outcome,
): Promise<number> {
  const { record, clock, clusterLocks, announce } = context;
  const { spec, metadata } = record.object;
  const why = escalate(context, wait);
  const warning = context.memory.mayLock === false && rebootsNodes(spec.action) ? WITHOUT_LOCK : undefined;
  const { generation = 0 } = metadata;
  if (node === undefined) clusterLocks.release(context.ownKey);
  const messages = () =>
    (['Ready', 'Stalled'] as const)
      .map((type) => findCondition(record.status.conditions, type)?.message)
      .join();
  const before = messages();
  await record.store((stored) => {
    const { node: _, ...rest } = change(entry ? withNode(stored, entry) : stored);
    const status = { ...rest, ...(node === undefined ? {} : { node }) };
    const { nodes = [] } = status;
    // `status.progress` does not count nodes that were skipped as offline. It also does not count finished
    // nodes that the spec no longer selects.
    const counted = nodes.filter(
      (each) => !isSkippedAsOffline(each) && (each.state !== 'Done' || matchesAnyGlob(spec.nodes, each.name)),
    );
    const off = nodes.filter(isSkippedAsOffline).map(({ message = '' }) => message);
    return {
      ...status,
      observedGeneration: generation,
      progress: progressOf(spec.action, counted),
      conditions: withConditions(
        status.conditions,
        conditionsOf(record.object, { ...status, nodes: counted }, why, off, warning),
        generation,
        clock.now(),
      ),
    };
  });
  if (entry && event !== undefined) announce.reached(entry.name, entry.state, event);
  if (why && !EXPECTED_REASONS.includes(why.reason) && messages() !== before) announce.waiting(why);
  return requeueMs;
}
