import { findCondition } from '../../api/condition-updates.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { asSentence, orFailure, RequestFailure } from '../../kubernetes-nodes/access/api-server.ts';
import type { NodeAccess, NodeSource } from '../../kubernetes-nodes/access/node-access.ts';
import {
  checkControllers,
  cordonNode,
  type DrainTarget,
  type DrainWait,
  evictPods,
  leavingPods,
  waitForPods,
  waitForVolumes,
  wasScheduledDespiteCordon,
} from '../../kubernetes-nodes/drain/drain-node.ts';
import { findOwnPod, type TargetWithPods } from '../../kubernetes-nodes/drain/outage-facts.ts';
import { describeWithin, releaseAdvice } from '../../kubernetes-nodes/drain/release-advice.ts';
import { heldBy, releaseNode } from '../../kubernetes-nodes/drain/release-nodes.ts';
import {
  DRAIN_MARK,
  type DrainMark,
  describeNode,
  type KubernetesNode,
} from '../../kubernetes-nodes/model/kubernetes-node.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { pluginCommand } from '../../resources/suspension-status.ts';
import {
  type MaintenanceContext,
  type MaintenanceServices,
  timeoutOf,
} from '../state/maintenance-context.ts';
import type { WaitReason } from '../state/obstacles.ts';
import { MAX_RELEASE_MESSAGE_LENGTH, unreachableCordons, withCordons } from './cordon-record.ts';
import { allowsShutdown } from './guest-fate.ts';
import { type KubernetesShutdown, toWaitReason } from './kubernetes-shutdown.ts';

/** Drains the Kubernetes nodes that a Proxmox host's reboot shuts down, and uncordons them afterwards. */

const UNKNOWN_CORDONS = `Nodes with the annotation ${DRAIN_MARK} may still be cordoned: check with \`kubectl get nodes\`, and see docs/guides/kubernetes-nodes.md.`;

interface CordonedTarget extends TargetWithPods {
  readonly mark: DrainMark;
}

/**
 * Takes the next step of the drain. Returns undefined once every node is cordoned and empty. A failed request
 * is returned as a wait reason, so that it shows in the status and counts towards `timeouts.drain`.
 */
export async function drainKubernetesNodes(
  context: MaintenanceContext,
  { kubernetes: { targets } }: { readonly kubernetes: Pick<KubernetesShutdown, 'targets'> },
): Promise<{ readonly why: WaitReason; readonly isLate: boolean } | undefined> {
  const result = await orFailure(drainAll(context, targets));
  const hasFailed = result instanceof RequestFailure;
  const why = toWaitReason(hasFailed ? [{ message: asSentence(result), stalled: result.isDenied }] : result);
  if (!why) return undefined;
  // The drain's start time is normally stored in a Node annotation, which is written with the cordon. If
  // cordoning keeps failing, measure the timeout from when the Proxmox host became Drained instead.
  const isUnmarked = hasFailed && targets.every(({ node }) => node.drainMark === undefined);
  const isLate = isUnmarked ? isHostLate(context) : isKubernetesDrainLate(context);
  const prefix = isLate ? 'Kubernetes nodes were not drained in time. ' : '';
  return { why: { ...why, message: prefix + why.message }, isLate };
}

/** Whether a Kubernetes node has been cordoned for longer than `timeouts.drain`, for whatever reason. */
export function isKubernetesDrainLate(context: MaintenanceContext): boolean {
  const { object } = context.record;
  const by = objectKey(object);
  return sourcesFor(context.nodeAccess, object).some((source) => {
    const held = heldBy(source, by);
    if (held.length > 0) return held.some(({ drainMark }) => isOverdue(context, drainMark?.since));
    return source.store.isUnreadable() && mayHold(source, object) && isHostLate(context);
  });
}

function isHostLate(context: MaintenanceContext): boolean {
  return isOverdue(context, context.record.status.nodes?.find(({ state }) => state === 'Drained')?.since);
}

