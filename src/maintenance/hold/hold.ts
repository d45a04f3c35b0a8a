import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { ACTIONS } from '../../api/maintenance-actions.ts';
import { isBeforeReboot, isRebooting } from '../../api/node-states.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { RebootHolder } from '../../proxmox/nodes/reboot-lock.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { activeNode, failedWithGuests, inState, rebootingNode, withNode } from '../state/node-entries.ts';

/**
 * What a maintenance holds: a node, the reboot lock, cordons, and a reboot with the guests that it shuts down.
 * The one record of it is `status.hold` with `status.reboot`. The operator's memory, the checkpoint and the
 * lock's comment are copies, which only `recoverHold` reads back. This module does no I/O.
 */

/**
 * Whether the maintenance still needs the reboot lock and its cordons. A paused or complete drain gives them
 * up, so that it does not block other operators.
 */
export function needsHold({ spec, status = {} }: Maintenance): boolean {
  const node = activeNode(status);
  if (!node || node.state === ACTIONS[spec.action].finalState) return false;
  return node.reason !== 'Suspended' && node.reason !== 'OutsideWindow';
}

/** Whether the maintenance has a lock or cordons to release, a reboot to track, or guests to start. */
export function needsCleanup(status: NodeMaintenanceStatus = {}): boolean {
  return status.hold !== undefined || hasOpenReboot(status);
}

/** Whether a node is rebooting, or has failed during a reboot that shuts guests down. */
export function hasOpenReboot(status: NodeMaintenanceStatus): boolean {
  return (rebootingNode(status) ?? failedWithGuests(status)) !== undefined;
}

/** What the reboot lock says about a maintenance. */
interface LockCopy {
  /** The ID in the maintenance's lock, or its UID if it has none. */
  readonly id: string;
  /** The work that the lock describes. Undefined if the maintenance does not own the lock. */
  readonly holder: RebootHolder | undefined;
  /** The physical cluster that has the lock. */
  readonly identity: string;
  /** When the lock was read, by the operator's clock. */
  readonly readAt: number;
}

interface HoldCopies<T = Maintenance> {
  /** The maintenance as this process last stored it. Its UID differs if the object was recreated. */
  readonly remembered?: T | undefined;
  readonly checkpoint?: T | undefined;
  /** Undefined if the lock was not read. */
  readonly lock?: LockCopy | undefined;
}

/**
 * Returns the status with whatever only a copy knows, or the same object if nothing is missing.
 * 1. A status that lists nodes is intact, and beats memory and the checkpoint.
 * 2. Memory beats the checkpoint, whose last write may have failed.
 * 3. The lock adds a reboot that none of them knows, as after a restore from a backup.
 */
export function recoverHold(
  { metadata: { uid }, status = {} }: Pick<Maintenance, 'metadata' | 'status'>,
  copies: HoldCopies,
): NodeMaintenanceStatus {
  const copy = status.nodes === undefined ? latestCopy(uid, copies) : undefined;
  const knownStatus = copy ? withCopy(status, copy.status ?? {}, copy.metadata.uid !== uid) : status;
  return copies.lock ? withLock(knownStatus, copies.lock) : knownStatus;
}

/**
 * Returns the latest copy of a maintenance. A checkpoint counts only once its own object is gone.
 *
 * @param uid The UID of the object that exists now, if any.
 */
export function latestCopy<T extends Maintenance>(
  uid: string | undefined,
  { remembered, checkpoint }: HoldCopies<T>,
): T | undefined {
  return remembered ?? (checkpoint?.metadata.uid === uid ? undefined : checkpoint);
}

/**
 * Restores from a copy what a status that a user has removed must not lose: the hold, the displaced guests, and the
 * one node whose work is open.
 *
 * @param isRecreated Whether the copy belongs to an earlier object of the same name.
 */
