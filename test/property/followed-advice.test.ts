import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EXTENDED_TAG } from '../../scripts/test/tiers.ts';
import type { Reason } from '../../src/api/reasons.ts';
import { ADVICE_BY_REASON } from '../support/advice/reason-table.ts';

/** The reasons whose first situation `npm test` runs. They are cheap, and users meet them most. */
const CORE_REASONS: readonly Reason[] = ['Suspended', 'AwaitingApproval', 'GuestsLeft'];

describe('followed advice', () => {
  let folder = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-advice-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, maxRetries: 10 }));

  for (const reason of Object.keys(ADVICE_BY_REASON) as readonly Reason[]) {
    const row = ADVICE_BY_REASON[reason];
    if ('exempt' in row) continue;
    for (const [place, { title, tests }] of row.entries()) {
      const tag = place === 0 && CORE_REASONS.includes(reason) ? '' : ` ${EXTENDED_TAG}`;
      for (const [way, test] of Object.entries(tests))
        it(`${reason}: ${title} goes on ${way}${tag}`, () => test(reason, folder));
    }
  }
});
