import type { ConditionUpdate } from '../../api/condition-updates.ts';
import { GATES, waitingGate } from '../../api/gates.ts';
import type { GateStatus } from '../../api/generated/node-maintenance.ts';
import type { Maintenance } from '../state/maintenance.ts';

export function describeGate({ node, name }: GateStatus): string {
  return `${node} waits at ${GATES[name].phrase}.`;
}

export function gateCondition(maintenance: Pick<Maintenance, 'spec' | 'status'>): ConditionUpdate {
  const gate = waitingGate(maintenance);
  return gate
    ? { type: 'AtGate', status: 'True', reason: gate.name, message: describeGate(gate) }
    : { type: 'AtGate', status: 'Absent' };
}
