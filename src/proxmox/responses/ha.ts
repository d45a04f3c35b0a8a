import {
  ANYTHING,
  byType,
  DECIMAL,
  FLAG,
  type Infer,
  list,
  object,
  oneOf,
  partial,
  record,
  text,
} from './schema.ts';

export type HaManagerStatus = Infer<typeof haManagerStatus>;

/**
 * GET /cluster/ha/status/manager_status (docs/development/proxmox-api.md §4.11). The response is nearly empty
 * if HA has never been used. Callers validate each node and service entry separately, so that one malformed
 * entry does not invalidate the whole response.
 */
export const haManagerStatus = partial({
  manager_status: partial({
    node_status: record(ANYTHING),
    node_request: record(ANYTHING),
    service_status: record(ANYTHING),
    disarm: ANYTHING,
    master_node: ANYTHING,
    /** When the status was written, in seconds since the epoch. */
    timestamp: ANYTHING,
  }),
  lrm_status: record(ANYTHING),
});

/**
 * GET /cluster/ha/resources (docs/development/proxmox-api.md §4.11). An entry without `sid` makes the whole
 * response unusable.
 */
export const haResources = list(object({ sid: text() }));

/**
 * One HA resource. Proxmox omits the options that are not configured. `state` defaults to `started`. `group`
 * refers to an HA group, a PVE 8 feature.
 */
export const haResource = object(
  { sid: text() },
  { state: text(), failback: FLAG, 'auto-rebalance': FLAG, group: text(), max_relocate: DECIMAL },
);

/** GET /cluster/ha/rules and GET /cluster/ha/groups. Their entries are checked one by one. */
export const haEntries = list(record(ANYTHING));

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
export const haRuleResources = object({ resources: RESOURCES });

/** A group of PVE 8 (docs/development/proxmox-api.md §4.11). */
export const haGroup = object({ group: NAME, nodes: NODES }, { restricted: FLAG, nofailback: FLAG });
