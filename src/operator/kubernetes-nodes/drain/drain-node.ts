import { type Explanation, untilEvent } from '../../../api/wait.ts';
import { indexBy } from '../../../lib/collections.ts';
import { manualUrl } from '../../../lib/manual.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { describeFailure, orFailure, type RequestFailure } from '../access/api-server.ts';
import type { DrainAuthority, MachineAuthority } from '../access/node-api.ts';
import type { NodeStore } from '../access/node-store.ts';
import { type DrainMark, describeNode, type KubernetesNode, ownsCordon } from '../model/kubernetes-node.ts';
import { isSkippedByOperator, skipRemediationFor } from '../model/machine.ts';
import type { Pod } from '../model/pod.ts';
import { ignoresCordon } from './scheduling.ts';

/**
 * The steps of draining one Kubernetes node. They follow `kubectl drain --delete-emptydir-data`, so a pod loses its
 * `emptyDir` volumes. Each may throw `RequestFailure`.
 */

/** A Node whose VM is about to be shut down, with the API access needed to drain the Node. */
export interface DrainTarget {
  readonly node: KubernetesNode;
  readonly store: NodeStore;
  readonly authority: DrainAuthority;
  /** The node's Cluster API Machine, if the operator can reach one. */
  readonly machine: MachineTarget | undefined;
}

export interface TargetWithPods extends DrainTarget {
  readonly pods: readonly Pod[];
  /** The annotation of the drain under way. Absent until the node is cordoned. */
  readonly mark?: DrainMark;
}

export interface MachineTarget {
  readonly node: KubernetesNode;
  readonly store: NodeStore;
  readonly authority: MachineAuthority;
}

export function waitAfter(failure: RequestFailure): Explanation {
  const cause = describeFailure(failure);
  return failure.isDenied
    ? { cause, advice: GRANT_PERMISSIONS, stalled: true }
    : { cause, until: UNTIL_ACCEPTED };
}

const GRANT_PERMISSIONS = `${manualUrl('docs/guides/kubernetes-nodes.md')} lists the permissions.`;
const UNTIL_ACCEPTED = untilEvent('The operator keeps trying.');
const UNTIL_DONE = untilEvent('The reboot waits for that.');

/** The maximum number of concurrent evictions. It is above a kubelet's default pod limit. */
const MAX_EVICTIONS = 128;

/**
 * Cordons the node and adds the drain annotation (`DrainMark`), unless that is already done. Then annotates
 * the node's Machine, so that Cluster API does not replace it. The drain annotation is written first, because
 * the cleanup relies on it to find what to undo.
 */
export async function cordonNode(
  { node, store, authority, machine }: DrainTarget,
  { by, since, owner }: Pick<DrainMark, 'by' | 'since' | 'owner'>,
  signal: AbortSignal,
): Promise<DrainMark> {
  let mark = node.drainMark?.by === by ? node.drainMark : undefined;
  // A `skip-remediation` annotation that a user has set is not the operator's to remove.
  const localMachine =
    machine?.store === store &&
    (machine.node.skipRemediation === undefined || isSkippedByOperator(machine.node));
  if (!mark || !node.isCordoned || mark.owner !== owner || (localMachine && !mark.localMachine)) {
    const pods = await authority.listPods(node.name, signal);
    mark = {
      by,
      since: mark?.since ?? since,
      uncordon: ownsCordon(node),
      newestPod: mark?.newestPod ?? formatTime(pods.reduce((max, pod) => Math.max(max, pod.createdAt), 0)),
      owner,
      localMachine: localMachine || node.drainMark?.localMachine === true,
    };
    store.writers.add(by);
    await authority.cordon(node, mark, signal);
    store.invalidate();
  }
  if (machine && machine.node.skipRemediation === undefined) {
    machine.store.writers.add(by);
    await machine.authority.setSkipRemediation(machine.node, skipRemediationFor(by), signal);
  }
  return mark;
}

/**
 * Whether the pod was scheduled despite the cordon. Evicting it is pointless, because its replacement could
 * land on the same node.
 */
export function wasScheduledDespiteCordon(pod: Pod, mark: DrainMark | undefined): boolean {
  return mark !== undefined && pod.createdAt > Date.parse(mark.newestPod) && ignoresCordon(pod);
}

/** The pods that have to leave before the shutdown. */
function leavingPods({ pods, mark }: TargetWithPods): readonly Pod[] {
  return pods.filter((pod) => !pod.isNodeAgent && !pod.isFinished && !wasScheduledDespiteCordon(pod, mark));
}

/**
 * Takes the next step of a node's drain. Returns undefined once it is empty. A dry run shows whether a failed
 * drain could now finish, before the node is cordoned again.
 */
export async function drainNode(
  target: TargetWithPods,
  options: { readonly dryRun: boolean },
  signal: AbortSignal,
): Promise<Explanation | undefined> {
  const leaving = leavingPods(target);
  const awaited = options.dryRun ? leaving.filter(({ isTerminating }) => isTerminating) : leaving;
  return (
    checkControllers(target.node, leaving) ??
    (await evictPods(target, leaving, options, signal)) ??
    waitForPods(target.node, awaited) ??
    (await waitForVolumes(target, signal))
  );
}

/**
 * Finds what would stop the drain halfway: volumes that cannot be listed, pods without a controller, or a
 * missing permission to evict pods.
 */
