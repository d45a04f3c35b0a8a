import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import { LARGEST_STATUS_BYTES } from '../../../src/controllers/status-record.ts';
import { CRD_FILES } from '../../support/crds/crd-files.ts';
import { fullest, withinSums } from '../../support/crds/fullest.ts';

const PAGE = readFileSync(new URL('../../../docs/development/releasing.md', import.meta.url), 'utf8');
const KIB = 1024;

describe('docs/development/releasing.md', () => {
  for (const [kind, conditions] of Object.entries(CONDITION_MEANINGS)) {
    const status = CRD_FILES.find((crd) => crd.kind === kind)?.schema.properties?.status;
    if (!status) throw new Error(`${kind} has no status`);

    it(`says how much room the status of a ${kind} has left`, () => {
      const { history: _, ...largest } = Object(withinSums(status, fullest(status)));
      const bytes = Buffer.byteLength(JSON.stringify(largest));
      expectRow(`Status of a ${kind}, in KiB`, LARGEST_STATUS_BYTES / KIB, Math.ceil(bytes / KIB));
    });

    it(`says how many conditions a ${kind} may still get`, () => {
      const limit = status.properties?.conditions?.maxItems ?? 0;
      expectRow(`Conditions of a ${kind}`, limit, Object.keys(conditions).length);
    });
  }
});

function expectRow(budget: string, limit: number, used: number): void {
  expect(used).to.be.at.most(limit);
  expect(PAGE).to.include(`| ${budget} | ${limit} | ${used} | ${limit - used} |\n`);
}
