import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { readProject } from '../addresses.ts';
import { code, table } from '../docs/table.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { documentedValues } from './documented-values.ts';
import { type ValuesSchema, valueType } from './value-type.ts';

const TEMPLATE = 'README.template.md';

/**
 * Makes the README of each chart from its README.template.md. `{{ values }}` becomes the tables of all
 * values. Other placeholders, such as `{{ kubeVersion }}`, become the value of that field in Chart.yaml.
 */
export function chartReadmes(root: URL): readonly GeneratedFile[] {
  // Read the version from package.json, because Chart.yaml may not have been updated yet.
  const { version } = readProject(root);
  return globSync(`helm/*/${TEMPLATE}`, { cwd: fileURLToPath(root) })
    .sort()
    .map((path) => {
      const folder = path.slice(0, -TEMPLATE.length);
      const read = (name: string) => readFileSync(new URL(folder + name, root), 'utf8');
      const facts: Readonly<Record<string, unknown>> = {
        ...parse(read('Chart.yaml')),
        version,
        values: valueTables(read('values.yaml'), JSON.parse(read('values.schema.json'))),
      };
      const text = read(TEMPLATE).replaceAll(/\{\{ (\w+) \}\}/g, (placeholder, name: string) => {
        if (name in facts) return String(facts[name]);
        throw new Error(`${path}: nothing is known for ${placeholder}.`);
      });
      const mark = `<!-- Generated from ${TEMPLATE}, values.yaml and Chart.yaml by \`npm run generate\`. Do not edit. -->`;
      return { path: `${folder}README.md`, text: `${mark}\n\n${text}` };
    });
}

function valueTables(values: string, schema: ValuesSchema): string {
  return documentedValues(values)
    .flatMap((section) => [
      `### ${section.title}`,
      table(
        ['Key', 'Type', 'Default', 'What it does'],
        section.values.map((value) => [
          code(value.key),
          valueType(schema, value.key),
          code(JSON.stringify(value.default)),
          value.description,
        ]),
      ),
    ])
    .join('\n\n');
}
