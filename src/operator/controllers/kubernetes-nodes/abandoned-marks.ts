import { isBeforeReboot, isRebooting } from '../../../api/node-states.ts';
import { objectKey, parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { getOrCreate } from '../../../lib/collections.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { RequestFailure } from '../../kubernetes-nodes/access/api-server.ts';
import type { NodeSource, OtherNodes } from '../../kubernetes-nodes/access/node-access.ts';
import { hasForeignMark, releaseAdvice, releaseNode } from '../../kubernetes-nodes/drain/release-nodes.ts';
import { describeNode, type KubernetesNode } from '../../kubernetes-nodes/model/kubernetes-node.ts';
import { holderOf } from '../../kubernetes-nodes/model/machine.ts';
import type { Services } from '../shared/services.ts';

/**
 * The periodic cleanup. A NodeMaintenance cordons Kubernetes nodes and annotates them with a drain mark.
 * Normally it also releases the nodes by undoing both changes. The cleanup releases the nodes that a deleted
 * NodeMaintenance has abandoned. It also closes the connections of deleted PveClusters.
 */

const SWEEP_INTERVAL_MS = 30_000;
/**
 * The delay before an abandoned node is released. The delay is needed because a Node still looks Ready for a
 * while after its VM has stopped. A restarted operator also needs time to discover a reboot in progress.
 */
const GRACE_MS = 90_000;
/** How long the credentials of a deleted PveCluster are kept to release its remaining nodes. */
const MAX_RETIRED_MS = 86_400_000;

export function createMarkSweeper(
  services: Services,
): (context: ReconcileContext) => Promise<ReconcileResult> {
  const { nodeAccess, clock } = services;
  /** When each node was first seen abandoned, on the monotonic clock. Keyed by node store, then node name. */
  const abandonedSince = new WeakMap<object, ReadonlyMap<string, number>>();
  const retiredSince = new WeakMap<OtherNodes, number>();

  async function sweep(source: NodeSource, { signal, logger }: ReconcileContext): Promise<void> {
    const nodes = await source.store.poll(signal);
    if (nodes instanceof RequestFailure) return;
    const before = abandonedSince.get(source.store);
    const current = new Map<string, number>();
    abandonedSince.set(source.store, current);
    for (const node of nodes.filter((each) => isAbandoned(source, each, services))) {
      if (!(await mayRemoveMark(source, node, services, signal))) continue;
      const name = describeNode(node);
      const since = before?.get(name) ?? clock.monotonic();
      current.set(name, since);
      if (clock.monotonic() - since < GRACE_MS) continue;
      const wait = await releaseNode(source, node, { awaitsReady: true }, signal);
      const detail = wait && `${wait.cause} ${releaseAdvice(source, [node])}`;
      if (detail) logger.warn({ node: name, detail }, 'Could not release Kubernetes node');
      else logger.info({ node: name }, 'Released Kubernetes node');
    }
  }

  async function closeIfDone(source: OtherNodes, { logger }: ReconcileContext): Promise<void> {
    if (!source.isRetired()) {
      retiredSince.delete(source);
      return;
    }
    const since = getOrCreate(retiredSince, source, () => clock.monotonic());
    const held = (source.store.latest() ?? []).filter(({ drainMark }) => drainMark?.owner === source.owner);
    const isUnknown = source.store.writers.size > 0 && source.store.failure() !== undefined;
    if ((held.length > 0 || isUnknown) && clock.monotonic() - since < MAX_RETIRED_MS) return;
    for (const node of held)
      logger.warn(
        { detail: releaseAdvice(source, [node]) },
        'Gave up on a Kubernetes node of a deleted PveCluster',
      );
    await source.close();
  }

  return async (context) => {
    await Promise.all(
      [...nodeAccess.cleanupSources(), ...nodeAccess.connections()].map(async (source) => {
        if (mayHaveDrainMarks(source)) await sweep(source, context);
        if (source.kind === 'Other') await closeIfDone(source, context);
      }),
    );
    return { kind: 'RequeueAfter', milliseconds: SWEEP_INTERVAL_MS };
  };
}

/**
 * Whether the source may have nodes with a drain mark, and is therefore worth polling. A cluster from
 * `spec.kubernetesClusters` is skipped until its nodes have been listed once.
 */
function mayHaveDrainMarks({ kind, store }: NodeSource): boolean {
  return store.writers.size > 0 || (store.latest()?.some(holderOf) ?? kind !== 'Other');
}

function isAbandoned(source: NodeSource, node: KubernetesNode, services: Services): boolean {
  const { nodeAccess, clusters, kubernetesNodes, caches, maintenanceScratches, clock } = services;
  const by = holderOf(node);
  // While the NodeMaintenance cache is incomplete, no drain mark counts as abandoned.
  if (by === undefined || caches.maintenances.problem() !== undefined) return false;
  const { namespace } = parseKey(by);
  const isInNamespace = (key: string) => parseKey(key).namespace === namespace;
  if (source.kind === 'Other' ? !isInNamespace(source.clusterKey) : !nodeAccess.serves(namespace))
    return false;
  // A host may be rebooting although its maintenance has been deleted.
  const needsCluster = (key: string) => maintenanceScratches.needCluster(key, clock.now());
  if ([...kubernetesNodes.keys()].filter(isInNamespace).some(needsCluster)) return false;
  const maintenance = clusters.maintenances().find((each) => objectKey(each) === by);
  return !maintenance?.status?.nodes?.some((each) => isBeforeReboot(each) || isRebooting(each));
}

/**
 * Whether this operator may remove the node's drain mark. A mark that was written for a different PveCluster
 * is removed only under two conditions: the node is a guest of this PveCluster, and no operator holds the
 * Proxmox cluster's reboot lock.
 */
async function mayRemoveMark(
  source: NodeSource,
  node: KubernetesNode,
  { clusters, kubernetesNodes }: Services,
  signal: AbortSignal,
): Promise<boolean> {
  if (source.kind !== 'Other' || !hasForeignMark(source, node)) return true;
  const state = clusters.directory.get(source.clusterKey);
  const isGuest = kubernetesNodes
    .get(source.clusterKey)
    ?.matches.some((match) => match.source === source && match.node.name === node.name && match.host);
  if (!isGuest || state?.kind !== 'Ready') return false;
  try {
    return (await state.proxmox.readRebootLock(signal)) === undefined;
  } catch (error) {
    if (signal.aborted || !isOperatorError(error)) throw error;
    return false;
  }
}
