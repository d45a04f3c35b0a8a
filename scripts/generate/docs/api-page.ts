import { MAINTENANCE_REASONS, REASONS } from '../../../src/api/reasons.ts';
import {
  API_VERSION,
  BALANCE_POLICY,
  GUEST_REPORT,
  NODE_MAINTENANCE,
  PVE_CLUSTER,
} from '../../../src/api/resource.ts';
import { present } from '../../../src/lib/text/listing.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { readDefinition } from '../kind-definition.ts';
import { type Field, fieldsOf, fieldTable } from './field.ts';
import { kindPage } from './kind-page.ts';
import { ANNOTATIONS, SECRET_KEYS, SECRET_RULES } from './other-names.ts';
import { outlineOf } from './outline.ts';
import { REASON_REMEDIES } from './reason-remedies.ts';
import { linkSharedTypes, type SharedType, sharedTypesOf } from './shared-types.ts';
import { code, table } from './table.ts';

const RESOURCES = [PVE_CLUSTER, BALANCE_POLICY, NODE_MAINTENANCE, GUEST_REPORT];
const NOTICE = '<!-- Generated from crds/ and src/api/ by `npm run generate`. -->';
const NOTATION = `Parentheses after a type give its range or length, and brackets the size of a list. Durations use \`ms\`, \`s\`,
\`m\` and \`h\`. Sizes are Kubernetes quantities, such as \`1.5Gi\`, \`16384Mi\` or \`16G\`: \`Gi\` is 2³⁰ bytes, and \`G\` is 10⁹.
A plain number of bytes needs quotes. Times are RFC 3339, in UTC. The \`Reconciling\` and \`Stalled\` conditions exist only while True.`;

/** Generates the API reference: one page per kind, and one for everything that the kinds share. */
export function generateDocs(root: URL): readonly GeneratedFile[] {
  const kinds = RESOURCES.map((resource) => {
    const definition = readDefinition(root, resource);
    return { definition, fields: fieldsOf(definition.schema) };
  });
  const types = sharedTypesOf(kinds.map(({ fields }) => fields));
  const rowsOf = (fields: readonly Field[]) => outlineOf(linkSharedTypes(fields, types));
  const policyFields = kinds.find(({ definition }) => definition.kind === BALANCE_POLICY.kind)?.fields ?? [];
  return [
    page('api', overview(types)),
    ...kinds.map(({ definition, fields }) => {
      const described = definition.kind === BALANCE_POLICY.kind ? [] : rowsOf(policyFields);
      const paragraphs = kindPage(definition, rowsOf(fields), described);
      return page(definition.kind.toLowerCase(), paragraphs);
    }),
  ];
}

function page(name: string, paragraphs: readonly string[]): GeneratedFile {
  return { path: `docs/reference/${name}.md`, text: `${[NOTICE, ...paragraphs].join('\n\n')}\n` };
}

function overview(types: readonly SharedType[]): readonly string[] {
  const links = RESOURCES.map(({ kind }) => `[${kind}](${kind.toLowerCase()}.md)`);
  return [
    '# API reference',
    `${code(API_VERSION)} has these namespaced kinds: ${links.join(', ')}.`,
    NOTATION,
    '## Condition reasons',
    'The reasons [why guests stay](status.md#why-guests-stay) have their own table.',
    reasonTable(),
    '## Annotations',
    meaningTable('Annotation', ANNOTATIONS),
    '## Credentials Secret',
    SECRET_RULES,
    meaningTable('Key', SECRET_KEYS),
    '## Shared types',
    ...types.flatMap(typeSection),
  ];
}

function typeSection({ name, listPath, fields }: SharedType): readonly string[] {
  const [list, ...rows] = outlineOf([
    { path: listPath, type: name, description: '', constraints: [] },
    ...fields,
  ]);
  const entryRows = rows.map((field) => ({ ...field, path: field.path.replace(`${listPath}[].`, '') }));
  return [`### ${name}`, fieldTable(entryRows), ...(list?.description ? [list.description.trim()] : [])];
}

function reasonTable(): string {
  const remedies = new Map(Object.entries(REASON_REMEDIES));
  return table(
    ['Reason', 'Meaning and remedy'],
    Object.entries({ ...REASONS, ...MAINTENANCE_REASONS }).map(([reason, meaning]) => [
      code(reason),
      present([meaning, remedies.get(reason)]).join(' '),
    ]),
  );
}

function meaningTable(title: string, meanings: Readonly<Record<string, string>>): string {
  return table(
    [title, 'Meaning'],
    Object.entries(meanings).map(([name, meaning]) => [code(name), meaning]),
  );
}
