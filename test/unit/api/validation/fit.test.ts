import { expect } from 'chai';
import { fitToSchema, missingFields } from '../../../../src/api/validation/fit.ts';
import { violatedRules } from '../../../../src/api/validation/rules.ts';
import { schemaViolations } from '../../../../src/api/validation/shape.ts';
import type { StructuralSchema } from '../../../../src/api/validation/structural-schema.ts';
import { isRecord } from '../../../../src/lib/fields.ts';
import { CRD_FILES } from '../../../support/crds/crd-files.ts';
import { maximalValue, withinSums } from '../../../support/crds/fullest.ts';
import { readReleases, releaseTag } from '../../../support/released/release-folder.ts';

const MIGRATION: StructuralSchema = {
  type: 'object',
  required: ['vmid'],
  properties: {
    vmid: { type: 'integer', minimum: 1, maximum: 10 },
    name: { type: 'string', maxLength: 3 },
    state: { type: 'string', enum: ['Running'] },
    time: { type: 'string', format: 'date-time', maxLength: 3 },
    live: { type: 'boolean' },
  },
};
const LIST: StructuralSchema = { type: 'array', maxItems: 2, items: MIGRATION };

describe('a value that is fitted into a schema', () => {
  it('loses what the schema does not take, and no more', () => {
    expect(
      fitToSchema(LIST, [{ vmid: 99, name: 'ab🦑', state: 'New', time: '2026', live: true, extra: 1 }]),
    ).to.deep.equal([{ vmid: 10, name: 'ab', live: true }]);
    expect(fitToSchema(LIST, [{ name: 'a' }, { vmid: 1 }, { vmid: 2 }, { vmid: 3 }])).to.deep.equal([
      { vmid: 1 },
      { vmid: 2 },
    ]);
  });

  for (const { kind, schema } of CRD_FILES) {
    const { status } = schema.properties ?? {};
    // A GuestReport has no status.
    if (status === undefined) continue;
    const full = withinSums(status, maximalValue(status));

    it(`is the same if it is the fullest status of a ${kind}`, () => {
      expect(fitToSchema(status, full)).to.deep.equal(full);
    });

    for (const { name, crds } of readReleases()) {
      const released = crds.find(({ spec }) => spec.names.kind === kind)?.spec.versions[0].schema;
      const older = released?.openAPIV3Schema.properties?.status as StructuralSchema | undefined;
      if (older === undefined) continue;
      it(`is all that the CRD of ${name} takes of the fullest status of a ${kind}${releaseTag(name)}`, () => {
        const fit = fitToSchema(older, full);
        const shapes = schemaViolations(older, fit);

        expect([...shapes, ...violatedRules(older, fit, shapes)]).to.deep.equal([]);
        // A migration or reboot that is dropped from the status would no longer be tracked.
        for (const field of ['migrations', 'reboot'])
          expect(sizeOf(fit, field)).to.equal(sizeOf(full, field));
      });
    }
  }
});

function sizeOf(status: unknown, field: string): number {
  const value = isRecord(status) ? status[field] : undefined;
  return Array.isArray(value) ? value.length : Number(value !== undefined);
}

describe('missingFields', () => {
  it('names the outermost fields that an older schema lacks', () => {
    const { vmid, name } = MIGRATION.properties ?? {};
    const older: StructuralSchema = {
      type: 'array',
      items: { type: 'object', properties: { ...(vmid && { vmid }), ...(name && { name }) } },
    };
    expect(missingFields(LIST, older)).to.deep.equal(['[].state', '[].time', '[].live']);
    expect(missingFields(older, LIST)).to.deep.equal([]);
  });
});
