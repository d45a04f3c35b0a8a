import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { manualUrl } from '../../lib/manual.ts';
import {
  type HostGuests,
  type KubernetesShutdown,
  NO_SHUTDOWN,
} from '../../maintenance/state/kubernetes-shutdown.ts';
import { entryOf } from '../../maintenance/state/node-entries.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import { clusterKeyOf } from '../../resources/kinds.ts';
import { orFailure, RequestFailure } from '../kubernetes-nodes/access/api-server.ts';
import type { NodeSource } from '../kubernetes-nodes/access/node-access.ts';
import {
  checkStart,
  type DrainTarget,
  drainNode,
  type TargetWithPods,
} from '../kubernetes-nodes/drain/drain-node.ts';
import { readKubernetesClusters } from '../kubernetes-nodes/drain/outage-facts.ts';
import {
  decideShutdown,
  hostKubelets,
  type KubernetesView,
  mayListHosts,
} from '../kubernetes-nodes/drain/shutdown-targets.ts';
import { describeNode } from '../kubernetes-nodes/model/kubernetes-node.ts';
import { toWaitReason } from './drain-waits.ts';
import { drainKubernetesNodes } from './kubernetes-drain.ts';
import type { ObjectContext } from './maintenance-services.ts';

type ShutdownContext = ObjectContext & { readonly proxmox: ProxmoxCluster };

export async function readKubernetesShutdown(
  context: ShutdownContext,
  guests: HostGuests,
): Promise<KubernetesShutdown> {
  const { host, bound, unbound } = guests;
  if (bound.length + unbound.length === 0 && !mayRunKubelet(context, host)) return NO_SHUTDOWN;
  const result = await orFailure(examine(context, guests));
  if (!(result instanceof RequestFailure)) return result;
  const { message, isDenied } = result;
  const detail = isDenied
    ? `${message}; ${manualUrl('docs/guides/kubernetes-nodes.md')} lists what it needs`
    : message;
  return {
    ...NO_SHUTDOWN,
    vmids: [...bound, ...unbound].map(({ vmid }) => vmid),
    clusters: { kind: 'Unreadable', detail, isPermanent: isDenied },
  };
}

/**
 * Returns the cached Nodes whose kubelet runs directly on the Proxmox host. The list is empty if
 * `spec.action` does not reboot hosts.
 */
function kubeletsOn({ nodeAccess, record: { object } }: ShutdownContext, host: string) {
  if (!rebootsNodes(object.spec.action)) return [];
  return nodeAccess
    .sourcesOf(clusterKeyOf(object))
    .flatMap((source) => hostKubelets({ source, nodes: source.store.latest() ?? [] }, host));
}

/**
 * Whether a host that reboots may run a kubelet: one is known, or the Nodes have never been listed. A 401 or
 * 403 does not count, because a reboot needs no access to Nodes.
 */
function mayRunKubelet(context: ShutdownContext, host: string): boolean {
  const { object } = context.record;
  const isMissing = (source: NodeSource) =>
    mayListHosts(source) && !source.store.latest() && source.store.failure()?.isDenied === false;
  if (!rebootsNodes(object.spec.action)) return false;
  const sources = context.nodeAccess.sourcesOf(clusterKeyOf(object));
  return sources.some(isMissing) || kubeletsOn(context, host).length > 0;
}

async function examine(context: ShutdownContext, guests: HostGuests): Promise<KubernetesShutdown> {
  const { proxmox, signal, record, nodeAccess } = context;
  const { host, bound, unbound } = guests;
  const view = await readView(context, guests.cluster);
  const vmids: number[] = [];
  const kept = new Map<number, string>();
  const targets: TargetWithPods[] = [];
  const isDrained = ({ node }: DrainTarget) => node.drainMark?.by === objectKey(record.object);
  for (const guest of [...bound, ...unbound]) {
    const systemUuid = guest.type === 'qemu' ? await proxmox.readSystemUuid(guest, signal) : undefined;
    const decision = decideShutdown({ ...guest, systemUuid }, view);
    if (decision.kind === 'Kept') {
      if (bound.includes(guest)) kept.set(guest.vmid, decision.why);
    } else if (bound.includes(guest) || decision.targets.some(isDrained)) {
      vmids.push(guest.vmid);
      targets.push(
        ...(await Promise.all(decision.targets.map((target) => withPodsAndMachine(target, signal)))),
      );
    }
  }
  const value = await readKubernetesClusters({ host, targets, ownPod: nodeAccess.ownPod }, view, signal);
  const hasFailed = entryOf(record.status, host)?.state === 'Failed';
  const waits = await Promise.all(
    targets
      .filter((target) => hasFailed || !isDrained(target))
      .map((target) =>
        hasFailed ? drainNode(target, { dryRun: true }, signal) : checkStart(target, signal),
      ),
  );
  const unprotected = targets
    .filter(({ node, machine }) => node.machine && !machine)
    .map(
      ({ node }) =>
        `The operator cannot reach the Machine of ${describeNode(node)}, so a MachineHealthCheck may replace it during the reboot.`,
    );
  const advice = 'Pause the MachineHealthCheck if there is one, then set spec.unreachableMachines: Shutdown.';
  const [risk] = record.object.spec.unreachableMachines === 'Shutdown' ? [] : unprotected;
  const obstacle = toWaitReason(
    risk === undefined ? waits : [{ cause: risk, advice, stalled: true }, ...waits],
  );
  const undrained = kubeletsOn(context, host).map(
    (node) => `${host} is itself the Kubernetes node ${describeNode(node)}, whose pods stop without a drain.`,
  );
  return {
    vmids,
    kept,
    evictPods: () => drainKubernetesNodes(context, targets),
    clusters: { kind: 'Read', value },
    obstacle,
    notes: [...unprotected, ...undrained],
  };
}

/**
 * Lists the Nodes and Machines of all Kubernetes clusters that the PveCluster can access. Throws
 * `RequestFailure` if any list is unreadable, because any guest could be a node in the missing list.
 */
async function readView(
  { nodeAccess, kubernetesNodes, record, signal }: ShutdownContext,
  cluster: Cluster,
): Promise<KubernetesView> {
  const key = clusterKeyOf(record.object);
  const lists = await Promise.all(
    nodeAccess.sourcesOf(key).map(async (source) => {
      const nodes = await source.store.read(signal);
      if (nodes instanceof RequestFailure) throw nodes;
      return { source, nodes };
    }),
  );
  return { lists, cluster, polled: kubernetesNodes.get(key)?.matches ?? [] };
}

/** Adds the node's pods to the target. Also adds its Cluster API Machine, if that is in the same cluster. */
async function withPodsAndMachine(target: DrainTarget, signal: AbortSignal): Promise<TargetWithPods> {
  const { node, store, authority } = target;
  const pods = await authority.listPods(node.name, signal);
  if (target.machine || !node.machine) return { ...target, pods };
  const machine = await authority.machines.get(node.machine, signal);
  return { ...target, pods, machine: machine && { node: machine, store, authority: authority.machines } };
}
