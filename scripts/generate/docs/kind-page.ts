import { isDeepStrictEqual } from 'node:util';
import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { type Field, fieldTable, splitBookkeeping, withoutBookkeepingMark } from './field.ts';
import { code, table } from './table.ts';

/** A description that only refers to the policy's field of the same name. */
const AS_IN_POLICY = 'As in a BalancePolicy.';
const HARMED_GUESTS = 'status.harmedGuests';
const BOOKKEEPING_NOTE = 'Only the operator needs these fields.';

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
  const { forUsers, bookkeeping } = splitBookkeeping(below('status'));
  const body = schema.properties?.spec
    ? [
        ...['## Spec', ...describeFields(below('spec'), fields, policyFields)],
        ...['## Validation', constraintList(fields)],
        ...['## Status', ...describeFields(forUsers, fields, policyFields)],
        ...['## Conditions', conditionTable(kind)],
      ]
    : ['## Fields', fieldTable(fields)];
  return [
    `# ${kind}`,
    `${schema.description} See the [notation and shared types](api.md).`,
    ...body,
    '## Columns',
    `\`kubectl get ${shortNames[0] ?? plural}\` prints ${columnNames.join(', ')}.`,
    ...(bookkeeping.length > 0
      ? ['## Bookkeeping', BOOKKEEPING_NOTE, ...describeFields(bookkeeping, fields, policyFields)]
      : []),
  ];
}

function describeFields(
  fields: readonly Field[],
  pageFields: readonly Field[],
  policyFields: readonly Field[],
): readonly string[] {
  const isSame = (field: Field) => policyFields.some((other) => isDeepStrictEqual(field, other));
  // A nested field stays beside its parent, unless that is the same too.
  const parents = fields.filter((field) => field.path.split('.').length === 2 && isSame(field));
  const repeated = fields.filter(
    (field) =>
      field.description === AS_IN_POLICY ||
      (isSame(field) && parents.some(({ path }) => `${field.path}.`.startsWith(`${path}.`))),
  );
  const asHarmed = fields.filter((field) => repeatsHarmedGuest(field, pageFields));
  const names = repeated.map(({ path }) => code(path)).join(', ');
  return [
    fieldTable(
      fields.filter((field) => ![...repeated, ...asHarmed].includes(field)).map(withoutBookkeepingMark),
    ),
    ...(names ? [`As in a [BalancePolicy](balancepolicy.md): ${names}.`] : []),
    ...(asHarmed.length > 0
      ? [`As in ${code(HARMED_GUESTS)}: ${asHarmed.map(({ path }) => code(path)).join(', ')}.`]
      : []),
  ];
}

/** Whether a field of a watched or possibly harmed guest is the same as that of a harmed guest. */
function repeatsHarmedGuest(field: Field, pageFields: readonly Field[]): boolean {
  const path = field.path.replace(/^status\.(watched|possiblyHarmed)Guests(?=\[\])/, HARMED_GUESTS);
  return path !== field.path && pageFields.some((other) => isDeepStrictEqual({ ...field, path }, other));
}

function constraintList(fields: readonly Field[]): string {
  return fields
    .flatMap(({ path, constraints }) => constraints.map((text) => `- ${code(path)} ${text}.`))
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
