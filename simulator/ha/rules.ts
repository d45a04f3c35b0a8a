import type { HaGroup, HaRule } from '../scenario/ha-document.ts';
import type { Cluster } from '../world/cluster.ts';
import { type Guest, serviceId } from '../world/guest.ts';
import type { CompiledRules } from '../world/ha.ts';
import { isHaManaged } from './service.ts';

/** The nodes on which HA may run a guest (`allowed`), and the highest-priority nodes among them (`best`). */
export interface NodeChoice {
  readonly allowed: readonly string[];
  readonly best: readonly string[];
}

/** Returns the rules that the active HA manager applies. On PVE 8, only rules from legacy HA groups apply. */
function compiledRules({ ha, node }: Cluster): CompiledRules {
  const supportsRules = ha.master === undefined || node(ha.master).profile.features.has('haRules');
  return supportsRules ? ha.compiled.all : ha.compiled.groups;
}

/** Applies the guest's node affinity to the available nodes. */
export function nodeChoice(cluster: Cluster, guest: Guest, available: readonly string[]): NodeChoice {
  const priorities = compiledRules(cluster).priorities.get(serviceId(guest));
  if (!priorities) return { allowed: available, best: available };
  const allowed = available.filter((node) => priorities.has(node));
  const highest = Math.max(...allowed.map((node) => priorities.get(node) ?? 0));
  return { allowed, best: allowed.filter((node) => priorities.get(node) === highest) };
}

/**
 * Whether HA moves the guest back to a higher-priority node. If the guest is in an HA group, the group's
 * `nofailback` overrides the guest's own `failback`.
 */
export function hasFailback({ ha }: Cluster, { service }: Guest): boolean {
  const group = ha.groupsMigrated
    ? undefined
    : ha.groups.find(({ name }) => name === service?.resource.group);
  return group ? !group.nofailback : (service?.resource.failback ?? true);
}

/** Returns the HA guests that have a positive (`together`) or negative (`apart`) affinity to this guest. */
export function partners(cluster: Cluster, guest: Guest, relation: 'together' | 'apart'): Guest[] {
  const sids = compiledRules(cluster)[relation].get(serviceId(guest)) ?? new Set();
  return [...sids].sort().flatMap((sid) => {
    const partner = guestOf(cluster, sid);
    return partner && isHaManaged(cluster, partner) ? [partner] : [];
  });
}

/**
 * Converts a PVE 8 HA group to the equivalent node affinity rule. PVE replaces groups with such rules once
 * every node supports rules.
 */
export function ruleOfGroup(group: HaGroup, resources: readonly string[]): HaRule {
  return {
    name: `ha-group-${group.name}`,
    type: 'node-affinity',
    resources,
    disabled: false,
    comment: group.comment,
    nodes: group.nodes,
    strict: group.restricted,
    affinity: 'positive',
  };
}

/** Returns the guest for a service ID such as `vm:100`, or undefined if no guest has that VMID and type. */
export function guestOf(cluster: Cluster, sid: string): Guest | undefined {
  const guest = cluster.guests.get(Number(sid.split(':')[1]));
  return guest && serviceId(guest) === sid ? guest : undefined;
}
