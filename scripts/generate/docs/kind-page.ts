import { isDeepStrictEqual } from 'node:util';
import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import { GROUP } from '../../../src/api/resource.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { type Field, fieldsOf, fieldTable, splitBookkeeping, withoutBookkeepingMark } from './field.ts';
import { code, table } from './table.ts';

/** A description that only refers to the policy's field of the same name. */
const AS_IN_POLICY = 'As in a BalancePolicy.';
/** Objects whose fields a page only names if they are the same as those of the `original`. */
const COPIES = [
  { pattern: /^status\.(watched|possiblyHarmed)Guests(?=\[\])/, original: 'status.harmedGuests' },
  { pattern: /^status\.plan\.migrations(?=\[\])/, original: 'status.migrations' },
  { pattern: /^status\.plan\.laterMigrations(?=\[\])/, original: 'status.plan.migrations' },
  { pattern: /^status\.plan\.laterPrediction\.nodes(?=\[\])/, original: 'status.nodes' },
  { pattern: /^status\.plan\.laterPrediction\.unblocked(?=\[\])/, original: 'status.plan.blocked' },
  { pattern: /^status\.reboot(?=\.)/, original: 'status.turn' },
] as const;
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
  const allFields = fieldsOf(schema);
  const body = schema.properties?.spec
    ? [
        ...['## Spec', ...describeFields(below('spec'), allFields, policyFields)],
        ...['## Validation', constraintList(fields)],
        ...['## Status', ...describeFields(forUsers, allFields, policyFields)],
        ...['## Conditions', conditionTable(kind)],
      ]
    : ['## Fields', fieldTable(fields)];
  return [
    `# ${kind}`,
    `${schema.description} See the [notation and shared types](api.md).`,
    ...body,
    '## Columns',
    `\`kubectl get ${shortNames[0] ?? `${plural}.${GROUP}`}\` prints ${columnNames.join(', ')}.`,
    ...(bookkeeping.length > 0
      ? ['## Bookkeeping', BOOKKEEPING_NOTE, ...describeFields(bookkeeping, allFields, policyFields)]
      : []),
  ];
}

function describeFields(
  fields: readonly Field[],
  allFields: readonly Field[],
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
  const references = [
    { place: 'a [BalancePolicy](balancepolicy.md)', named: repeated },
    ...COPIES.map((copy) => ({
      place: code(copy.original),
      named: fields.filter((field) => repeatsOriginal(field, copy, allFields)),
    })),
  ].filter(({ named }) => named.length > 0);
  const explained = fields.filter((field) => !references.some(({ named }) => named.includes(field)));
  return [
    fieldTable(explained.map(withoutBookkeepingMark)),
    ...references.map(
      ({ place, named }) => `As in ${place}: ${named.map(({ path }) => code(path)).join(', ')}.`,
    ),
  ];
}

function repeatsOriginal(
  field: Field,
  { pattern, original }: (typeof COPIES)[number],
  allFields: readonly Field[],
): boolean {
  const path = field.path.replace(pattern, original);
  const plain = withoutBookkeepingMark({ ...field, path });
  return (
    path !== field.path && allFields.some((other) => isDeepStrictEqual(plain, withoutBookkeepingMark(other)))
  );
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
