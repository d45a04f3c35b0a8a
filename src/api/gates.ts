import type { GateStatus, MaintainedNode, NodeMaintenance } from './generated/node-maintenance.ts';
import { FAIL_GATE, PASS_GATE } from './resource.ts';

/** The points at which a node waits for a user's own hook (docs/development/decisions/maintenance-gates.md). */

export type GateName = GateStatus['name'];
export type GateAnswer = 'Pass' | 'Fail';

interface GateTraits {
  /** The state in which a node waits at the gate, and to which a retry returns it. */
  readonly state: MaintainedNode['state'];
  /** Whether the node's Kubernetes nodes are uncordoned first, so that the hook can wait for their pods. */
  readonly releasesCordons: boolean;
  /** The gate's name in a sentence. */
  readonly phrase: string;
}

export const GATES: Readonly<Record<GateName, GateTraits>> = {
  BeforeReboot: { state: 'Drained', releasesCordons: false, phrase: 'the gate before its reboot' },
  AfterReboot: { state: 'Returning', releasesCordons: true, phrase: 'the gate after its reboot' },
};

/** The annotation that gives each answer. Its value is the gate's ID. */
export const ANSWER_ANNOTATIONS: Readonly<Record<GateAnswer, string>> = { Pass: PASS_GATE, Fail: FAIL_GATE };

type Annotated = { readonly annotations?: Readonly<Record<string, string>> };
type Gated = Pick<NodeMaintenance, 'spec' | 'status'>;

/** Returns the gate at which a node waits now, if any. */
export function waitingGate({ spec, status = {} }: Gated): GateStatus | undefined {
  const { gate, nodes = [] } = status;
  if (gate?.state !== 'Waiting' || !spec.gates?.includes(gate.name)) return undefined;
  const { state } = GATES[gate.name];
  return nodes.some((node) => node.name === gate.node && node.state === state) ? gate : undefined;
}

/** Whether a user has let the node pass the gate, which the status may not show yet. */
export function isPassing({ metadata }: { readonly metadata: Annotated }, { id }: GateStatus): boolean {
  const { annotations = {} } = metadata;
  return annotations[ANSWER_ANNOTATIONS.Pass] === id && annotations[ANSWER_ANNOTATIONS.Fail] !== id;
}

/** Returns the gate at which a node has failed, until the node is retried. */
export function failedGate({ gate, nodes = [] }: Gated['status'] = {}): GateStatus | undefined {
  if (gate?.state !== 'Failed' && gate?.state !== 'TimedOut') return undefined;
  return nodes.some(({ name, state }) => name === gate.node && state === 'Failed') ? gate : undefined;
}

/** Whether the spec has the gate, and the node has not passed it in this turn. */
export function isGateAhead({ spec, status = {} }: Gated, name: GateName, node: string): boolean {
  const { gate } = status;
  const isPassed = gate?.name === name && gate.node === node && gate.state === 'Passed';
  return spec.gates?.includes(name) === true && !isPassed;
}
