import { type Fields, fieldsOf, isRecord, listOf } from '../lib/fields.ts';
import type { MaintainedNode } from './generated/node-maintenance.ts';
import { isActiveNode } from './node-states.ts';

/**
 * Converts what an earlier release has stored, where a status enters: from the API server, a state file, a checkpoint
 * or a harm copy. Nothing else has to know the old shapes. Conversions that need a write or a read from Proxmox are
 * steps of a reconcile instead (docs/development/decisions/version-skew.md).
 */

/** Each step gets a status of any kind that has not been validated, and leaves a current one as it is. */
const STEPS: readonly ((status: Fields) => Fields)[] = [
  withPastHistory,
  withAwayFrom,
  withoutGivenUpReturn,
  withoutRetiredFault,
];

export function upgradeStatus(status: unknown): unknown {
  return isRecord(status) ? STEPS.reduce((upgraded, step) => step(upgraded), status) : status;
}

const STORED_ADVICE = /: repair the cause, then run `[^`]*(` there)?/;
const PRESENT_STATE = /The guest is |: repair the cause, then run `/;

/** Removes the advice and the present tense from the history's messages, because the guest may have recovered since. */
function withPastHistory(status: Fields): Fields {
  const history = listOf(status.history);
  const isPresent = (entry: unknown) => PRESENT_STATE.test(String(fieldsOf(entry).message));
  const asPast = (entry: Fields) => ({
    ...entry,
    message: String(entry.message).replace(STORED_ADVICE, '').replace('The guest is ', 'The guest was '),
  });
  if (!history.some(isPresent)) return status;
  return { ...status, history: history.map((entry) => (isPresent(entry) ? asPast(fieldsOf(entry)) : entry)) };
}

/** Guests that are `away` without `awayFrom` and `homes` have left the node whose turn it is. */
function withAwayFrom(status: Fields): Fields {
  if (status.away === undefined || status.awayFrom !== undefined || status.homes !== undefined) return status;
  // The cast is safe, because an unknown state counts as inactive.
  const active = listOf(status.nodes)
    .map(fieldsOf)
    .find((node) => isActiveNode(node as Pick<MaintainedNode, 'state'>));
  return active ? { ...status, awayFrom: active.name } : status;
}

/** A reboot that is complete has no interrupted return, even if a node's entry still has the reason of one. */
function withoutGivenUpReturn(status: Fields): Fields {
  const nodes = listOf(status.nodes).map(fieldsOf);
  const isComplete = listOf(status.conditions)
    .map(fieldsOf)
    .some((condition) => condition.type === 'Complete' && condition.status === 'True');
  const isInterrupted = ({ state, reason }: Fields) => state === 'Done' && reason !== undefined;
  if (!isComplete || !nodes.some(isInterrupted)) return status;
  const withoutReason = ({ reason: _, ...node }: Fields) => node;
  return { ...status, nodes: nodes.map((node) => (isInterrupted(node) ? withoutReason(node) : node)) };
}

/** No evaluation finds the fault `MovesBack` any more. */
function withoutRetiredFault(status: Fields): Fields {
  const { strategyFault, ...evaluation } = fieldsOf(status.evaluation);
  return fieldsOf(strategyFault).kind === 'MovesBack' ? { ...status, evaluation } : status;
}