function isOverdue({ clock, record }: MaintenanceContext, since: string | undefined): boolean {
  return since !== undefined && clock.now() - Date.parse(since) > timeoutOf(record.object.spec, 'drain');
}

async function drainAll(context: MaintenanceContext, targets: readonly DrainTarget[]) {
  const { signal, nodeAccess } = context;
  await context.record.store((status) => withCordons(status, targets));
  const cordoned: CordonedTarget[] = [];
  // Cordon all nodes before evicting any pod, so that no pod moves to a node that is also about to shut down.
  for (const target of targets) {
    const mark = await cordon(context, target);
    cordoned.push({ ...target, mark, pods: await target.authority.listPods(target.node.name, signal) });
  }
  const own = findOwnPod(cordoned, nodeAccess.ownPod);
  if (!own) return await Promise.all(cordoned.map((target) => drain(target, signal)));
  // Evict the operator's own pod first, before other evicted pods fill up the remaining nodes.
  const { target, pod } = own;
  const { name } = target.node;
  if (wasScheduledDespiteCordon(pod, target.mark)) {
    const message = `The operator's own pod came back to ${name} despite the cordon: narrow the chart's \`tolerations\`.`;
    return [{ message, stalled: true }];
  }
  const rejected = await evictPods(target, [pod], { dryRun: false }, signal);
  return [rejected ?? { message: `The operator moves its own pod off ${name} first.`, stalled: false }];
}

async function cordon(context: MaintenanceContext, target: DrainTarget): Promise<DrainMark> {
  const { clock, clusters, events, logger, signal } = context;
  const { object } = context.record;
  const { node } = target;
  const by = objectKey(object);
  const owner = clusters.cluster(clusterKeyOf(object))?.metadata.uid;
  const mark = await cordonNode(target, { by, owner, since: formatTime(clock.now()) }, signal);
  if (node.isCordoned) return mark;
  const name = describeNode(node);
  const isAgain = node.drainMark?.by === by;
  const message = isAgain
    ? `The Kubernetes node ${name} was uncordoned during its drain, and is cordoned again. To stop the drain: \`${pluginCommand('suspend', object)}\`.`
    : `The Kubernetes node ${name} is cordoned.`;
  const type = isAgain ? 'Warning' : 'Normal';
  events.record(object, { type, reason: 'NodeCordoned', action: 'Maintain', message });
  logger.info({ node: name, detail: message }, 'Cordoned Kubernetes node');
  return mark;
}

async function drain(target: CordonedTarget, signal: AbortSignal): Promise<DrainWait | undefined> {
  const { node, pods, mark } = target;
  const leaving = leavingPods(pods, mark);
  return (
    checkControllers(node, leaving) ??
    (await evictPods(target, leaving, { dryRun: false }, signal)) ??
    waitForPods(node, leaving) ??
    (await waitForVolumes(target, pods, signal))
  );
}

/**
 * Removes every cordon and annotation that the maintenance has set, even if its PveCluster is deleted.
 * Returns a reason to wait if some of them remain. Sends no request if the maintenance cannot have changed
 * anything.
 *
 * @param isHostOff Whether the nodes' Proxmox host is offline and listed in `spec.nodesThatMayBeOff`.
 */
export async function releaseKubernetesNodes(
  { nodeAccess }: Pick<MaintenanceServices, 'nodeAccess'>,
  maintenance: StoredMaintenance,
  signal: AbortSignal,
  isHostOff = false,
): Promise<WaitReason | undefined> {
  // Do not wait for Ready if the host is off or the maintenance is being deleted. A node that never becomes
  // Ready would otherwise block the remaining hosts or the deletion.
  const options = { awaitsReady: !isHostOff && maintenance.metadata.deletionTimestamp === undefined };
  const sources = sourcesFor(nodeAccess, maintenance);
  const unreleased: Unreleased[] = [];
  for (const source of sources)
    if (mayHold(source, maintenance))
      unreleased.push(...(await releaseIn(source, maintenance, options, signal)));
  const lost = unreachableCordons(maintenance, sources);
  const maxLength = lost.reduce((left, { message }) => left - message.length, MAX_RELEASE_MESSAGE_LENGTH);
  const why = toWaitReason([...lost, waitForRelease(unreleased, maxLength)]);
  return why && { ...why, reason: 'NodeUnavailable' };
}

