import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { runCslb } from '../support/commands/run-cslb.ts';
import { openRebootWorld } from '../support/maintenance/reboot-world.ts';
import { BORDERLINE_CASES } from '../support/released/borderline-cases.ts';
import { OUTCOMES_FOLDER, outcomeOf } from '../support/released/borderline-outcome.ts';
import { readReleases } from '../support/released/release-folder.ts';
import { REVIEWED_BREAKS, reviewedBreaks } from '../support/released/reviewed-breaks.ts';

/** The first release had neither commands for a live cluster nor NodeMaintenance. */
const RELEASES = readReleases().filter(({ name }) => name !== '7f9d7f4');

describe('a borderline case ends as in every release', () => {
  for (const [title, borderline] of BORDERLINE_CASES) {
    it(title, async () => {
      const now = await outcomeOf(borderline, { runCslb, openRebootWorld });
      for (const { name } of RELEASES) {
        const then = JSON.parse(readFileSync(`${OUTCOMES_FOLDER}${name}.json`, 'utf8'))[title];
        expect(then, `record it for ${name} with scripts/release/record-outcomes.ts`).to.be.a('string');
        // Accepting input that a release rejected breaks nobody.
        const isKept = now === then || then === 'exit code 2';
        expect(isKept ? [] : [`${title}: ${then}, now ${now}`], name).to.deep.equal(
          reviewedBreaks(name, title),
        );
      }
    });
  }

  it('or its exception has an upgrade note', () => {
    const notes = ['operations/upgrading', 'development/older-builds']
      .map((page) => readFileSync(new URL(`../../docs/${page}.md`, import.meta.url), 'utf8'))
      .join('\n');
    for (const { breaks, upgradeNote, reason } of REVIEWED_BREAKS) {
      if (!breaks.some((sentence) => BORDERLINE_CASES.has(sentence.split(': ')[0] ?? ''))) continue;
      expect(notes).to.include(upgradeNote ?? expect.fail(`This exception names no upgrade note: ${reason}`));
    }
  });
});
