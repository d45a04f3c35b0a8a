import { stringify } from 'yaml';
import { API_VERSION } from '../../../src/api/resource.ts';
import { isRecord } from '../../../src/lib/fields.ts';
import { runCslb } from '../../../test/support/commands/run-cslb.ts';
import { CRD_FILES } from '../../../test/support/crds/crd-files.ts';
import { maximalSpec } from '../../../test/support/crds/fullest-spec.ts';
import { DOCUMENTED_MANIFESTS } from '../../../test/support/documentation/documented-manifests.ts';
import { MANIFEST_CASES } from '../../../test/support/manifest-cases/manifest-cases.ts';

/** Manifests of our kinds that the release accepts, by title. */
export async function manifests(): Promise<ReadonlyMap<string, string>> {
  const found = candidates();
  for (const [title, text] of found) {
    const { code, stderr } = await runCslb(['validate', '-'], { stdin: text });
    if (code !== 0) throw new Error(`${title} is not accepted, so it cannot be recorded: ${stderr}`);
  }
  return found;
}

/** Returns the manifests from the docs and the tests, and the largest manifest of each kind. */
function candidates(): ReadonlyMap<string, string> {
  const documented = DOCUMENTED_MANIFESTS.map(({ place, objects }): [string, string] => {
    const ours = objects.filter((object) => isRecord(object) && object.apiVersion === API_VERSION);
    return [place, ours.map((object) => stringify(object)).join('---\n')];
  });
  const valid = MANIFEST_CASES.filter(({ refusedWith }) => refusedWith === undefined);
  // Only the operator writes the kinds that have no spec.
  const applied = CRD_FILES.filter(({ schema }) => schema.properties?.spec !== undefined);
  const largest = applied.map(({ kind, schema }): [string, string] => {
    const object = {
      apiVersion: API_VERSION,
      kind,
      metadata: { name: 'full' },
      spec: maximalSpec(schema),
    };
    return [`a ${kind} with every field, and every list full`, JSON.stringify(object)];
  });
  return new Map([
    ...documented.filter(([, text]) => text !== ''),
    ...valid.map(({ title, manifest }): [string, string] => [title, manifest]),
    ...largest,
  ]);
}
