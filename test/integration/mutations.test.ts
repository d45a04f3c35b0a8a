// @extended: It runs the tables of the safety guards thousands of times.
import { expect } from 'chai';
import { runCommand } from '../support/processes/run-command.ts';

describe('npm run test:mutations @search', function () {
  // The mutants share the cores with the other searches.
  this.timeout('2h');

  it('finds no surviving mutant of a safety guard but the harmless ones', async () => {
    const { code, stdout, stderr } = await runCommand(
      process.execPath,
      ['scripts/test/mutations.ts'],
      process.env,
    );
    expect(code, stdout + stderr).to.equal(0);
  });
});
