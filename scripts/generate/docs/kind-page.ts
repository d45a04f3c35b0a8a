import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { type Field, fieldTable } from './field.ts';
import { code, table } from './table.ts';

/** Returns the paragraphs of a kind's reference page. */
export function kindPage(definition: KindDefinition, fields: readonly Field[]): readonly string[] {
  const { kind, schema, plural, shortNames, columns } = definition;
  const below = (parent: string) => fields.filter(({ path }) => path.startsWith(`${parent}.`));
  const columnNames = columns.map(
    ({ name, jsonPath, priority }) => `${name.toUpperCase()} (${code(jsonPath)}${priority ? ', wide' : ''})`,
  );
  const body = schema.properties?.spec
    ? [
        ...['## Spec', fieldTable(below('spec'))],
        ...['## Validation', constraintList(fields)],
        ...['## Status', fieldTable(below('status'))],
        ...['## Conditions', conditionTable(kind)],
      ]
    : ['## Fields', fieldTable(fields)];
  return [
    `# ${kind}`,
    `${schema.description} See the [notation and shared types](api.md).`,
    ...body,
    '## Columns',
    `\`kubectl get ${shortNames[0] ?? plural}\` prints ${columnNames.join(', ')}.`,
  ];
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
