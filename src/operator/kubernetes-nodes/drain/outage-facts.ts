import type { KubernetesCluster, OperatorPod } from '../../../balancing/outage/kubernetes.ts';
import { type NamespacedName, objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { DrainAuthority } from '../access/node-api.ts';
import { etcdMembers, type KubernetesNode, unavailableReasonWithAdvice } from '../model/kubernetes-node.ts';
import type { Pod } from '../model/pod.ts';
import type { TargetWithPods } from './drain-node.ts';
import { asCordoned, whyConstrained, whyExcluded, whyFull } from './scheduling.ts';
import { hostKubelets, type KubernetesView, runsOnHost } from './shutdown-targets.ts';

/** Collects the facts needed to assess whether a Proxmox host's reboot would break a Kubernetes cluster. */

interface Reboot {
  readonly host: string;
  readonly targets: readonly TargetWithPods[];
  readonly ownPod: NamespacedName | undefined;
}

/**
 * Describes each Kubernetes cluster that loses nodes during the reboot. Throws `RequestFailure` if a node's
 * pods cannot be read.
 */
export async function readKubernetesClusters(
  { host, targets, ownPod }: Reboot,
  view: KubernetesView,
  signal: AbortSignal,
): Promise<readonly KubernetesCluster[]> {
  const clusters: KubernetesCluster[] = [];
  for (const { source, nodes } of view.lists) {
    const affected = targets.filter(({ store }) => store === source.store);
    const first = affected[0]?.node ?? hostKubelets({ source, nodes }, host)[0];
    if (!first) continue;
    const goesDown = (node: KubernetesNode) =>
      affected.some((target) => target.node.name === node.name) || runsOnHost(node, host);
    const whyDown = (node: KubernetesNode) => unavailableReasonWithAdvice(node) ?? whyGuestDown(node, view);
    const memberOf = (node: KubernetesNode) => ({
      name: node.name,
      shutsDownWith: goesDown(node) ? host : undefined,
      unavailable: whyDown(node),
    });
    const own = findOwnPod(affected, ownPod);
    const others = nodes.filter((node) => !goesDown(node));
    const all = [...others, ...nodes.filter(goesDown).map(asCordoned)];
    clusters.push({
      name: first.cluster,
      isHostOnly: affected.length === 0,
      etcdMembers: etcdMembers(nodes).map(memberOf),
      apiServers: nodes.filter(({ runsApiServer }) => runsApiServer).map(memberOf),
      operator: own && {
        node: memberOf(own.target.node),
        alternatives: await readAlternatives(own.pod, { all, others }, whyDown, own.target.authority, signal),
      },
    });
  }
  return clusters;
}

export function findOwnPod(targets: readonly TargetWithPods[], ownPod: NamespacedName | undefined) {
  const key = ownPod && objectKey({ metadata: ownPod });
  return targets
    .filter(({ node }) => node.cluster === '')
    .flatMap((target) => target.pods.filter((pod) => pod.key === key).map((pod) => ({ target, pod })))
    .at(0);
}

/**
 * Reports a node whose VM is not running. The Node object stays Ready for up to a minute after its VM stops.
 */
function whyGuestDown({ name, cluster }: KubernetesNode, view: KubernetesView): string | undefined {
  const { vmid } = view.polled.find(({ node }) => node.name === name && node.cluster === cluster) ?? {};
  if (vmid === undefined) return undefined;
  const guest = view.cluster.guests.find((each) => each.vmid === vmid);
  const host = view.cluster.nodes.find((each) => each.name === guest?.node);
  const runs = guest?.status === 'running' && host?.availability !== 'Offline';
  return runs ? undefined : `is the guest ${vmid}, which is not running`;
}

/** Checks which of the remaining nodes could run the operator's pod. Stops at the first suitable node. */
async function readAlternatives(
  pod: Pod,
  { all, others }: Readonly<Record<'all' | 'others', readonly KubernetesNode[]>>,
  whyDown: (node: KubernetesNode) => string | undefined,
  authority: DrainAuthority,
  signal: AbortSignal,
): Promise<OperatorPod['alternatives']> {
  const podsByNode = new Map<KubernetesNode, readonly Pod[]>();
  async function whyBlocked(node: KubernetesNode): Promise<string | undefined> {
    // The pods of all nodes are listed only if the operator's pod has inter-pod or spread constraints.
    for (const each of pod.constraints.length > 0 ? all : [node])
      if (!podsByNode.has(each)) podsByNode.set(each, await authority.listPods(each.name, signal));
    const pods = podsByNode.get(node) ?? [];
    const hasStandby = pods.some(
      (each) => each.controller === pod.controller && each.isReady && !each.isTerminating,
    );
    return hasStandby ? undefined : (whyFull(pod, node, pods) ?? whyConstrained(pod, node, podsByNode));
  }

  const alternatives = [];
  for (const node of others) {
    const down = whyDown(node);
    // The taints of an unavailable node are temporary, so they are not checked.
    const excluded = down === undefined ? whyExcluded(pod, node) : undefined;
    const obstacle = down ?? excluded ?? (await whyBlocked(node));
    alternatives.push({ name: node.name, obstacle, isPermanent: excluded !== undefined });
    if (obstacle === undefined) break;
  }
  return alternatives;
}
