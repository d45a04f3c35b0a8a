import { expect } from 'chai';
import { API_VERSION } from '../../../src/api/resource.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import { validate } from '../../../src/commands/validate.ts';
import { isRecord } from '../../../src/lib/is-record.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { CRD_FILES } from '../../support/crds/crd-files.ts';
import { DOCUMENTED_MANIFESTS, isChange } from '../../support/documentation/documented-manifests.ts';

const objects = DOCUMENTED_MANIFESTS.flatMap((manifest) => manifest.objects).filter(isRecord);

/** Paths of the settings that are no objects themselves. */
function settingsOf(schema: StructuralSchema | undefined, path: string): readonly string[] {
  if (!schema?.properties) return [path];
  return Object.entries(schema.properties).flatMap(([key, property]) =>
    settingsOf(property, path ? `${path}.${key}` : key),
  );
}

function isGiven(value: unknown, path: string): boolean {
  return (
    path.split('.').reduce((inner, key) => (isRecord(inner) ? inner[key] : undefined), value) !== undefined
  );
}

describe('the examples of the documentation', () => {
  for (const { place, objects: documents } of DOCUMENTED_MANIFESTS) {
    it(`are valid: ${place}`, async () => {
      for (const document of documents) expect(document).to.include.keys('apiVersion', 'kind', 'metadata');
      const ours = documents.filter((each) => isRecord(each) && each.apiVersion === API_VERSION);
      if (ours.length === 0) return;
      const io = recordedIo({ stdin: ours.map((each) => JSON.stringify(each)).join('\n---\n') });
      expect(await validate.run(['-'], io), io.written.stderr).to.equal(0);
    });
  }

  it('show in a whole policy what the other examples of the page change', () => {
    for (const page of ['docs/guides/policy.md', 'docs/guides/placement.md', 'docs/guides/migrations.md']) {
      const shown = DOCUMENTED_MANIFESTS.filter((each) => each.page === page).flatMap((each) => each.shown);
      const [whole, ...changes] = shown;
      expect(whole, page).to.include({ apiVersion: API_VERSION, kind: 'BalancePolicy' });
      expect(changes, page).to.not.be.empty;
      for (const change of changes) expect(isChange(change), JSON.stringify(change)).to.equal(true);
    }
  });

  for (const { kind, schema } of CRD_FILES.filter((crd) => crd.schema.properties?.spec)) {
    it(`show every setting of a ${kind}`, () => {
      const specs = objects.filter((each) => each.kind === kind).map(({ spec }) => spec);
      const missing = settingsOf(schema.properties?.spec, '').filter(
        (path) => !specs.some((spec) => isGiven(spec, path)),
      );
      expect(missing).to.deep.equal([]);
    });
  }
});
