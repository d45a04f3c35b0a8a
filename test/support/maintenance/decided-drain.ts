import { POLICY_DEFAULTS } from '../../../src/api/generated/balance-policy-defaults.ts';
import type { NodeMaintenanceSpec } from '../../../src/api/generated/node-maintenance.ts';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import type { KubernetesCluster } from '../../../src/balancing/outage/kubernetes.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import type { NodeSurvey } from '../../../src/maintenance/checks/obstacles.ts';
import { type DrainDecision, decideDrain } from '../../../src/maintenance/drain/decide-drain.ts';
import type { RoomQuestion } from '../../../src/maintenance/drain/room-shortage.ts';
import {
  drainSettings,
  type PolicySpec,
  withOwnSettings,
} from '../../../src/maintenance/moves/inherited-settings.ts';
import { NO_SHUTDOWN } from '../../../src/maintenance/state/kubernetes-shutdown.ts';
import { FIT_NODE } from '../../../src/proxmox/nodes/node-fitness.ts';
import type { HaOnReboot } from '../../../src/proxmox/nodes/shutdown-impact.ts';
import { examined } from '../balancing/cluster-model.ts';
import { NO_CEPH, quorumOf } from '../balancing/cluster-services.ts';

export interface DrainTraits {
  readonly spec?: Partial<NodeMaintenanceSpec>;
  readonly placement?: Partial<PolicySpec['placement']>;
  readonly haOnReboot?: HaOnReboot;
  readonly survey?: Partial<NodeSurvey>;
  readonly announced?: readonly number[];
  readonly hasTurnBegun?: boolean;
  /** The guests that Kubernetes does not let go down. */
  readonly kept?: readonly number[];
  /** The guests that could move, but go down because they are drained Kubernetes nodes. */
  readonly drained?: readonly number[];
  /** The Kubernetes clusters that would lose nodes. */
  readonly kubernetes?: readonly KubernetesCluster[];
  readonly planner?: typeof makePlan;
}

/** Returns the question about a reboot of pve1 in a cluster model. `relieveAbove` is 90%. */
export function drainQuestion(
  cluster: Cluster,
  { placement, haOnReboot = 'Freeze', announced = [], hasTurnBegun = false, ...traits }: DrainTraits = {},
): RoomQuestion {
  const spec = { action: 'Reboot', nodes: ['pve1'], ...traits.spec } as NodeMaintenanceSpec;
  const policy = withOwnSettings(
    {
      ...POLICY_DEFAULTS,
      relieveAbove: { memory: '90%' },
      placement: { ...POLICY_DEFAULTS.placement, ...placement },
    },
    spec,
  );
  const quorum = quorumOf(cluster.nodes.map(({ name }) => name));
  const survey: NodeSurvey = {
    impact: { quorum, ceph: NO_CEPH, haOnReboot, tasks: [], oldTasks: [] },
    fitness: FIT_NODE,
    degradedNodes: [],
    readTime: 0,
    othersNodes: [],
    lock: undefined,
    foreignMigrations: [],
    missingPrivileges: [],
    program: 'kubectl cslb',
    drainCommand: 'kubectl cslb drain pve1',
    seesAllGuests: true,
    wouldStart: [],
    ...traits.survey,
  };
  return {
    node: 'pve1',
    spec,
    survey,
    announced,
    hasTurnBegun,
    settings: drainSettings(policy, 'pve1', spec.action, cluster.nodes),
  };
}

/** Decides `drainQuestion`, by default with the real planner, and notes the plans and examinations that it takes. */
export async function decidedDrain(
  cluster: Cluster,
  { kept = [], drained = [], kubernetes = [], planner = makePlan, ...traits }: DrainTraits = {},
): Promise<DrainDecision & { readonly plans: number; readonly examinedVmids: readonly number[] }> {
  let plans = 0;
  const examinedVmids: number[] = [];
  const decision = await decideDrain(drainQuestion(cluster, traits), {
    async plan(settings) {
      plans += 1;
      const plan = planner(cluster, settings);
      return { plan, settings, cluster, clusterWithCooldowns: cluster, coolingUntil: undefined };
    },
    async examine({ vmid }) {
      examinedVmids.push(vmid);
      return examined();
    },
    checkShutdown: async (bound) => ({
      ...NO_SHUTDOWN,
      clusters: { kind: 'Read', value: kubernetes },
      vmids: [...bound.map(({ vmid }) => vmid), ...drained].filter((vmid) => !kept.includes(vmid)),
      kept: new Map(kept.map((vmid) => [vmid, 'it is a node of this Kubernetes cluster'])),
    }),
  });
  return { ...decision, plans, examinedVmids };
}
