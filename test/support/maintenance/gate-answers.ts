import { ANSWER_ANNOTATIONS, type GateAnswer } from '../../../src/api/gates.ts';
import type { GateStatus } from '../../../src/api/generated/node-maintenance.ts';
import type { PolicyWorld } from '../policies/policy-world.ts';

/** Returns the gate at which the maintenance `kernel` waits, as a user reads it. */
export function gateOf(world: PolicyWorld): GateStatus | undefined {
  const { gate } = world.maintenance().status ?? {};
  return gate?.state === 'Waiting' ? gate : undefined;
}

/** Sets an annotation of the maintenance `kernel`, and keeps its spec. */
export function annotateMaintenance(world: PolicyWorld, name: string, value: string): void {
  world.maintain(world.maintenance().spec, 'kernel', { [name]: value });
}

/** Answers the waiting gate, unless it has this answer already. Returns the gate if it was answered now. */
export function answerGate(world: PolicyWorld, answer: GateAnswer): GateStatus | undefined {
  const gate = gateOf(world);
  const annotation = ANSWER_ANNOTATIONS[answer];
  if (!gate || world.maintenance().metadata.annotations?.[annotation] === gate.id) return undefined;
  annotateMaintenance(world, annotation, gate.id);
  return gate;
}
