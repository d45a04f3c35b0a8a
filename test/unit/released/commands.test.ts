import { expect } from 'chai';
import { commandBreaks } from '../../support/released/command-breaks.ts';
import { runCommandLineOnce } from '../../support/released/command-line-run.ts';
import { readReleases, releaseTag } from '../../support/released/release-folder.ts';

for (const { name, folder, commands, situations } of readReleases()) {
  describe(`command lines of ${name}${releaseTag(name)}`, () => {
    const place = { files: `${folder}files/`, situations };
    for (const record of commands) {
      it(`do the same: ${record.line}`, async () => {
        expect(commandBreaks(record, await runCommandLineOnce(record, place))).to.deep.equal([]);
      });
    }
  });
}
