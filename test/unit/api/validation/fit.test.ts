import { expect } from 'chai';
import { fitToSchema } from '../../../../src/api/validation/fit.ts';
import type { StructuralSchema } from '../../../../src/api/validation/structural-schema.ts';
import { CRD_FILES } from '../../../support/crds/crd-files.ts';
import { maximalValue, withinSums } from '../../../support/crds/fullest.ts';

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
  it('is cut to the limits, loses unknown fields, and keeps an unknown enum value', () => {
    expect(
      fitToSchema(LIST, [{ vmid: 99, name: 'ab🦑', state: 'New', time: '2026', live: true, extra: 1 }]),
    ).to.deep.equal([{ vmid: 10, name: 'ab', state: 'New', live: true }]);
    expect(fitToSchema(LIST, [{ name: 'a' }, { vmid: 1 }, { vmid: 2 }, { vmid: 3 }])).to.deep.equal([
      { vmid: 1 },
      { vmid: 2 },
    ]);
  });

  it('shares the parts that fit with the original, and leaves the original unchanged', () => {
    const list = [{ vmid: 1 }, { vmid: 2, name: undefined }];
    const fit = fitToSchema(LIST, list) as readonly object[];
    expect(fit).to.deep.equal([{ vmid: 1 }, { vmid: 2 }]);
    expect(fit[0]).to.equal(list[0]);
    expect(list[1]).to.have.property('name');
    expect(fitToSchema(LIST, fit)).to.equal(fit);
  });

  for (const { kind, schema } of CRD_FILES) {
    const { status } = schema.properties ?? {};
    // A GuestReport has no status.
    if (status === undefined) continue;
    const full = withinSums(status, maximalValue(status));

    it(`is the same if it is the fullest status of a ${kind}`, () => {
      expect(fitToSchema(status, full)).to.deep.equal(full);
    });
  }
});