function withCopy(
  emptied: NodeMaintenanceStatus,
  copy: NodeMaintenanceStatus,
  isRecreated: boolean,
): NodeMaintenanceStatus {
  const { hold, displaced, reboot } = copy;
  const status = { ...(hold && recordsParts(hold) && { hold }), ...(displaced && { displaced }), ...emptied };
  if (reboot) return withCopiedReboot(status, copy, reboot, isRecreated);
  return isRecreated ? status : withCopiedGate(status, copy);
}

/** Restores a node that is rebooting, or whose reboot has failed. */
function withCopiedReboot(
  status: NodeMaintenanceStatus,
  copy: NodeMaintenanceStatus,
  reboot: NonNullable<NodeMaintenanceStatus['reboot']>,
  isRecreated: boolean,
): NodeMaintenanceStatus {
  const node = copy.nodes?.find(({ name }) => name === reboot.node);
  if (!node) return status;
  if (isRebooting(node)) return withNode({ ...status, node: node.name, reboot }, node);
  if (node.state !== 'Failed') return status;
  // A recreated object inherits a failed node only if guests may still be down.
  if (isRecreated && !reboot.guests?.length) return status;
  return withNode({ ...withHandledRetry(status, copy), reboot }, node);
}

/**
 * Restores a node whose gate has not been passed. A node that is back needs no reboot any more, so without its gate, the
 * next node would start before the gate's answer.
 */
function withCopiedGate(status: NodeMaintenanceStatus, copy: NodeMaintenanceStatus): NodeMaintenanceStatus {
  const { gate } = copy;
  if (!gate || gate.state === 'Passed') return status;
  const node = copy.nodes?.find(({ name }) => name === gate.node);
  return node ? withNode({ ...withHandledRetry(status, copy), gate }, node) : status;
}

/** Restores `lastHandledRetry`. Without it, an old retry annotation would look like a new request. */
function withHandledRetry(
  status: NodeMaintenanceStatus,
  { lastHandledRetry }: NodeMaintenanceStatus,
): NodeMaintenanceStatus {
  return lastHandledRetry === undefined ? status : { ...status, lastHandledRetry };
}

/**
 * Whether a part other than the lock has a field in the hold. Such a part may be impossible to find again, like
 * the cordons in a Kubernetes cluster to which the operator has lost its access.
 */
function recordsParts({
  node: _,
  lockId: __,
  ...parts
}: NonNullable<NodeMaintenanceStatus['hold']>): boolean {
  return Object.keys(parts).length > 0;
}

function withLock(
  status: NodeMaintenanceStatus,
  { id, holder, identity, readAt }: LockCopy,
): NodeMaintenanceStatus {
  const holdOf = (node: string) => ({ ...status.hold, node, lockId: id });
  const downNode = rebootingNode(status);
  // `status.hold` is missing for example if the reboot resumes after a failure.
  if (downNode)
    return status.hold?.node === downNode.name ? status : { ...status, hold: holdOf(downNode.name) };
  if (!holder || holder.isLease || knowsReboot(status, holder)) return status;
  const { node, time: intentTime, guests } = holder;
  const previous = activeNode(status);
  const idleStatus = previous ? withNode(status, inState(previous, 'Waiting', readAt)) : status;
  const since = formatTime(readAt);
  const entry: MaintainedNode = { name: node, state: 'Rebooting', since, rebootTime: since };
  const reboot = { node, identity, intentTime, requests: 1, storages: [], guests };
  return withNode({ ...idleStatus, node, hold: holdOf(node), reboot }, entry);
}

function knowsReboot({ nodes, hold, reboot }: NodeMaintenanceStatus, { node, time }: RebootHolder): boolean {
  if (reboot?.intentTime === time) return true;
  const entry = nodes?.find(({ name }) => name === node);
  if (entry?.state === 'Waiting' && Date.parse(entry.since) < Date.parse(time)) return false;
  // A finished reboot also counts as known while `status.hold` shows that its lock has yet to be released.
  return hold?.node === node && !(entry && isBeforeReboot(entry));
}
