import type { Cluster } from '../world/cluster.ts';
import type { Node } from '../world/node.ts';
import type { Service } from '../world/service.ts';
import { isEvacuating } from './agent-shutdown.ts';
import { activeGuests, enterState } from './service.ts';

const FENCE_DELAY_MS = 60_000;
const FENCING_MS = 60_000;

/** Updates every node's HA state. An offline node is fenced before its guests are recovered elsewhere. */
export function updateNodeStates(cluster: Cluster): void {
  for (const node of cluster.nodes.values()) {
    const state = nextState(cluster, node);
    if (state === node.haState) continue;
    if (node.haState === 'fence') releaseServices(cluster, node);
    node.haState = state;
    node.haStateSince = cluster.now();
    if (state === 'fence') fenceServices(cluster, node);
  }
}

function nextState(cluster: Cluster, node: Node): Node['haState'] {
  const elapsed = cluster.now() - node.haStateSince;
  // Skip the fencing wait after a clean shutdown. The node's HA agent has released its cluster lock, so the
  // node's guests can be recovered immediately.
  const fencingMs = node.agentMode === 'shutdown' ? 0 : FENCING_MS;
  if (node.haState === 'fence') return elapsed >= fencingMs ? 'unknown' : 'fence';
  if (node.online) return isEvacuating(node) ? 'maintenance' : 'online';
  if (node.haState === 'maintenance' && isEvacuating(node) && servicesOn(cluster, node).length === 0) {
    return 'maintenance';
  }
  if (node.haState !== 'unknown') return 'unknown';
  return elapsed >= FENCE_DELAY_MS && servicesOn(cluster, node).length > 0 ? 'fence' : 'unknown';
}

function fenceServices(cluster: Cluster, node: Node): void {
  for (const service of servicesOn(cluster, node)) enterState(cluster, service, 'fence');
}

function releaseServices(cluster: Cluster, node: Node): void {
  for (const service of servicesOn(cluster, node)) {
    if (service.state === 'fence') enterState(cluster, service, 'recovery');
  }
}

function servicesOn(cluster: Cluster, node: Node) {
  return activeGuests(cluster)
    .map(({ service }) => service)
    .filter((service) => service.node === node.name && isRecovered(service, node));
}

/** HA recovers a stopped guest too, unless the guest is disabled or its node is in maintenance. */
function isRecovered({ state, resource }: Service, node: Node): boolean {
  if (state === 'stopped') return resource.state !== 'disabled' && !isEvacuating(node);
  return state !== 'error' && state !== 'freeze';
}
