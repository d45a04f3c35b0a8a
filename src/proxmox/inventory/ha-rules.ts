import type { HaRule, NodeAffinity } from '../../balancing/model/high-availability.ts';
import { groupPairs } from '../../balancing/model/order.ts';
import type { Fields } from '../../lib/fields.ts';
import { type BoundReader, unlessError } from '../responses/reader.ts';
import {
  ANYTHING,
  byType,
  DECIMAL,
  describeMismatch,
  FLAG,
  list,
  matches,
  object,
  oneOf,
  record,
  text,
} from '../responses/schema.ts';
import { parseVmid } from '../responses/upid.ts';

/**
 * GET /cluster/ha/resources (docs/development/proxmox-api.md §4.11). An entry without `sid` makes the whole
 * response unusable.
 */
const haResources = list(object({ sid: text() }));

/**
 * One HA resource. Proxmox omits the options that are not configured. `state` defaults to `started`. `group`
 * refers to an HA group, a PVE 8 feature.
 */
export const haResource = object(
  { sid: text() },
  { state: text(), failback: FLAG, 'auto-rebalance': FLAG, group: text(), max_relocate: DECIMAL },
);

/** GET /cluster/ha/rules and GET /cluster/ha/groups. Their entries are checked one by one. */
const haEntries = list(record(ANYTHING));

const NAME = text({ minLength: 1, maxLength: 128 });
/** A list of nodes with optional priorities: `pve1:2,pve3`. */
const NODES = text({ pattern: '^[A-Za-z0-9-]+(:\\d{1,4})?([,;\\s]+[A-Za-z0-9-]+(:\\d{1,4})?)*$' });
/** A list of service IDs: `vm:100,ct:200`. */
const RESOURCES = text({ pattern: '^[a-z]+:\\d+([,;\\s]+[a-z]+:\\d+)*$', maxLength: 100_000 });
const AFFINITY = oneOf('positive', 'negative');

/** An active HA rule (docs/development/proxmox-api.md §4.11). */
export const haRule = byType({
  'node-affinity': object(
    { rule: NAME, resources: RESOURCES, nodes: NODES },
    { strict: FLAG, affinity: AFFINITY },
  ),
  'resource-affinity': object({ rule: NAME, resources: RESOURCES, affinity: AFFINITY }),
});

/** Only the guests of a rule, for use when the rule's other fields are malformed. */
const haRuleResources = object({ resources: RESOURCES });

/** A group of PVE 8 (docs/development/proxmox-api.md §4.11). */
export const haGroup = object({ group: NAME, nodes: NODES }, { restricted: FLAG, nofailback: FLAG });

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

/** The guests that HA is configured to manage, by VMID. Their entries have not been validated. */
export type HaResources = ReadonlyMap<number, unknown>;

export async function readHaResources(reader: BoundReader): Promise<HaResources> {
  const { data } = await reader.read(haResources, '/cluster/ha/resources');
  return new Map(
    data.flatMap((entry) => {
      const vmid = vmidOfSid(entry.sid);
      return vmid === undefined ? [] : [[vmid, entry]];
    }),
  );
}

/**
 * Reads the HA rules (PVE 9). Also reads the HA groups (PVE 8) if any guest belongs to a group. During an
 * upgrade, rules and groups can coexist. Proxmox then lists each group as a rule too, but without the group's
 * `nofailback` option (docs/development/proxmox-api.md §4.11, §9).
 */
export async function readPlacement(
  reader: BoundReader,
  resources: Promise<HaResources>,
): Promise<HaPlacement> {
  // `rules` is undefined if the endpoint does not support HA rules.
  const rules = await unlessError(reader.read(haEntries, '/cluster/ha/rules'), 'NotImplemented');
  const vmidsByGroup = groupPairs(
    [...(await resources)].flatMap(([vmid, entry]) =>
      matches(haResource, entry) && entry.group ? [[entry.group, vmid] as const] : [],
    ),
  );
  const groups = vmidsByGroup.size === 0 ? [] : (await reader.read(haEntries, '/cluster/ha/groups')).data;
  const ofGroups = placementOfGroups(groups, vmidsByGroup);
  return rules ? { ...placementOfRules(rules.data), withoutFailback: ofGroups.withoutFailback } : ofGroups;
}

/**
 * Parses GET /cluster/ha/rules. Skips the rules that PVE ignores: disabled ones, and those in which it finds
 * errors.
 */
function placementOfRules(entries: readonly Fields[]): HaPlacement {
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
function isActive({ disable, errors }: Fields): boolean {
  if (disable === 1 || disable === true) return false;
  return !(typeof errors === 'object' && errors !== null && Object.keys(errors).length > 0);
}

/**
 * Parses the response of GET /cluster/ha/groups (PVE 8). Converts each group to a node affinity rule, in the
 * same way as Proxmox does during the upgrade to PVE 9.
 */
function placementOfGroups(
  entries: readonly Fields[],
  vmidsByGroup: ReadonlyMap<string, readonly number[]>,
): HaPlacement {
  const rules: NodeAffinity[] = [];
  const errorsByVmid = new Map<number, string>();
  const withoutFailback = new Set<number>();
  const known = new Map(entries.flatMap((entry) => (matches(haGroup, entry) ? [[entry.group, entry]] : [])));
  for (const [name, vmids] of vmidsByGroup) {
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
