import type { ConditionUpdate } from '../../api/condition-updates.ts';
import { ANSWER_ANNOTATIONS, failedGate, GATES, isPassing } from '../../api/gates.ts';
import type { GateStatus, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { GATED_NODES } from '../../api/resource.ts';
import { specDuration } from '../../policy/settings.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { entryOf, inState, withNode } from '../state/node-entries.ts';

/** Decides what becomes of a node at a gate. This module does no I/O. */

const DEFAULT_TIMEOUT = '2h';

/**
 * How long the consent to a command's reboot lasts without progress. A repair on the next morning belongs to the same
 * night, but a daily timer's next run does not.
 */
export const MAX_PAUSE_MS = 12 * 3_600_000;

/** Whether `kubectl cslb` has passed the gate in an earlier night. The answer to a manifest's gate does not expire. */
export function hasPassExpired({ metadata, status: { gate } = {} }: Maintenance, now: number): boolean {
  if (gate?.state !== 'Passed' || metadata.annotations?.[GATED_NODES] === undefined) return false;
  return now - Date.parse(gate.since) > MAX_PAUSE_MS;
}

/** Returns when the wait at a gate times out, by the operator's clock. */
export function gateDeadline({ spec }: Pick<Maintenance, 'spec'>, { since }: GateStatus): number {
  return Date.parse(since) + specDuration(spec.timeouts.gate ?? DEFAULT_TIMEOUT, 'spec.timeouts.gate');
}

/** Returns the state of a waiting gate now. An answer beats the timeout, because it may have come in time. */
export function gateOutcome(maintenance: Maintenance, gate: GateStatus, now: number): GateStatus['state'] {
  const { annotations = {} } = maintenance.metadata;
  if (annotations[ANSWER_ANNOTATIONS.Fail] === gate.id) return 'Failed';
  if (isPassing(maintenance, gate)) return 'Passed';
  return now > gateDeadline(maintenance, gate) ? 'TimedOut' : 'Waiting';
}

export function withoutGate({ gate: _, ...status }: NodeMaintenanceStatus): NodeMaintenanceStatus {
  return status;
}

/** Returns the status in which the node that has failed at a gate comes to that gate again, if there is one. */
export function withGateRetried(
  status: NodeMaintenanceStatus,
  now: number,
): NodeMaintenanceStatus | undefined {
  const gate = failedGate(status);
  const node = entryOf(status, gate?.node);
  return gate && node && withNode(withoutGate(status), inState(node, GATES[gate.name].state, now));
}

/** The conditions that are stored together with a retry, so that no reader takes the old failure for a new one. */
export const RETRIED_GATE: readonly ConditionUpdate[] = [
  {
    type: 'Ready',
    status: 'True',
    reason: 'Maintaining',
    message: 'The failed node comes to its gate again.',
  },
  { type: 'Stalled', status: 'Absent' },
];