/** Returns the commands that release the nodes that the maintenance is known to hold. Sends no request. */
export function howToUncordon(nodeAccess: NodeAccess, maintenance: StoredMaintenance): readonly string[] {
  const sources = sourcesFor(nodeAccess, maintenance);
  const reachable = sources.flatMap((source) => {
    const held = heldBy(source, objectKey(maintenance));
    return held.length > 0 ? releaseAdvice(source, held) : [];
  });
  return [...unreachableCordons(maintenance, sources).map(({ message }) => message), ...reachable];
}

/** Why a Node or Machine is not released. */
interface Unreleased extends DrainWait {
  readonly source: NodeSource;
  /** Undefined if the source is unreadable and none of its nodes is known to be held. */
  readonly node: KubernetesNode | undefined;
}

async function releaseIn(
  source: NodeSource,
  maintenance: StoredMaintenance,
  options: { readonly awaitsReady: boolean },
  signal: AbortSignal,
): Promise<readonly Unreleased[]> {
  const by = objectKey(maintenance);
  const nodes = await source.store.read(signal);
  if (nodes instanceof RequestFailure) {
    const known = heldBy(source, by);
    const wait = { source, message: asSentence(nodes), stalled: nodes.isDenied };
    return (known.length > 0 ? known : [undefined]).map((node) => ({ ...wait, node }));
  }
  const results = await Promise.all(
    heldBy(source, by, nodes).map(async (node) => {
      const wait = await releaseNode(source, node, options, signal);
      return wait ? [{ ...wait, source, node }] : [];
    }),
  );
  // The fresh node list includes all cordons of this maintenance, so stop tracking them as pending writes.
  source.store.writers.delete(by);
  return results.flat();
}

/** Reports the causes and the commands for each source. Nodes that need user action come first. */
function waitForRelease(unreleased: readonly Unreleased[], maxLength: number): DrainWait | undefined {
  const sorted = unreleased.toSorted((one, other) => +other.stalled - +one.stalled);
  const [first] = sorted;
  if (!first) return undefined;
  const message = describeWithin(maxLength, sorted, (some) =>
    [...Map.groupBy(some, ({ source }) => source)]
      .flatMap(([source, group]) => {
        const nodes = group.flatMap(({ node }) => node ?? []);
        const advice = nodes.length > 0 ? releaseAdvice(source, nodes) : UNKNOWN_CORDONS;
        return [...new Set(group.map((each) => each.message)), advice];
      })
      .join(' '),
  );
  return { message, stalled: first.stalled };
}

/**
 * Returns the PveCluster's sources of Kubernetes nodes. This includes clusters that the PveCluster no longer
 * lists, because they may still have cordoned nodes.
 */
function sourcesFor(nodeAccess: NodeAccess, maintenance: StoredMaintenance): readonly NodeSource[] {
  const key = clusterKeyOf(maintenance);
  const retired = nodeAccess.connections().filter((each) => each.clusterKey === key && each.isRetired());
  return [...nodeAccess.sourcesOf(key), ...retired];
}

function mayHold(source: NodeSource, maintenance: StoredMaintenance): boolean {
  const { spec, status } = maintenance;
  const by = objectKey(maintenance);
  if (source.store.writers.has(by)) return true;
  if (source.store.latest()) return heldBy(source, by).length > 0;
  // This operator process has never listed these nodes, so infer from the maintenance's status whether a
  // previous process may have cordoned any.
  const mayWrite = (source.kind === 'Machines' ? source.machines : source.drain) !== undefined;
  const hasStarted =
    status?.hold !== undefined ||
    (status?.nodes ?? []).some(({ state, drainTime }) => state !== 'Waiting' || drainTime);
  const isComplete = findCondition(status?.conditions, 'Complete')?.status === 'True';
  return mayWrite && hasStarted && !isComplete && allowsShutdown(spec);
}
