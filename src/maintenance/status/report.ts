import { findCondition, isComplete, withConditions } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { isRebooting } from '../../api/node-states.ts';
import { handledRequest } from '../../api/request-annotation.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { isSuspended } from '../../api/suspension.ts';
import type { Wait } from '../../api/wait.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { WITHOUT_LOCK } from '../hold/reboot-lock.ts';
import type { NodeFailure } from '../state/before-reboot.ts';
import {
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  REBOOT_POLL_MS,
} from '../state/maintenance-context.ts';
import { whyDefective } from '../state/node-defects.ts';
import { inState, withNode } from '../state/node-entries.ts';
import { whyHarmed, whyNotFinished } from './harm.ts';
import { EXPECTED_REASONS, summarizeStatus } from './maintenance-conditions.ts';
import { escalate, trackStall } from './stalled-wait.ts';

/** The result of one reconcile step of a NodeMaintenance. */
interface Outcome {
  /** The node being worked on, stored as `status.node`. Policies start no migrations while it is set. */
  readonly node?: string | undefined;
  /** What the maintenance waits for. Undefined only if it has no work left, or a node's entry says why it waits. */
  readonly why: Wait | undefined;
  /** The node's new entry in `status.nodes`. */
  readonly entry?: MaintainedNode;
  /** Any other change to the status. */
  readonly change?: StatusUpdate<NodeMaintenanceStatus> | undefined;
  /** The message of the Event for the node's new state. */
  readonly event?: string | undefined;
  /** What a finished return has achieved. `Ready` and `Complete` say it in place of the count of nodes. */
  readonly result?: string;
  /** The delay until the next step. A lasting stall extends it. */
  readonly requeueMs: number;
}

/** Stores a step's result with its conditions, and records its Events. Returns the requeue delay. */
export async function report(
  context: MaintenanceContext,
  { node, why: wait, entry, change = (status) => status, event, result, requeueMs }: Outcome,
): Promise<number> {
  const { record, clock, host, announce } = context;
  const { spec, metadata } = record.object;
  const withOutcome = (stored: NodeMaintenanceStatus) => {
    const { node: _, currentNode: __, wait: ___, ...rest } = change(entry ? withNode(stored, entry) : stored);
    return { ...rest, ...(node === undefined ? {} : { node }) };
  };
  const stopWait = whyHarmed(context) ?? wait;
  const finishWait = completes(context, withOutcome(record.status), stopWait)
    ? await whyNotFinished(context)
    : undefined;
  const why = escalate(context, finishWait ?? stopWait);
  context.scratch.waitEndTime = why?.until?.time;
  const warning = context.scratch.mayLock === false && rebootsNodes(spec.action) ? WITHOUT_LOCK : undefined;
  const { generation = 0 } = metadata;
  if (node === undefined) host.releaseCluster();
  const messages = () =>
    (['Ready', 'Stalled'] as const)
      .map((type) => findCondition(record.status.conditions, type)?.message)
      .join();
  const oldMessages = messages();
  const stallBefore = findCondition(record.status.conditions, 'Stalled')?.reason;
  await record.store((stored) => {
    const status = { ...withOutcome(stored), ...timedWait(why) };
    const { conditions: updates, ...cells } = summarizeStatus(
      { spec: record.object.spec, terms: host.terms, result, isSuspended: isSuspended(record.object) },
      status,
      why,
      warning,
    );
    const conditions = withConditions(status.conditions, updates, generation, clock.now());
    return { ...status, ...handledRequest(metadata), observedGeneration: generation, ...cells, conditions };
  });
  if (entry && event !== undefined) announce.reached(entry.name, entry.state, event);
  // A defect stalls the maintenance even in a step that waits for nothing, such as the end of a return.
  const obstacle =
    why && !EXPECTED_REASONS.includes(why.reason) ? why : whyDefective(record.object, host.terms);
  // The message of a stall may have figures that change with each reading, so a stall is announced only once.
  const isKnownStall = obstacle?.stalled === true && obstacle.reason === stallBefore;
  if (obstacle && !isKnownStall && messages() !== oldMessages) announce.waiting(obstacle);
  // A step that has acted, or that works on a node, keeps its own pace.
  const stallPollMs = trackStall(context, wait && node === undefined ? why : undefined);
  return finishWait ? Math.min(requeueMs, REBOOT_POLL_MS) : Math.max(requeueMs, stallPollMs);
}

function timedWait(why: Wait | undefined): Pick<NodeMaintenanceStatus, 'wait'> {
  if (why?.until?.time === undefined || why.stalled) return {};
  return { wait: { reason: why.reason, until: formatTime(why.until.time) } };
}

/** Like `report`, for a step that has acted, or that follows a migration or a reboot. */
export function reportWork(context: MaintenanceContext, outcome: Omit<Outcome, 'why'>): Promise<number> {
  return report(context, { ...outcome, why: undefined });
}

/** Whether the maintenance would become complete with this status. One that is complete already stays so. */
function completes(
  { record, host: { terms } }: MaintenanceContext,
  status: NodeMaintenanceStatus,
  why: Wait | undefined,
): boolean {
  if (isComplete(status)) return false;
  const { conditions } = summarizeStatus({ spec: record.object.spec, terms }, status, why, undefined);
  return conditions.some(({ type, status }) => type === 'Complete' && status === 'True');
}

/**
 * Stores a node's new state, and continues at once. `status.node` stays set, so that BalancePolicies start no
 * migrations before the next node is chosen.
 */
export function advance(
  context: MaintenanceContext,
  entry: MaintainedNode,
  event: string,
  change?: Outcome['change'],
): Promise<number> {
  return reportWork(context, { node: entry.name, entry, event, change, requeueMs: IMMEDIATE_REQUEUE_MS });
}

/** Marks the node as failed until it recovers or a user requests a retry. */
export function failNode(
  context: MaintenanceContext,
  node: MaintainedNode,
  { reason, message }: NodeFailure,
): Promise<number> {
  const { guests = [] } = context.record.status.reboot ?? {};
  // Name the guests that the reboot shut down, because they stay down until the maintenance continues.
  const event =
    isRebooting(node) && guests.length > 0
      ? `${message} Guests that its reboot shuts down: ${abbreviateList(guests)}.`
      : message;
  const entry = inState(node, 'Failed', context.clock.now(), { why: { reason, message: event } });
  return reportWork(context, { entry, event, requeueMs: IMMEDIATE_REQUEUE_MS });
}

/** Marks the node as failed because Proxmox has rejected a request. That outcome must not be lost. */
export async function storeRefusal(
  { record, clock, announce }: MaintenanceContext,
  node: MaintainedNode,
  message: string,
  change: Outcome['change'] = (status) => status,
): Promise<void> {
  const entry = inState(node, 'Failed', clock.now(), { why: { reason: 'NodeFailed', message } });
  await record.storeWithRetry((status) => withNode(change(status), entry));
  announce.reached(node.name, 'Failed', message);
}
