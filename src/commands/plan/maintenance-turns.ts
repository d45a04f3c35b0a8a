import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { NodeSurvey } from '../../maintenance/checks/obstacles.ts';
import { inheritedSpec, withOwnSettings } from '../../maintenance/moves/inherited-settings.ts';
import { type NodeTurn, previewMaintenance } from '../../maintenance/preview/preview-maintenance.ts';
import { kubectlDrainCommand } from '../../maintenance/state/drain-command.ts';
import { shutdownWithoutKubernetes } from '../../maintenance/state/kubernetes-shutdown.ts';
import { toReading } from '../../proxmox/responses/reader.ts';
import type { LoadedCluster } from '../connection/loaded-cluster.ts';
import { failoverFactsOf, planningFor } from './loaded-planning.ts';

/** Predicts the turns of a NodeMaintenance in the input of `cslb plan`. */

interface PlacedSpec {
  readonly spec: NodeMaintenanceSpec;
  /** Undefined if the manifest has none. */
  readonly namespace: string | undefined;
}

export async function turnsOf(
  { spec, namespace }: PlacedSpec,
  nodes: readonly string[],
  { cluster, policy }: { readonly cluster: LoadedCluster; readonly policy: BalancePolicy | undefined },
): Promise<readonly NodeTurn[]> {
  const inherited = inheritedSpec(policy === undefined ? [] : [policy.spec]);
  const surveys = await Promise.all(
    nodes.map(async (node) => [node, await toReading(surveyOf(node, { spec, namespace }, cluster))] as const),
  );
  const turns = await previewMaintenance(
    {
      spec,
      policy: withOwnSettings(inherited, spec),
      inventory: cluster.inventory,
      // Only the operator's objects record them.
      surveys: new Map(surveys),
    },
    {
      planning: planningFor(cluster),
      checkShutdown: async (_, vmids) => shutdownWithoutKubernetes(vmids),
    },
  );
  // Ceph's ok-to-stop is asked only for the active node, so only its permanent objections are known.
  return turns.map((turn) => ({
    ...turn,
    obstacles: turn.obstacles.filter(({ reason, stalled }) => stalled || reason !== 'CephUnhealthy'),
  }));
}

/**
 * A manifest is applied later and by other credentials, so today's tasks, locks and privileges do not count.
 * Only a backup job of several guests does, because it holds the lock of one of the node's guests.
 */
async function surveyOf(
  node: string,
  { spec: { action, clusterRef }, namespace }: PlacedSpec,
  cluster: LoadedCluster,
): Promise<NodeSurvey> {
  const [{ quorum, ceph, seesAllGuests, deniedPaths }, { haOnReboot, wouldStart, fitness }] =
    await Promise.all([failoverFactsOf(cluster), cluster.rebootFacts()]);
  const isInBackup = cluster.inventory.cluster.guests.some(
    (guest) => guest.node === node && guest.backup === 'Running' && guest.activeTask !== 'vzdump',
  );
  const job = isInBackup && ({ tasks: ['vzdump'], backup: 'Running' } as const);
  return {
    impact: { quorum, ceph, haOnReboot, tasks: [], oldTasks: [], ...job },
    fitness: await fitness(node, rebootsNodes(action) ? 'All' : 'Storages'),
    degradedNodes: [],
    readTime: cluster.inventory.proxmoxTime,
    seesAllGuests,
    deniedPaths,
    wouldStart: rebootsNodes(action) ? await wouldStart(node) : [],
    othersNodes: [],
    lock: undefined,
    foreignMigrations: [],
    missingPrivileges: [],
    program: 'kubectl cslb',
    drainCommand: kubectlDrainCommand(node, clusterRef.name, namespace),
  };
}
