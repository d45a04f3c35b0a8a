import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { type Explanation, untilEvent } from '../../api/wait.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { HoldWait } from '../../maintenance/state/kubernetes-shutdown.ts';
import { timeoutOf } from '../../maintenance/state/maintenance-context.ts';
import { nodeIn } from '../../maintenance/state/node-entries.ts';
import { clusterKeyOf } from '../../resources/kinds.ts';
import { stopCommand } from '../../resources/suspension-status.ts';
import { orFailure, RequestFailure } from '../kubernetes-nodes/access/api-server.ts';
import {
  cordonNode,
  type DrainTarget,
  drainNode,
  evictPods,
  type TargetWithPods,
  waitAfter,
  wasScheduledDespiteCordon,
} from '../kubernetes-nodes/drain/drain-node.ts';
import { findOwnPod } from '../kubernetes-nodes/drain/outage-facts.ts';
import { heldBy } from '../kubernetes-nodes/drain/release-nodes.ts';
import { describeNode, ownsCordon } from '../kubernetes-nodes/model/kubernetes-node.ts';
import { toWaitReason } from './drain-waits.ts';
import type { ObjectContext } from './maintenance-services.ts';
import { mayHold, sourcesFor } from './release-cordons.ts';

/** Drains the Kubernetes nodes that a Proxmox host's reboot shuts down. */

/**
 * Takes the next step of the drain. Returns undefined once every node is cordoned and empty. A failed request
 * is returned as a wait reason, so that it shows in the status and counts towards `timeouts.drain`.
 */
export async function drainKubernetesNodes(
  context: ObjectContext,
  targets: readonly DrainTarget[],
): Promise<HoldWait | undefined> {
  const result = await orFailure(drainAll(context, targets));
  const hasFailed = result instanceof RequestFailure;
  const why = toWaitReason(hasFailed ? [waitAfter(result)] : result);
  if (!why) return undefined;
  // The drain's start time is normally stored in a Node annotation, which is written with the cordon. If
  // cordoning keeps failing, measure the timeout from when the Proxmox host became Drained instead.
  const isUnmarked = hasFailed && targets.every(({ node }) => node.drainMark === undefined);
  const isLate = isUnmarked ? isHostLate(context) : isKubernetesDrainLate(context);
  const prefix = isLate ? 'Kubernetes nodes were not drained in time. ' : '';
  return { why: { ...why, cause: prefix + why.cause }, isLate };
}

/** Whether a Kubernetes node has been cordoned for longer than `timeouts.drain`, for whatever reason. */
export function isKubernetesDrainLate(context: ObjectContext): boolean {
  const { object } = context.record;
  const by = objectKey(object);
  return sourcesFor(context.nodeAccess, object).some((source) => {
    const held = heldBy(source, by);
    if (held.length > 0) return held.some(({ drainMark }) => isOverdue(context, drainMark?.since));
    return source.store.failure() !== undefined && mayHold(source, object) && isHostLate(context);
  });
}

function isHostLate(context: ObjectContext): boolean {
  return isOverdue(context, nodeIn(context.record.status, 'Drained')?.since);
}

function isOverdue({ clock, record }: ObjectContext, since: string | undefined): boolean {
  return since !== undefined && clock.now() - Date.parse(since) > timeoutOf(record.object.spec, 'drain');
}

async function drainAll(
  context: ObjectContext,
  targets: readonly DrainTarget[],
): Promise<readonly (Explanation | undefined)[]> {
  const { record, signal, nodeAccess, clusters, clock, announce } = context;
  const by = objectKey(record.object);
  await record.store((status) => withCordons(status, targets));
  const cordoned: TargetWithPods[] = [];
  // Cordon all nodes before evicting any pod, so that no pod moves to a node that is also about to shut down.
  for (const target of targets) {
    const { node, authority } = target;
    const owner = clusters.cluster(clusterKeyOf(record.object))?.metadata.uid;
    const mark = await cordonNode(target, { by, owner, since: formatTime(clock.now()) }, signal);
    if (!node.isCordoned)
      announce.cordoned(
        describeNode(node),
        node.drainMark?.by === by ? stopCommand(record.object) : undefined,
      );
    cordoned.push({ ...target, mark, pods: await authority.listPods(node.name, signal) });
  }
  const own = findOwnPod(cordoned, nodeAccess.ownPod);
  if (!own) return await Promise.all(cordoned.map((target) => drainNode(target, { dryRun: false }, signal)));
  // Evict the operator's own pod first, before other evicted pods fill up the remaining nodes.
  const { target, pod } = own;
  const { name } = target.node;
  if (wasScheduledDespiteCordon(pod, target.mark)) {
    const cause = `The operator's own pod came back to ${name} despite the cordon:`;
    return [{ cause, advice: "narrow the chart's `tolerations`.", stalled: true }];
  }
  const rejected = await evictPods(target, [pod], { dryRun: false }, signal);
  const until = untilEvent('The drain goes on once it runs elsewhere.');
  return [rejected ?? { cause: `The operator moves its own pod off ${name} first.`, until }];
}

/**
 * Records in `status.hold.cordoned` which Nodes are cordoned in other Kubernetes clusters. A restarted operator
 * may have no credentials for such a cluster. The record lets it still report the cordons.
 */
function withCordons(status: NodeMaintenanceStatus, targets: readonly DrainTarget[]): NodeMaintenanceStatus {
  const { hold } = status;
  const known = hold?.cordoned ?? [];
  const added = targets
    .map(({ node }) => ({ cluster: node.cluster, name: node.name, uncordon: ownsCordon(node) }))
    .filter(
      (node) => node.cluster !== '' && !known.some((each) => describeNode(each) === describeNode(node)),
    );
  if (!hold || added.length === 0) return status;
  return {
    ...status,
    hold: { ...hold, cordoned: [...known, ...added].slice(0, MAINTENANCE_LIMITS['hold.cordoned']) },
  };
}
