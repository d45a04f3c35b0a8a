import { POLICY_DEFAULTS } from '../../../src/api/generated/balance-policy-defaults.ts';
import type { NodeMaintenanceSpec } from '../../../src/api/generated/node-maintenance.ts';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { type DrainDecision, decideDrain } from '../../../src/maintenance/drain/decide-drain.ts';
import {
  drainSettings,
  type PolicySpec,
  withOwnSettings,
} from '../../../src/maintenance/drain/inherited-settings.ts';
import { NO_SHUTDOWN } from '../../../src/maintenance/state/kubernetes-shutdown.ts';
import type { NodeSurvey } from '../../../src/maintenance/state/obstacles.ts';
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
  /** The guests that Kubernetes does not let go down. */
  readonly kept?: readonly number[];
}

/** Decides a reboot of pve1 in a cluster model, with the real planner, and counts the plans. `relieveAbove` is 90%. */
export async function decidedDrain(
  cluster: Cluster,
  { placement, haOnReboot = 'Freeze', announced = [], kept = [], ...traits }: DrainTraits = {},
): Promise<DrainDecision & { readonly plans: number }> {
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
    othersNodes: [],
    lock: undefined,
    foreignMigrations: [],
    missingPrivileges: [],
    program: 'kubectl cslb',
    seesAllGuests: true,
    wouldStart: [],
    ...traits.survey,
  };
  let plans = 0;
  const decision = await decideDrain(
    {
      node: 'pve1',
      spec,
      survey,
      announced,
      settings: drainSettings(policy, 'pve1', spec.action, cluster.nodes),
    },
    {
      async plan(settings) {
        plans += 1;
        const plan = makePlan(cluster, settings);
        return { plan, settings, cluster, clusterWithCooldowns: cluster, coolingUntil: undefined };
      },
      examine: async () => examined(),
      checkShutdown: async (bound) => ({
        ...NO_SHUTDOWN,
        vmids: bound.map(({ vmid }) => vmid).filter((vmid) => !kept.includes(vmid)),
        kept: new Map(kept.map((vmid) => [vmid, 'it is a node of this Kubernetes cluster'])),
      }),
    },
  );
  return { ...decision, plans };
}