export async function checkStart(
  target: TargetWithPods,
  signal: AbortSignal,
): Promise<Explanation | undefined> {
  await target.authority.listAttachedVolumes(target.node.name, signal);
  const leaving = leavingPods(target);
  return checkControllers(target.node, leaving) ?? (await checkEvictionPermission(target, leaving, signal));
}

/** Reports pods without a controller, which an eviction would delete for good. */
function checkControllers(node: KubernetesNode, leaving: readonly Pod[]): Explanation | undefined {
  const bare = leaving.filter(({ controller, isTerminating }) => controller === undefined && !isTerminating);
  const [first] = bare;
  if (!first) return undefined;
  const command = `kubectl delete pod --namespace ${first.namespace} ${first.name}`;
  const cause = `Pods without a controller are on ${describeNode(node)}.`;
  return {
    cause,
    advice: `Give them a controller, or delete them for good: ${nameAll(bare)} (\`${command}\`).`,
    stalled: true,
  };
}

/**
 * Evicts the pods concurrently, so that one rejected eviction does not delay the others. Returns a message
 * that lists the rejected evictions, if there are any.
 */
export async function evictPods(
  target: DrainTarget,
  pods: readonly Pod[],
  options: { readonly dryRun: boolean },
  signal: AbortSignal,
): Promise<Explanation | undefined> {
  const staying = pods.filter(({ isTerminating }) => !isTerminating);
  return waitForEvictions(target.node, await findRejections(target, staying, options, signal));
}

/**
 * Reports a missing permission to evict the pods. It takes one dry run per namespace, because a RoleBinding
 * may grant the permission in some namespaces only. Other rejections, such as a PodDisruptionBudget's, are
 * left to the drain, which retries them.
 */
async function checkEvictionPermission(
  target: DrainTarget,
  pods: readonly Pod[],
  signal: AbortSignal,
): Promise<Explanation | undefined> {
  const staying = pods.filter(({ isTerminating }) => !isTerminating);
  const samples = [...indexBy(staying, ({ namespace }) => namespace).values()];
  const rejections = await findRejections(target, samples, { dryRun: true }, signal);
  // Without a response from the API server, the permission is unknown. A 500 is its response to two budgets.
  const obstacles = rejections.filter(
    ({ failure: { isDenied, status } }) => isDenied || status === undefined || status > 500,
  );
  return waitForEvictions(target.node, obstacles);
}

interface Rejection {
  readonly pod: Pod;
  readonly failure: RequestFailure;
}

/** Requests the eviction of each pod, and returns the requests that failed. */
async function findRejections(
  { authority }: DrainTarget,
  pods: readonly Pod[],
  options: { readonly dryRun: boolean },
  signal: AbortSignal,
): Promise<readonly Rejection[]> {
  const results = await Promise.all(
    pods.slice(0, MAX_EVICTIONS).map(async (pod) => {
      const failure = await orFailure(authority.evict(pod, options, signal));
      // A 404 means that the pod is gone, and a 409 that a new pod has taken its name.
      return !failure || failure.status === 404 || failure.status === 409 ? [] : [{ pod, failure }];
    }),
  );
  return results.flat();
}

/** Lists the rejected evictions. If a permission is missing, lists only those that lack it. */
function waitForEvictions(node: KubernetesNode, rejections: readonly Rejection[]): Explanation | undefined {
  if (rejections.length === 0) return undefined;
  const denied = rejections.filter(({ failure }) => failure.isDenied);
  const [first] = denied;
  if (first) {
    const pods = nameAll(denied.map(({ pod }) => pod));
    const cause = `Pods cannot leave ${describeNode(node)}: ${pods}. ${describeFailure(first.failure)}`;
    return { cause, advice: GRANT_PERMISSIONS, stalled: true };
  }
  const named = rejections.map(({ pod, failure }) => `${pod.key} (${describeRejection(failure)})`);
  const cause = `Pods may not leave ${describeNode(node)} yet: ${abbreviateList(named, 3)}.`;
  return { cause, until: UNTIL_ACCEPTED };
}

function describeRejection({ status, message }: RequestFailure): string {
  if (status === 429) return 'a PodDisruptionBudget keeps it';
  if (status === 500) return 'HTTP 500: check whether more than one PodDisruptionBudget selects it';
  return message;
}

function waitForPods(node: KubernetesNode, pods: readonly Pod[]): Explanation | undefined {
  if (pods.length === 0) return undefined;
  return { cause: `Pods are leaving ${describeNode(node)}: ${nameAll(pods)}.`, until: UNTIL_DONE };
}

/**
 * Returns a reason to wait while the node has attached volumes that no remaining pod uses. Kubernetes is
 * about to detach such volumes.
 */
async function waitForVolumes(
  { node, authority, pods }: TargetWithPods,
  signal: AbortSignal,
): Promise<Explanation | undefined> {
  const attached = new Set(await authority.listAttachedVolumes(node.name, signal));
  const claims = pods
    .filter(({ isFinished }) => !isFinished)
    .flatMap(({ namespace, claims }) => claims.map((name) => ({ namespace, name })));
  for (const claim of claims)
    if (attached.size > 0) attached.delete((await authority.getClaimedVolume(claim, signal)) ?? '');
  if (attached.size === 0) return undefined;
  const cause = `Volumes are being detached from ${describeNode(node)}: ${abbreviateList([...attached], 3)}.`;
  return { cause, until: UNTIL_DONE };
}

function nameAll(pods: readonly Pod[]): string {
  return abbreviateList(
    pods.map(({ key }) => key),
    3,
  );
}
