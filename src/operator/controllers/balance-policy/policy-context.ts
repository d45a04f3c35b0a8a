import { isDeepStrictEqual } from 'node:util';
import { annotateCommand, retryCommand } from '../../../api/annotate-command.ts';
import { APPROVE } from '../../../api/resource.ts';
import { type LockedNode, readLockedNode } from '../../../maintenance/hold/locked-node.ts';
import { kubectlDrainCommand } from '../../../maintenance/state/drain-command.ts';
import { nodesHeldByCommands, withoutHeldNodes } from '../../../maintenance/state/held-nodes.ts';
import { describeGuestsInMode } from '../../../maintenance/state/maintenance-mode.ts';
import { operatorPlanning } from '../../../migrations/plan/plan-migrations.ts';
import { withHarmfulNodes } from '../../../migrations/watch/node-trust.ts';
import type { EvaluationContext } from '../../../policy/evaluation/evaluation-context.ts';
import { unrecordedPeriodMs } from '../../../policy/evaluation/schedule.ts';
import { migrationLimits } from '../../../policy/settings.ts';
import { specDigest } from '../../../policy/spec-digest.ts';
import { describeControlPlanesTogether } from '../../../policy/status/control-plane-notes.ts';
import { isOwnerHalted, runStopReason } from '../../../policy/stop-reason.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { describeOwnerless } from '../../../resources/ownerless-rules.ts';
import { howToResume } from '../../../resources/suspension-status.ts';
import type { FoundCluster } from '../../coordination/find-cluster.ts';
import {
  activeMaintenanceNode,
  maintenanceSteps,
  nodesHeldFromPolicies,
} from '../../coordination/held-nodes.ts';
import type { ObjectScratch, Situation } from '../../coordination/object-scratch.ts';
import { migrationsOf, peerKey, peersOf } from '../../coordination/peers.ts';
import { withKubernetesNodes } from '../../kubernetes-nodes/discovery/guest-roles.ts';
import type { Services } from '../shared/services.ts';
import type { PolicyRecord } from './policy-record.ts';

/** What a reconcile has before its cluster is found. `logger` and `signal` are the reconcile's own. */
export type PolicyReconcile = Pick<PolicyContext, 'record' | 'scratch' | 'announce' | 'logger' | 'signal'> &
  Pick<Services, 'clock' | 'clusters' | 'clusterLocks'>;

type StepServices = Pick<Services, 'clusters' | 'clusterLocks' | 'harmKeeper'>;

/** The context of one reconcile of a BalancePolicy. */
export interface PolicyContext extends EvaluationContext, FoundCluster, StepServices {
  readonly record: PolicyRecord;
  readonly scratch: ObjectScratch;
  situation(): Situation;
  /** Whether the caches show that the cluster is free, or has another holder than the one for which the policy waits. */
  hasHolderChanged(): boolean;
}

export function createPolicyContext(
  services: Services,
  reconcile: PolicyReconcile,
  cluster: FoundCluster,
  ended: AbortSignal,
): PolicyContext {
  const { record, scratch, clock, clusters, clusterLocks } = reconcile;
  const { scratches, reports, kubernetesNodes, harmKeeper, leadership, graceSignal, random } = services;
  const { identity, proxmox } = cluster;
  const { namespace, name } = record.object.metadata;
  const clusterKey = clusterKeyOf(record.object);
  const peers = () => peersOf(record.object, cluster, clusters);
  /** The node on which a `cslb` command worked when the cluster was last read. */
  let commandNode: LockedNode | undefined;
  const nodeBeingMaintained = () => activeMaintenanceNode(peers().maintenances) ?? commandNode;
  const guestWatch = services.guestWatches.of(record.object, cluster);
  const retry = retryCommand('bpol', { namespace, name });
  return {
    ...reconcile,
    ...cluster,
    harmKeeper,
    leadership,
    graceSignal,
    random,
    purpose: 'Balancing',
    ended,
    guestWatch,
    planning: operatorPlanning({ ...reconcile, proxmox }, services.planner, namespace),
    sharesUserWithAdmins: false,
    async readInventory(signal, until) {
      const reading = await proxmox.readInventory(
        signal,
        until,
        unrecordedPeriodMs(record.policy, clock.now()),
      );
      const inventory = withHarmfulNodes(reading, guestWatch.lists(), `\`${retry}\``);
      const withNodeFacts = withKubernetesNodes(inventory.cluster, kubernetesNodes.get(clusterKey));
      const commandHolds = nodesHeldByCommands(inventory);
      commandNode = commandHolds.length > 0 ? await readLockedNode(proxmox, inventory, signal) : undefined;
      const holds = [...commandHolds, ...nodesHeldFromPolicies(peers().holders, inventory, clock.now())];
      return { ...inventory, cluster: withoutHeldNodes(withNodeFacts, holds) };
    },
    limits: () => migrationLimits(record.object.spec),
    others: () => migrationsOf(peers(), scratches.lastEnd),
    situation() {
      const state = clusters.directory.get(clusterKey);
      return {
        offlineNodes: state?.kind === 'Ready' ? state.offlineNodes : [],
        maintenanceSteps: maintenanceSteps(peers().maintenances),
        possiblyHarmed: (guestWatch.lists().possiblyHarmedGuests ?? []).map(({ vmid }) => vmid),
      };
    },
    hasHolderChanged() {
      const holder = clusterLocks.findHolder(cluster, record.object, peers().all, clock.now());
      if (!isDeepStrictEqual(holder, scratch.holder)) return true;
      return holder === undefined && !guestWatch.history?.abandonedRuns().length;
    },
    stopReason(run) {
      const policy = record.object;
      const policyNow = { identity, specDigest: specDigest(policy.spec) };
      const reason = runStopReason(policy, run, policyNow, clock.now());
      const node = nodeBeingMaintained();
      return reason ?? (node && `NodeMaintenance '${node.by}' is about to work on ${node.name}`);
    },
    isHalted: () => isOwnerHalted(record.object),
    nodeInMaintenance: nodeBeingMaintained,
    runner: {
      kind: 'Operator',
      acquireCluster() {
        scratch.holder = clusterLocks.acquire(cluster, record.object, peers().all, clock.now());
        return scratch.holder;
      },
      releaseCluster: () => clusterLocks.release(peerKey(record.object)),
      warnings: () => describeOwnerless(record.object.ownerlessRules ?? [], { namespace, name }),
      notes: (livePlan) => [
        ...describeGuestsInMode(livePlan, (node) =>
          kubectlDrainCommand(node, record.object.spec.clusterRef.name, namespace),
        ),
        ...describeControlPlanesTogether(livePlan),
      ],
      approveCommand: (planId) =>
        annotateCommand({ resource: 'bpol', namespace, names: [name] }, { set: APPROVE, value: planId }),
      retryCommand: retry,
      howToResume: () => howToResume(record.object),
      reportGuests: (livePlan, plan, readTime) =>
        reports.write(record.object, { ...livePlan, plan, readTime }, scratch.reports),
    },
  };
}
