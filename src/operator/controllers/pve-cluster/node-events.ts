import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ObjectEvent } from '../../../kubernetes/events/event-recorder.ts';
import { isIdentityOf, type KnownCluster } from '../../../proxmox/access/identity.ts';
import type { ClusterProbe } from '../../../proxmox/access/probe.ts';
import type { ProxmoxCluster } from '../../../proxmox/proxmox-cluster.ts';
import { ifReadable } from '../../../proxmox/responses/reader.ts';
import { clusterKeyOf, type StoredCluster } from '../../../resources/kinds.ts';
import { isDrainedByPolicy, mayBeOff } from '../../../resources/planned-outage.ts';
import type { Caches } from '../shared/services.ts';

/**
 * Returns an Event for each node that has gone offline or has come back. The stored status says what was reported,
 * so a restart repeats nothing. Only an outage that nobody has planned is a Warning.
 */
export async function findNodeEvents(
  cluster: StoredCluster,
  { nodes, offlineNodes, ...probed }: KnownCluster & Pick<ClusterProbe, 'nodes' | 'offlineNodes'>,
  { proxmox, caches }: { readonly proxmox: ProxmoxCluster; readonly caches: Caches },
  signal: AbortSignal,
): Promise<readonly ObjectEvent[]> {
  const before = cluster.status?.nodes;
  if (!before || !isIdentityOf(cluster.status?.identity, probed)) return [];
  const { offline: earlierNodes = [] } = before;
  const isOwn = (object: Parameters<typeof clusterKeyOf>[0]) => clusterKeyOf(object) === objectKey(cluster);
  const isDrained = (name: string) =>
    caches.policies.list().some((policy) => isOwn(policy) && isDrainedByPolicy(name, policy)) ||
    caches.maintenances
      .list()
      .filter(isOwn)
      .some((each) => each.status?.nodes?.some((node) => node.name === name && mayBeOff(node, each)));
  const events: ObjectEvent[] = [];
  for (const name of offlineNodes.filter((each) => !earlierNodes.includes(each))) {
    // A node that is often powered off shuts down in order, as does one that somebody reboots by hand.
    const isPlanned = isDrained(name) || (await ifReadable(proxmox.isShutDown(name, signal), signal));
    const message = isPlanned
      ? `${name} is offline after a drain or a shutdown.`
      : `${name} is offline. Run \`pvecm status\` on a node that is online.`;
    events.push({ type: isPlanned ? 'Normal' : 'Warning', reason: 'NodeOffline', action: 'Probe', message });
  }
  // A node that was removed from the cluster is no longer listed as offline either.
  const returnedNodes =
    nodes.total < before.total ? [] : earlierNodes.filter((name) => !offlineNodes.includes(name));
  for (const name of returnedNodes)
    events.push({
      type: 'Normal',
      reason: 'NodeOnline',
      action: 'Probe',
      message: `${name} is back online.`,
    });
  return events;
}
