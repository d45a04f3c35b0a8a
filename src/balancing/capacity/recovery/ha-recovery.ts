import type { Guest } from '../../model/cluster.ts';
import { type HaSchedulerName, type NodeAffinity, serviceId } from '../../model/high-availability.ts';
import { compareNames } from '../../model/order.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import type { FailoverModel } from '../model/failover-model.ts';
import {
  addUsage,
  createHaScheduler,
  type HaCounting,
  type HaNode,
  isActiveService,
} from '../model/ha-scheduler.ts';
import type { RestartObstacle } from '../model/verdict.ts';
import { asRestarted, localDependency } from './restart.ts';
import { boundObstacle, type StartObstacle, startObstacle } from './start-obstacle.ts';

/** What Proxmox HA does with a guest of a lost node. */
export type HaRecovery =
  /** HA moves the guest to the node, where it starts unless there is an obstacle. */
  | { readonly kind: 'Moved'; readonly node: string; readonly obstacle: RestartObstacle | undefined }
  /** The guest stays down, because HA anti-affinity rules forbid every remaining node. */
  | { readonly kind: 'KeptApart' }
  /** HA finds no eligible node for the guest. */
  | { readonly kind: 'Stranded'; readonly obstacle: RestartObstacle };

/** The HA states in which HA does not recover a guest from a failed node. */
const UNRECOVERED_STATES: readonly (string | undefined)[] = ['error', 'freeze', 'disabled', 'ignored'];

/**
 * Predicts how HA recovers the guests of lost nodes. HA assigns a node to each guest in the order of their
 * service IDs, and then relocates the guests that fail to start (docs/development/proxmox-api.md §10.2).
 * Guests that HA ignores are not in the result.
 */
export function recoverByHa(
  model: FailoverModel,
  lost: readonly string[],
  scheduler: HaSchedulerName,
  counting: HaCounting,
): ReadonlyMap<Guest, HaRecovery> {
  const { index } = model;
  const found = new Map<Guest, HaRecovery>();
  const services = servicesOn(model, lost);
  if (services.length === 0) return found;
  const nodes = model
    .haNodes(scheduler, counting)
    .filter(({ name }) => !lost.includes(name))
    .map((node) => ({ ...node }));
  const online = new Set(nodes.map(({ name }) => name));
  const choose = createHaScheduler(scheduler, nodes);
  const places = new Map<number, HaNode>();
  const placeOf = (vmid: number): string | undefined => {
    const guest = index.guest(vmid);
    if (guest === undefined || !isActiveService(guest)) return undefined;
    return places.get(vmid)?.name ?? (lost.includes(guest.node) ? undefined : guest.node);
  };

  /** Returns the nodes that HA considers for the guest, or undefined if it considers all of them. */
  function candidatesFor({ vmid }: Guest, tried: readonly string[]): ReadonlySet<string> | undefined {
    if (tried.length === 0 && index.rulesOf(vmid).length === 0) return undefined;
    return new Set(haCandidates(vmid, online, placeOf, index).filter((node) => !tried.includes(node)));
  }

  const attempts = services.map((guest): { guest: Guest; tried: readonly string[] } => ({
    guest,
    tried: [],
  }));
  // `attempts` is a queue: the loop appends an entry for each guest that HA relocates after a failed start.
  for (const { guest, tried } of attempts) {
    const source = places.get(guest.vmid);
    const node = choose(guest, candidatesFor(guest, tried));
    if (node === undefined) {
      if (!source)
        found.set(guest, explainNoNode(guest, online, index.apartFrom(guest.vmid).map(placeOf), index));
      continue;
    }
    if (source) addUsage(source, guest, -1);
    addUsage(node, guest, 1);
    places.set(guest.vmid, node);
    const obstacle = obstacleOn(guest, node.name, index);
    found.set(guest, { kind: 'Moved', node: node.name, obstacle });
    const canRelocate = obstacle?.allowsRelocation && !(source && obstacle.blocksMigration);
    if (canRelocate && tried.length < (guest.ha?.maxRelocate ?? 1))
      attempts.push({ guest, tried: [...tried, node.name] });
  }
  return found;
}

/** Returns the guests that HA recovers, sorted by service ID as strings: `ct:200`, `vm:1000`, `vm:101`. */
function servicesOn({ guests, disarmed }: FailoverModel, lost: readonly string[]): readonly Guest[] {
  return lost
    .flatMap((node) => guests.get(node) ?? [])
    .filter(
      ({ vmid, ha, template }) =>
        ha && !template && !UNRECOVERED_STATES.includes(ha.state) && !disarmed.has(vmid),
    )
    .map((guest) => ({ guest, id: serviceId(guest) }))
    .sort((one, other) => compareNames(one.id, other.id))
    .map(({ guest }) => guest);
}

function obstacleOn(guest: Guest, name: string, index: ClusterIndex): StartObstacle | undefined {
  if (guest.status === 'stopped') return undefined;
  const bound = localDependency(guest, index);
  if (bound) return boundObstacle(guest, bound);
  const node = index.node(name);
  return node?.availability === 'Online' ? startObstacle(asRestarted(guest, index), node, index) : undefined;
}

/**
 * Explains why HA finds no node for the guest.
 *
 * @param taken The nodes that HA anti-affinity rules forbid for the guest.
 */
function explainNoNode(
  { vmid }: Guest,
  online: ReadonlySet<string>,
  taken: readonly (string | undefined)[],
  index: ClusterIndex,
): HaRecovery {
  const spare = [...online].find((node) => !taken.includes(node));
  if (spare === undefined && online.size > 0) return { kind: 'KeptApart' };
  const rule = index.rulesOf(vmid).find(({ kind }) => kind === 'NodeAffinity');
  if (rule === undefined || spare === undefined)
    return { kind: 'Stranded', obstacle: { why: 'no node is left', remedy: 'add a node' } };
  const affinity = `node affinity '${rule.name}'`;
  const remedy =
    rule.affinity === 'Positive'
      ? `add ${spare} to the ${affinity}, with its highest priority`
      : `remove ${spare} from the ${affinity}`;
  return { kind: 'Stranded', obstacle: { why: `its ${affinity} leaves HA no node`, remedy } };
}

/**
 * Returns the nodes among which HA's scheduler chooses for a guest, according to HA's rules.
 *
 * @param placeOf Returns the node on which another guest runs at that time.
 */
export function haCandidates(
  vmid: number,
  online: ReadonlySet<string>,
  placeOf: (vmid: number) => string | undefined,
  index: ClusterIndex,
): readonly string[] {
  const taken = new Set(index.apartFrom(vmid).map(placeOf));
  const free = preferredNodes(vmid, online, index).filter((node) => !taken.has(node));
  return preferPartnerNode(free, index.partnersOf(vmid).map(placeOf));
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
