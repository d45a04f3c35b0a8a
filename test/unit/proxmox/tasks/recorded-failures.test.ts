import { readFileSync } from 'node:fs';
import { expect } from 'chai';

import { failureCause } from '../../../../src/proxmox/tasks/failure-cause.ts';

interface RecordedFailure {
  readonly name: string;
  /** What was broken, in a sentence. */
  readonly broken: string;
  /** Any of these names the cause. */
  readonly phrases: readonly string[];
  readonly log: readonly string[];
}

const FAILURES: readonly RecordedFailure[] = JSON.parse(
  readFileSync(new URL('../../../fixtures/proxmox/failure-logs.json', import.meta.url), 'utf8'),
);
/** An entry of the history keeps no more of a message. */
const SHOWN_CHARACTERS = 160;

describe('the cause in the recorded log of a failed migration', () => {
  for (const { name, broken, phrases, log } of FAILURES) {
    it(`is named for ${name}: ${broken}`, () => {
      const shown = (failureCause(log) ?? '').slice(0, SHOWN_CHARACTERS).toLowerCase();
      expect(shown).to.contain.oneOf(phrases.map((phrase) => phrase.toLowerCase()));
    });
  }
});
