import type { HaRule } from '../../scenario/ha-document.ts';
import { serverError } from '../common/api-error.ts';
import { digestOf } from '../common/digest.ts';
import { TEXT } from '../common/parameters.ts';
import { AUDIT, type Call, get, type Route } from '../common/route.ts';

/** Formats nodes with their priorities, such as `pve1:2,pve3`. Priority 0 is omitted. */
function nodeList(nodes: ReadonlyMap<string, number>): string {
  return [...nodes].map(([node, priority]) => (priority === 0 ? node : `${node}:${priority}`)).join(',');
}

// Returns the HA rules. Legacy HA groups that PVE has not yet converted are also listed as rules
// (docs/development/proxmox-api.md §4.11).
function rules(call: Call) {
  return call.cluster.ha.rules.map((rule, index) => entry(call, rule, index + 1));
}

function entry(call: Call, rule: HaRule, order: number) {
  const errors = call.cluster.ha.ruleErrors.get(rule.name);
  const shown = rule.type === 'resource-affinity' || call.profile.features.has('haAutoRebalance');
  return {
    rule: rule.name,
    type: rule.type,
    affinity: shown ? rule.affinity : undefined,
    resources: rule.resources.join(','),
    nodes: rule.type === 'node-affinity' ? nodeList(rule.nodes) : undefined,
    strict: rule.type === 'node-affinity' && rule.strict ? 1 : undefined,
    disable: rule.disabled ? 1 : undefined,
    comment: rule.comment,
    order,
    digest: digestOf('ha-rules'),
    errors: errors && { resources: errors },
  };
}

function listRules(call: Call) {
  const { parameters } = call;
  const type = parameters.text('type');
  const resource = parameters.text('resource');
  return rules(call).filter(
    (rule) =>
      (type === undefined || rule.type === type) &&
      (resource === undefined || rule.resources.split(',').includes(resource)),
  );
}

function readRule(call: Call) {
  const name = call.parameters.text('rule') ?? '';
  const rule = rules(call).find((each) => each.rule === name);
  if (!rule) throw serverError(`no such ha rule '${name}'`);
  return rule;
}

function groups(call: Call, action: string) {
  const { ha } = call.cluster;
  const migrated = ha.groupsMigrated || (call.profile.features.has('haRules') && ha.groups.length === 0);
  if (migrated) throw serverError(`cannot ${action}: ha groups have been migrated to rules`);
  return ha.groups.map((group) => ({
    group: group.name,
    type: 'group',
    nodes: nodeList(group.nodes),
    restricted: Number(group.restricted),
    nofailback: Number(group.nofailback),
    comment: group.comment,
    digest: digestOf('ha-groups'),
  }));
}

function readGroup(call: Call) {
  const name = call.parameters.text('group') ?? '';
  const group = groups(call, 'read group').find((each) => each.group === name);
  if (!group) throw serverError(`no such ha group '${name}'`);
  return group;
}

export const haRuleRoutes: readonly Route[] = [
  get('/cluster/ha/rules', listRules, {
    parameters: {
      resource: TEXT,
      type: { type: 'string', values: ['node-affinity', 'resource-affinity'], optional: true },
    },
    feature: 'haRules',
    permission: AUDIT,
  }),
  get('/cluster/ha/rules/{rule}', readRule, { feature: 'haRules', permission: AUDIT }),
  get('/cluster/ha/groups', (call) => groups(call, 'index groups'), { permission: AUDIT }),
  get('/cluster/ha/groups/{group}', readGroup, { permission: AUDIT }),
];
