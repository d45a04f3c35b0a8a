import type { Field } from './field.ts';
import { code } from './table.ts';

/** The description of a status field starts like this if only the operator needs the field. */
const BOOKKEEPING = "Operator's bookkeeping.";

/** The nested fields that scripts read, in any kind that has them. */
export const SCRIPT_FIELDS: readonly string[] = [
  'status.suspension.cause',
  'status.evaluation.result',
  'status.imbalance.value',
  'status.imbalance.resources',
  'status.nodes[].weight',
  'status.nodes[].role',
  'status.nodes[].failover',
  'status.nodes[].state',
  'status.nodes[].downtime',
  'status.plan.id',
  'status.plan.approvedUntil',
  'status.plan.migrations',
  'status.plan.laterPrediction',
  'status.plan.blocked',
  'status.totals.failed',
  'status.preview.guests',
  'status.preview.guests[].outcome',
  'status.preview.blockers',
  'status.gate.id',
  'status.gate.state',
  'status.migrations[].state',
  'status.migrations[].progress',
  'status.history[].outcome',
  'status.history[].endTime',
  'status.history[].downtime',
  'status.history[].imbalance',
  'status.history[].owner',
  'status.kubernetes.nodes',
  'status.reboots[].outcome',
  'status.harmedGuests[].state',
  'guests[].reason',
  'guests[].obstacles',
];

/**
 * Chooses the rows of the reference: every setting, and of the other fields those at the top level and those that
 * scripts read. A row names the fields in it that have no row. Bookkeeping is left to `kubectl explain` entirely.
 */
export function outlineOf(fields: readonly Field[]): readonly Field[] {
  const forUsers = fields.filter(({ description }) => !description.startsWith(BOOKKEEPING));
  return forUsers.filter(hasRow).map((field) => {
    const names = forUsers
      .filter((each) => !hasRow(each) && parentOf(each) === field.path)
      .map(({ path }) => code(path.slice(path.lastIndexOf('.') + 1)));
    return names.length > 0
      ? { ...field, description: `${field.description} Further fields: ${names.join(', ')}.` }
      : field;
  });
}

function hasRow(field: Field): boolean {
  const isTopLevel = ['', 'status'].includes(parentOf(field));
  return field.path.startsWith('spec.') || isTopLevel || SCRIPT_FIELDS.includes(field.path);
}

function parentOf({ path }: Field): string {
  return path.split('.').slice(0, -1).join('.').replace(/\[\]$/, '');
}
