import type { HaRule, NodeAffinity } from '../../balancing/model/high-availability.ts';
import { haGroup, haRule, haRuleResources } from '../responses/ha.ts';
import { describeMismatch, matches } from '../responses/schema.ts';
import { parseVmid } from '../responses/upid.ts';

/** HA's placement rules, and the guests whose rules could not be read. */
export interface HaPlacement {
  readonly rules: readonly HaRule[];
  /** Why a guest's rule could not be read, by VMID. Each value is a clause for use in a message. */
  readonly errorsByVmid: ReadonlyMap<number, string>;
  /** The error of a rule whose guest list is unreadable. Such a rule may affect any HA guest. */
  readonly globalError: string | undefined;
  /** The guests whose group has `nofailback`. Groups exist until all nodes run PVE 9. */
  readonly withoutFailback: ReadonlySet<number>;
  /** Whether the endpoint supports HA rules. PVE 8 supports only groups. */
  readonly supportsRules: boolean;
}

type Entry = Readonly<Record<string, unknown>>;

/**
 * Reads GET /cluster/ha/rules. Skips the rules that PVE ignores: disabled ones, and those in which it finds
 * errors.
 */
export function placementOfRules(entries: readonly Entry[]): HaPlacement {
  const rules: HaRule[] = [];
  const errorsByVmid = new Map<number, string>();
  let globalError: string | undefined;
  for (const entry of entries.filter(isActive)) {
    if (matches(haRule, entry)) {
      const affinity = entry.affinity === 'negative' ? 'Negative' : 'Positive';
      const rule = { name: entry.rule, vmids: vmidsOf(entry.resources), affinity } as const;
      if (entry.type === 'resource-affinity') rules.push({ kind: 'ResourceAffinity', ...rule });
      else {
        const nodes = nodesOf(entry.nodes);
        rules.push({ kind: 'NodeAffinity', ...rule, nodes, strict: Boolean(entry.strict) });
      }
      continue;
    }
    const error = `its HA rule could not be read: ${describeMismatch(haRule, entry)}`;
    if (matches(haRuleResources, entry))
      for (const vmid of vmidsOf(entry.resources)) errorsByVmid.set(vmid, error);
    else globalError = `an HA rule could not be read: ${describeMismatch(haRuleResources, entry)}`;
  }
  return { rules, errorsByVmid, globalError, withoutFailback: new Set(), supportsRules: true };
}

/** Whether PVE applies the rule. To be safe, only a `disable` of exactly 1 or true counts as disabled. */
function isActive({ disable, errors }: Entry): boolean {
  if (disable === 1 || disable === true) return false;
  return !(typeof errors === 'object' && errors !== null && Object.keys(errors).length > 0);
}

/**
 * Parses the response of GET /cluster/ha/groups (PVE 8). Converts each group to a node affinity rule, in the
 * same way as Proxmox does during the upgrade to PVE 9.
 */
export function placementOfGroups(
  entries: readonly Entry[],
  groupByVmid: ReadonlyMap<number, string>,
): HaPlacement {
  const rules: NodeAffinity[] = [];
  const errorsByVmid = new Map<number, string>();
  const withoutFailback = new Set<number>();
  const known = new Map(entries.flatMap((entry) => (matches(haGroup, entry) ? [[entry.group, entry]] : [])));
  for (const name of new Set(groupByVmid.values())) {
    const vmids = [...groupByVmid].flatMap(([vmid, group]) => (group === name ? [vmid] : []));
    const group = known.get(name);
    if (!group) {
      for (const vmid of vmids)
        errorsByVmid.set(vmid, `its HA group '${name.slice(0, 40)}' could not be read`);
      continue;
    }
    if (group.nofailback) for (const vmid of vmids) withoutFailback.add(vmid);
    rules.push({
      kind: 'NodeAffinity',
      name,
      vmids,
      nodes: nodesOf(group.nodes),
      strict: Boolean(group.restricted),
      affinity: 'Positive',
    });
  }
  return { rules, errorsByVmid, globalError: undefined, withoutFailback, supportsRules: false };
}

/** Returns the VMID in an HA service ID such as `vm:100` or `ct:200`. */
export function vmidOfSid(sid: string): number | undefined {
  return /^(?:vm|ct):/.test(sid) ? parseVmid(sid.slice(3)) : undefined;
}

/** Parses a list of service IDs such as `vm:100,ct:200`. */
function vmidsOf(resources: string): readonly number[] {
  return resources.split(/[,;\s]+/).flatMap((sid) => vmidOfSid(sid) ?? []);
}

/** Parses `pve1:2,pve3`. The default priority is 0. */
function nodesOf(nodes: string): NodeAffinity['nodes'] {
  return nodes.split(/[,;\s]+/).map((entry) => {
    const [name = '', priority = '0'] = entry.split(':');
    return { name, priority: Number(priority) };
  });
}
