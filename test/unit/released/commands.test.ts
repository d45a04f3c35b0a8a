import { expect } from 'chai';
import { commandBreaks } from '../../support/released/command-breaks.ts';
import { runCommandLine } from '../../support/released/command-line-run.ts';
import { readLastRelease } from '../../support/released/release-folder.ts';

/** The breaks for which the changelog has an upgrade step. */
const ANNOUNCED_BREAKS = [/^kubectl cslb history .*: \.clusters\[\]\.totals\.imbalance is gone$/];

describe('command lines of the last release', () => {
  const { folder, commands, situations } = readLastRelease();
  const place = { files: `${folder}files/`, situations };
  for (const record of commands) {
    it(`do the same: ${record.line}`, async () => {
      const breaks = commandBreaks(record, await runCommandLine(record, place));
      expect(breaks.filter((each) => !ANNOUNCED_BREAKS.some((pattern) => pattern.test(each)))).to.deep.equal(
        [],
      );
    });
  }
});
