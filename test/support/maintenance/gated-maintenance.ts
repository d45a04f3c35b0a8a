import { ANSWER_ANNOTATIONS } from '../../../src/api/gates.ts';
import type {
  GateStatus,
  MaintainedNode,
  NodeMaintenanceSpec,
  NodeMaintenanceStatus,
} from '../../../src/api/generated/node-maintenance.ts';
import { timeAt } from '../policies/watch-entries.ts';

/** What differs from a maintenance in which pve1 has waited at the gate BeforeReboot, with the ID `g1`, since second 0. */
export interface GateSituation {
  readonly gate?: Partial<GateStatus>;
  readonly node?: Partial<MaintainedNode>;
  readonly spec?: object;
  readonly status?: object;
  /** The IDs that the user's answers name. */
  readonly pass?: string;
  readonly fail?: string;
}

export function gatedMaintenance({ pass, fail, ...changes }: GateSituation) {
  const since = timeAt(0);
  const gate: GateStatus = {
    name: 'BeforeReboot',
    node: 'pve1',
    id: 'g1',
    state: 'Waiting',
    since,
    ...changes.gate,
  };
  const node: MaintainedNode = { name: 'pve1', state: 'Drained', since, ...changes.node };
  const status: NodeMaintenanceStatus = { gate, nodes: [node], ...changes.status };
  const spec = {
    action: 'Reboot',
    nodes: ['*'],
    gates: ['BeforeReboot', 'AfterReboot'],
    timeouts: {},
    ...changes.spec,
  } as unknown as NodeMaintenanceSpec;
  const annotations = {
    ...(pass && { [ANSWER_ANNOTATIONS.Pass]: pass }),
    ...(fail && { [ANSWER_ANNOTATIONS.Fail]: fail }),
  };
  return { maintenance: { metadata: { uid: 'u1', annotations }, spec, status }, gate, node };
}
