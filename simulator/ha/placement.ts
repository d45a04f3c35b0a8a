import type { Cluster } from '../world/cluster.ts';
import { type Guest, serviceId } from '../world/guest.ts';
import { hasFailback, nodeChoice, partners } from './rules.ts';
import { scoreNodes } from './scheduler.ts';

/**
 * The result of checking a guest's move against the HA rules (docs/development/proxmox-api.md §6.1, §10.2).
 * `comigrated` lists the guests that must move with the guest. `blocking` lists the rule conflicts that
 * forbid the move.
 */
export interface MoveCheck {
  readonly comigrated: readonly Guest[];
  readonly blocking: readonly Blocking[];
}

export interface Blocking {
  readonly sid: string;
  readonly cause: 'resource-affinity' | 'node-affinity';
}

/** Returns the guests that must run on the same node as this guest because of positive affinity rules. */
export function dependents(cluster: Cluster, guest: Guest): Guest[] {
  return partners(cluster, guest, 'together');
}

export function checkMove(cluster: Cluster, guest: Guest, target: string): MoveCheck {
  const comigrated = dependents(cluster, guest).filter(
    ({ service }) => service?.node !== target && service?.target !== target,
  );
  const apart = partners(cluster, guest, 'apart')
    // Count only guests that are settled on the target node. HA ignores guests that are still migrating.
    .filter(({ service }) => service?.node === target && (service.target ?? target) === target)
    .map((each): Blocking => ({ sid: serviceId(each), cause: 'resource-affinity' }));
  const misplaced = [guest, ...comigrated]
    .filter((each) => violatesNodeAffinity(cluster, each, target))
    .map((each): Blocking => ({ sid: serviceId(each), cause: 'node-affinity' }));
  return { comigrated, blocking: [...apart, ...misplaced] };
}

// Whether HA rejects the move because of a node affinity rule. Releases before PVE 9.2 allow such a move, and
// then move the guest back in the HA manager's next round.
function violatesNodeAffinity(cluster: Cluster, guest: Guest, target: string): boolean {
  if (!cluster.node(guest.node).profile.features.has('haAutoRebalance')) return false;
  const { allowed, best } = nodeChoice(cluster, guest, availableNodes(cluster));
  return !(hasFailback(cluster, guest) ? best : allowed).includes(target);
}

/** Nodes that HA may use. */
export function availableNodes(cluster: Cluster): string[] {
  return [...cluster.nodes.values()]
    .filter((node) => node.online && node.haState === 'online')
    .map((node) => node.name);
}

/**
 * Returns the node that HA selects for the guest, if any (docs/development/proxmox-api.md §10.2).
 *
 * @param failedNodes Nodes to avoid because the guest failed to start there.
 */
export function selectNode(
  cluster: Cluster,
  guest: Guest,
  failedNodes: readonly string[] = [],
): string | undefined {
  const { service } = guest;
  if (!service) return undefined;
  const available = availableNodes(cluster);
  const { allowed, best } = nodeChoice(cluster, guest, available);
  const together = countByNode(
    partners(cluster, guest, 'together').flatMap((each) => destination(each, available)),
  );
  const taken = new Set(partners(cluster, guest, 'apart').flatMap((each) => usedNodes(each, available)));
  const mayStay = allowed.includes(service.node) && (together.has(service.node) || !taken.has(service.node));
  if (mayStay && !hasFailback(cluster, guest) && failedNodes.length === 0) return service.node;
  const free = best.filter((node) => !taken.has(node) && !failedNodes.includes(node));
  const partnerNode = nodeWithMostPartners(together, free);
  const candidates = partnerNode === undefined ? free : [partnerNode];
  const { maintenanceNode } = service;
  if (maintenanceNode !== undefined && candidates.includes(maintenanceNode)) return maintenanceNode;
  if (candidates.includes(service.node)) return service.node;
  const scores = scoreNodes(cluster, guest, available, (each) => usedNodes(each, available));
  return lowestScoring(candidates, (node) => scores[available.indexOf(node)] ?? 0);
}

/**
 * Returns the nodes that an HA guest occupies for placement decisions. A stopped guest occupies no node. A
 * migrating guest occupies both its source and its target.
 */
function usedNodes({ service }: Guest, available: readonly string[]): readonly string[] {
  if (!service || service.state === 'stopped' || service.state === 'request_start') return [];
  const { node, target } = service;
  return [node, ...(target === undefined ? [] : [target])].filter((each) => available.includes(each));
}

function destination(guest: Guest, available: readonly string[]): readonly string[] {
  return usedNodes(guest, available).slice(-1);
}

function countByNode(nodes: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const node of nodes) counts.set(node, (counts.get(node) ?? 0) + 1);
  return counts;
}

/**
 * Returns the node that hosts the most of a guest's positive affinity partners. Returns undefined if none of
 * `nodes` hosts a partner.
 */
function nodeWithMostPartners(
  counts: ReadonlyMap<string, number>,
  nodes: readonly string[],
): string | undefined {
  return lowestScoring(
    nodes.filter((node) => counts.has(node)),
    (node) => -(counts.get(node) ?? 0),
  );
}

/** Returns the node with the lowest score. Ties are broken by name. */
function lowestScoring(nodes: readonly string[], score: (node: string) => number): string | undefined {
  return [...nodes].sort((left, right) => score(left) - score(right) || (left < right ? -1 : 1))[0];
}
