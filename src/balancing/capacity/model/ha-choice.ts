import type { Guest, OnlineNode } from '../../model/cluster.ts';
import { type HaSchedulerName, type NodeAffinity, serviceId } from '../../model/high-availability.ts';
import { compareNames } from '../../model/order.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import {
  addUsage,
  createHaScheduler,
  type HaCounting,
  type HaNode,
  isActiveService,
} from './ha-scheduler.ts';

/**
 * The model of where Proxmox HA sends the guests of a node. HA chooses in the same way whether that node has failed or
 * shuts down (docs/development/proxmox-api.md §10.2, §10.6).
 */

/** Sorts guests as HA takes them, by their service IDs as strings: `ct:200`, `vm:1000`, `vm:101`. */
export function inHaOrder(guests: readonly Guest[]): readonly Guest[] {
  return guests
    .map((guest) => ({ guest, id: serviceId(guest) }))
    .sort((one, other) => compareNames(one.id, other.id))
    .map(({ guest }) => guest);
}

/**
 * Returns the ways in which HA's scheduler might count a node's load. Proxmox VE 9.2 counts all running guests, and
 * releases before 9.1 count only HA-managed guests. The behaviour of 9.1 depends on the installed updates, so both
 * ways are returned for it.
 *
 * @param managers The nodes on which HA's manager may run.
 */
export function haCountingModes(managers: readonly OnlineNode[]): readonly HaCounting[] {
  const versions = [...new Set(managers.map(({ stats }) => stats.pveVersion))];
  const isAtLeastPve9Minor = (version: string, minor: number) => {
    const [major = 0, own = 0] = version.split('.').map(Number);
    return version === '' || major > 9 || (major === 9 && own >= minor);
  };
  if (!versions.some((version) => isAtLeastPve9Minor(version, 1))) return ['Services'];
  return versions.every((version) => version !== '' && isAtLeastPve9Minor(version, 2))
    ? ['Guests']
    : ['Services', 'Guests'];
}

/**
 * Lets HA give nodes to the guests of `sources`, one guest after the other.
 *
 * @param usable The nodes that HA could use so far, sorted by name. They are not changed.
 */
export function createHaChoice(
  index: ClusterIndex,
  scheduler: HaSchedulerName,
  usable: readonly Readonly<HaNode>[],
  sources: readonly string[],
) {
  const nodes = usable.filter(({ name }) => !sources.includes(name)).map((node) => ({ ...node }));
  const online: ReadonlySet<string> = new Set(nodes.map(({ name }) => name));
  const choose = createHaScheduler(scheduler, nodes);
  const places = new Map<number, HaNode>();

  /** Returns the node on which a guest counts for HA's rules by now. */
  function placeOf(vmid: number): string | undefined {
    const guest = index.guest(vmid);
    if (guest === undefined || !isActiveService(guest)) return undefined;
    return places.get(vmid)?.name ?? (sources.includes(guest.node) ? undefined : guest.node);
  }

  /** Returns the nodes among which HA's rules let its scheduler choose. */
  function candidatesFor({ vmid }: Guest): readonly string[] {
    const taken = new Set(index.apartFrom(vmid).map(placeOf));
    const free = preferredNodes(vmid, online, index).filter((node) => !taken.has(node));
    return preferPartnerNode(free, index.partnersOf(vmid).map(placeOf));
  }

  /**
   * Returns the node that HA chooses, if any, and counts the guest there from now on.
   *
   * @param tried The nodes on which the guest has failed to start.
   */
  function assign(guest: Guest, tried: readonly string[] = []): string | undefined {
    const isFree = tried.length === 0 && index.rulesOf(guest.vmid).length === 0;
    const allowed = isFree ? undefined : candidatesFor(guest).filter((name) => !tried.includes(name));
    const node = choose(guest, allowed && new Set(allowed));
    if (node === undefined) return undefined;
    const earlier = places.get(guest.vmid);
    if (earlier) addUsage(earlier, guest, -1);
    addUsage(node, guest, 1);
    places.set(guest.vmid, node);
    return node.name;
  }

  return { online, placeOf, candidatesFor, assign };
}

/** Returns the online nodes with the highest priority in the guest's node affinity. */
function preferredNodes(vmid: number, online: ReadonlySet<string>, index: ClusterIndex): readonly string[] {
  const rule = index.rulesOf(vmid).find((each): each is NodeAffinity => each.kind === 'NodeAffinity');
  if (rule === undefined) return [...online];
  const listed = rule.nodes.filter(({ name }) => online.has(name));
  if (rule.affinity === 'Positive' && (listed.length > 0 || rule.strict)) {
    const highest = Math.max(...listed.map(({ priority }) => priority));
    const preferred = listed.filter(({ priority }) => priority === highest);
    return preferred.map(({ name }) => name).sort(compareNames);
  }
  const names = new Set(listed.map(({ name }) => name));
  const others = [...online].filter((name) => !names.has(name));
  return others.length > 0 || rule.strict ? others : [...online];
}

/**
 * Returns only the node that runs the most partners, which are the other guests in the guest's positive
 * resource affinity rules. Returns all nodes if no node runs a partner.
 */
function preferPartnerNode(
  nodes: readonly string[],
  partners: readonly (string | undefined)[],
): readonly string[] {
  const partnersOn = (node: string) => partners.filter((place) => place === node).length;
  const maxPartners = Math.max(0, ...nodes.map(partnersOn));
  if (maxPartners === 0) return nodes;
  return nodes
    .filter((node) => partnersOn(node) === maxPartners)
    .sort(compareNames)
    .slice(0, 1);
}
