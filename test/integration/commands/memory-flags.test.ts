// @extended: It builds the program.

import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { builtProgram } from '../../support/commands/cslb-program.ts';

/** At the command's exit, this module keeps many new objects alive, and then prints the young generation's size in MiB. */
const YOUNG_GENERATION_PROBE = `
  import { getHeapSpaceStatistics } from 'node:v8';
  process.on('exit', () => {
    const survivors = Array.from({ length: 1e6 }, (_, at) => ({ at }));
    const { space_size } = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
    console.log(survivors.length, space_size / 2 ** 20);
  });`;

describe("V8's flags in a command", function () {
  this.timeout(120_000);

  it('keep the young generation small, and print nothing', async () => {
    const { binary, args, environment } = await builtProgram();
    const probe = `data:text/javascript,${encodeURIComponent(YOUNG_GENERATION_PROBE)}`;
    const { stdout, stderr } = spawnSync(binary, ['--import', probe, ...args, '--version'], {
      env: environment,
      encoding: 'utf8',
    });
    const [, youngMiB] = /^cslb \S+\n1000000 (\S+)\n$/.exec(stdout) ?? [];

    expect(stderr).to.equal('');
    expect(Number(youngMiB), stdout).to.be.at.most(8);
  });
});
