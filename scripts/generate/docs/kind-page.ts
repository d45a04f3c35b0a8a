import { isDeepStrictEqual } from 'node:util';
import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import { GROUP } from '../../../src/api/resource.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { type Field, fieldTable } from './field.ts';
import { code, table } from './table.ts';

/** A description that only refers to the policy's field of the same name. */
const AS_IN_POLICY = 'As in a BalancePolicy.';

/**
 * Returns the paragraphs of a kind's reference page.
 * @param policyFields Fields that the page of the BalancePolicy explains, so that this page only names them.
 */
export function kindPage(
  definition: KindDefinition,
  fields: readonly Field[],
  policyFields: readonly Field[],
): readonly string[] {
  const { kind, schema, plural, shortNames, columns } = definition;
  const below = (parent: string) => fields.filter(({ path }) => path.startsWith(`${parent}.`));
  const columnNames = columns.map(
    ({ name, jsonPath, priority }) => `${name.toUpperCase()} (${code(jsonPath)}${priority ? ', wide' : ''})`,
  );
  const resource = shortNames[0] ?? `${plural}.${GROUP}`;
  const explain = (path: string) =>
    `These are the main fields. ${code(`kubectl explain ${path}`)} describes every field, at any depth.`;
  const body = schema.properties?.spec
    ? [
        ...['## Spec', ...describeFields(below('spec'), policyFields)],
        ...['## Validation', constraintList(fields)],
        ...['## Status', explain(`${resource}.status`), ...describeFields(below('status'), policyFields)],
        ...['## Conditions', conditionTable(kind)],
      ]
    : ['## Fields', explain(resource), fieldTable(fields)];
  return [
    `# ${kind}`,
    `${schema.description} See the [notation and shared types](api.md).`,
    ...body,
    '## Columns',
    `\`kubectl get ${resource}\` prints ${columnNames.join(', ')}.`,
  ];
}

function describeFields(fields: readonly Field[], policyFields: readonly Field[]): readonly string[] {
  const isSame = (field: Field) => policyFields.some((other) => isDeepStrictEqual(field, other));
  // A nested field stays beside its parent, unless that is the same too.
  const parents = fields.filter((field) => field.path.split('.').length === 2 && isSame(field));
  const repeated = fields.filter(
    (field) =>
      field.description === AS_IN_POLICY ||
      (isSame(field) && parents.some(({ path }) => `${field.path}.`.startsWith(`${path}.`))),
  );
  const names = repeated.map(({ path }) => code(path)).join(', ');
  return [
    fieldTable(fields.filter((field) => !repeated.includes(field))),
    ...(names ? [`As in a [BalancePolicy](balancepolicy.md): ${names}.`] : []),
  ];
}

/** Lists the validation rules. Rules that differ only in the field that they name share a line. */
function constraintList(fields: readonly Field[]): string {
  const rules = fields.flatMap(({ path, constraints }) =>
    constraints.map((text) => {
      const [, start = text, name = ''] = /^([^`]* to set )(`\w+`)$/.exec(text) ?? [];
      return { start: `- ${code(path)} ${start}`, name };
    }),
  );
  return [...Map.groupBy(rules, ({ start }) => start).values()]
    .map((group) => `${group[0]?.start}${group.map(({ name }) => name).join(', ')}.`)
    .join('\n');
}

function conditionTable(kind: string): string {
  const conditions = new Map(Object.entries(CONDITION_MEANINGS)).get(kind) ?? {};
  const statuses = ['True', 'False', 'Unknown'] as const;
  const rows = Object.entries(conditions).map(([type, meanings]) => [
    code(type),
    ...statuses.map((status) => meanings[status] ?? ''),
  ]);
  return table(['Condition', ...statuses], rows);
}
