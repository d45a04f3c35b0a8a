import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { runCommand } from '../processes/run-command.ts';
import { chartTool } from './helm.ts';
import { isKind, type Kind, kindSchema } from './kind-schemas.ts';

/** The template for schema paths. kubeconform treats `v1` as both the group and the version of core kinds. */
const LOCATION = '{{ .Group }}/{{ .ResourceAPIVersion }}/{{ .ResourceKind }}.json';

interface Answer {
  readonly resources: readonly { readonly kind: string; readonly name: string; readonly msg: string }[];
  readonly summary: { readonly valid: number };
}

/**
 * Returns kubeconform's findings: unknown fields, duplicate keys, wrong types and unknown kinds. The
 * manifests are passed as text, because parsing could hide errors.
 */
export async function kubeconformProblems(manifests: string): Promise<readonly string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-schemas-'));
  try {
    for (const kind of kindsIn(manifests)) {
      const schema = await kindSchema(kind);
      if (schema !== undefined) write(join(directory, schemaPath(kind)), JSON.stringify(schema));
    }
    const args = ['-strict', '-summary', '-output=json', `-schema-location=${directory}/${LOCATION}`, '-'];
    const { stdout, stderr } = await runCommand(await chartTool('kubeconform'), args, process.env, manifests);
    if (stdout === '') throw new Error(`kubeconform has no answer: ${stderr}`);
    const { resources, summary }: Answer = JSON.parse(stdout);
    if (resources.length === 0 && summary.valid === 0) throw new Error('kubeconform was given no object.');
    return resources.map(({ kind, name, msg }) => `${kind} ${name}: ${msg}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function kindsIn(manifests: string): readonly Kind[] {
  return parseAllDocuments(manifests, { uniqueKeys: false })
    .map((document) => document.toJS())
    .filter(isKind);
}

function schemaPath({ apiVersion, kind }: Kind): string {
  const [group = '', version = group] = apiVersion.split('/');
  return `${group}/${version}/${kind.toLowerCase()}.json`;
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
