import { APPROVE } from '../../api/resource.ts';
import {
  describeControlPlanesTogether,
  withKubernetesNodes,
} from '../../kubernetes-nodes/discovery/guest-roles.ts';
import type { FoundCluster } from '../../physical-cluster/find-cluster.ts';
import { activeMaintenanceNode, heldNodes, withoutHeldNodes } from '../../physical-cluster/held-nodes.ts';
import type { ObjectMemory } from '../../physical-cluster/object-memory.ts';
import { migrationsOf, peersOf, policyPeer } from '../../physical-cluster/peers.ts';
import { maintenanceSteps, type Situation } from '../../physical-cluster/situation.ts';
import type { EvaluationContext, PolicyHost } from '../../policy/evaluation/evaluation-context.ts';
import { migrationLimits } from '../../policy/settings.ts';
import { specDigest } from '../../policy/spec-digest.ts';
import { runStopReason } from '../../policy/stop-reason.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import { describeOwnerless } from '../../resources/ownerless-rules.ts';
import type { Services } from '../shared/services.ts';
import type { PolicyRecord } from './policy-record.ts';

/** The context of one reconcile of a BalancePolicy. */
export interface PolicyContext extends EvaluationContext {
  readonly record: PolicyRecord;
  readonly memory: ObjectMemory;
  readonly host: PolicyHost;
  situation(): Situation;
}

type PolicyContextOptions = Pick<
  PolicyContext,
  'record' | 'memory' | 'announce' | 'logger' | 'signal' | 'ended'
> &
  Services;

/** Creates the reconcile context of a BalancePolicy for its cluster. */
export function createPolicyContext(
  { clusters, clusterLocks, memories, reports, ...options }: PolicyContextOptions,
  { identity, identityProven, proxmox }: FoundCluster,
): PolicyContext {
  const { record, clock, kubernetesNodes } = options;
  const { namespace, name } = record.object.metadata;
  const own = () => policyPeer(record.object);
  const peers = () => peersOf(own(), { identity, identityProven }, clusters);
  const activeNode = () => activeMaintenanceNode(peers().maintenances);
  return {
    ...options,
    identity,
    identityProven,
    proxmox,
    async readInventory(signal, until) {
      const inventory = await proxmox.readInventory(signal, until);
      const cluster = withKubernetesNodes(
        inventory.cluster,
        kubernetesNodes.get(clusterKeyOf(record.object)),
      );
      return { ...inventory, cluster: withoutHeldNodes(cluster, heldNodes(peers().maintenances)) };
    },
    limits: () => migrationLimits(record.object.spec),
    others: () => migrationsOf(peers(), memories.lastEnd),
    situation() {
      const state = clusters.directory.get(clusterKeyOf(record.object));
      return {
        offlineNodes: state?.kind === 'Ready' ? state.offlineNodes : [],
        maintenanceSteps: maintenanceSteps(peers().maintenances),
      };
    },
    stopReason(run) {
      const policy = record.object;
      const reason = runStopReason(
        policy,
        run,
        { identity, specDigest: specDigest(policy.spec) },
        clock.now(),
      );
      const node = activeNode();
      return reason ?? (node && `NodeMaintenance '${node.by}' is about to work on ${node.name}`);
    },
    host: {
      tenant: namespace,
      acquireCluster: () => clusterLocks.acquire(identity, own(), peers().all, clock.now()),
      releaseCluster: () => clusterLocks.release(own().key),
      nodeInMaintenance: activeNode,
      warnings: () => describeOwnerless(record.object.ownerlessRules ?? [], { namespace, name }),
      notes: ({ cluster, settings }) => describeControlPlanesTogether(cluster, settings),
      approveCommand: (planId) =>
        `kubectl annotate --overwrite --namespace ${namespace} bpol ${name} ${APPROVE}=${planId}`,
      reportGuests: (live, plan) => reports.write(record.object, { ...live, plan }, options.memory.reports),
    },
  };
}
