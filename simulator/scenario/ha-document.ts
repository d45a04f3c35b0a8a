import { type Filled, fieldType, list, or, record, value, type Written } from './field-types.ts';
import { FLAG, TEXT } from './values.ts';

const COUNT = value({ type: 'integer', minimum: 0, maximum: 10 });
const AFFINITY = value({ enum: ['positive', 'negative'] });
/** Service IDs, such as `vm:100` or `ct:200`. */
const RESOURCES = list(value({ type: 'string', pattern: '^(vm|ct):[0-9]+$' }), 1);

const NODE = value({ type: 'string', pattern: '^[a-zA-Z0-9-]+(:[0-9]+)?$' });
/** A list of nodes with optional priorities, such as `pve1` or `pve1:2`. */
const NODES = fieldType(list(NODE, 1).schema, (nodes: readonly string[]): ReadonlyMap<string, number> => {
  const parts = nodes.map((text) => text.split(':'));
  return new Map(parts.map(([node = '', priority = '0']) => [node, Number(priority)]));
});

/** The HA configuration of a guest. PVE's API does not fill in defaults, so the simulator does not either. */
export const HA_RESOURCE = record(
  {},
  {
    /** The requested state. HA treats a missing one as `started`. */
    state: value({ enum: ['started', 'stopped', 'enabled', 'disabled', 'ignored'] }),
    /** The HA group (PVE 8.4). */
    group: TEXT,
    /** Whether the guest returns to a higher-priority node (PVE 9). */
    failback: FLAG,
    /** Whether HA may move the guest to balance load (PVE 9.2). */
    autoRebalance: FLAG,
    maxRestart: COUNT,
    maxRelocate: COUNT,
    comment: TEXT,
  },
);

const GROUP = record(
  { name: TEXT, nodes: NODES },
  { restricted: or(FLAG, false), nofailback: or(FLAG, false), comment: TEXT },
);

const RULE = { name: TEXT, resources: RESOURCES };
const RULE_OPTIONS = { disabled: or(FLAG, false), comment: TEXT };
const NODE_AFFINITY = record(
  { ...RULE, type: value({ const: 'node-affinity' }), nodes: NODES },
  {
    ...RULE_OPTIONS,
    strict: or(FLAG, false),
    /** With `negative`, the rule's guests must avoid the listed `nodes` (PVE 9.2). */
    affinity: or(AFFINITY, 'positive'),
  },
);
const RESOURCE_AFFINITY = record(
  { ...RULE, type: value({ const: 'resource-affinity' }), affinity: AFFINITY },
  RULE_OPTIONS,
);
export type HaRuleDocument = Written<typeof NODE_AFFINITY> | Written<typeof RESOURCE_AFFINITY>;
export type NodeAffinity = Filled<typeof NODE_AFFINITY>;
export type ResourceAffinity = Filled<typeof RESOURCE_AFFINITY>;
export type HaRule = NodeAffinity | ResourceAffinity;

export const HA = record(
  {},
  {
    /** HA groups, which apply only while at least one node runs PVE 8.4. */
    groups: or(list(GROUP), []),
    /** HA rules, which require PVE 9. */
    rules: or(
      list(
        fieldType(
          { anyOf: [NODE_AFFINITY.schema, RESOURCE_AFFINITY.schema] },
          (rule: HaRuleDocument): HaRule =>
            rule.type === 'node-affinity' ? NODE_AFFINITY.fill(rule) : RESOURCE_AFFINITY.fill(rule),
        ),
      ),
      [],
    ),
  },
);

export type HaDocument = Written<typeof HA>;
export type HaGroup = Filled<typeof GROUP>;
export type HaResource = Filled<typeof HA_RESOURCE>;
