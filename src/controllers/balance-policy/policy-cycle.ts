import { APPROVE } from '../../api/resource.ts';
import type { ReportWriter } from '../guest-report/report-writer.ts';
import { describeControlPlanesTogether, withKubernetesNodes } from '../kubernetes-nodes/guest-roles.ts';
import type { ObjectMemory } from '../object-memory.ts';
import { describeOwnerless } from '../ownerless-rules.ts';
import { clusterKeyOf, type FoundCluster } from '../physical-cluster/find-cluster.ts';
import { heldNodes, nodeInWork, withoutHeldNodes } from '../physical-cluster/held-nodes.ts';
import { migrationsOf, peersOf, policyPeer } from '../physical-cluster/peers.ts';
import type { Surroundings } from '../surroundings.ts';
import { whyStopped } from '../why-stopped.ts';
import type { EvaluationContext, PolicyHost } from './evaluation-context.ts';
import type { PolicyRecord } from './policy-record.ts';
import { migrationLimits } from './settings.ts';
import { specDigest } from './spec-digest.ts';

/** The context of one reconcile of a BalancePolicy. */
export interface PolicyCycle extends EvaluationContext {
  readonly record: PolicyRecord;
  readonly memory: ObjectMemory;
  readonly host: PolicyHost;
}

type Parts = Pick<PolicyCycle, 'record' | 'memory' | 'announce' | 'logger' | 'signal' | 'ended'> &
  Surroundings & { readonly reports?: ReportWriter };

/** Creates the reconcile context of a BalancePolicy for its cluster. */
export function createPolicyCycle(
  { clusters, holds, memories, reports, ...parts }: Parts,
  { identity, identityProven, proxmox }: FoundCluster,
): PolicyCycle {
  const { record, clock, kubernetesNodes } = parts;
  const { namespace, name } = record.object.metadata;
  const own = () => policyPeer(record.object);
  const peers = () => peersOf(own(), { identity, identityProven }, clusters);
  const inWork = () => nodeInWork(peers().maintenances);
  return {
    ...parts,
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
    whyStopped(run) {
      const policy = record.object;
      const why = whyStopped(policy, run, { identity, specDigest: specDigest(policy.spec) }, clock.now());
      const node = inWork();
      return why ?? (node && `NodeMaintenance '${node.by}' is about to work on ${node.name}`);
    },
    host: {
      tenant: namespace,
      acquireCluster: () => holds.take(identity, own(), peers().all, clock.now()),
      releaseCluster: () => holds.release(own().key),
      nodeInMaintenance: inWork,
      warnings: () => describeOwnerless(record.object.ownerlessRules ?? [], { namespace, name }),
      notes: ({ cluster, settings }) => describeControlPlanesTogether(cluster, settings),
      approveCommand: (planId) =>
        `kubectl annotate --overwrite --namespace ${namespace} bpol ${name} ${APPROVE}=${planId}`,
      reportGuests: (live, plan) => reports?.write(record.object, { ...live, plan }, parts.memory.reports),
    },
  };
}
