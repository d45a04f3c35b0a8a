// @extended: It is slow.
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('the plan on a terminal of 80 columns', () => {
  const labs = liveLabs();

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`is the same table in cslb plan and cslb balance under ${strategy}, with numbers only if verbose`, async () => {
      const { env, clock } = await labs.start();
      const outputOf = async (...args: readonly string[]) =>
        (await runCslb([...args, '--strategy', strategy], { env, clock: clock() })).stdout;
      const [table = ''] = /^GUEST .* REASON\n(?:.+\n)+/m.exec(await outputOf('plan')) ?? [];

      expect(table)
        .to.match(/^qemu\/\d+ .* → .* [A-Za-z].*\.$/m)
        .and.not.match(/%|load score/i);
      expect(table.split('\n').filter((line) => line.length >= 80)).to.deep.equal([]);
      expect(await outputOf('balance', '--dry-run')).to.include(table);
      for (const command of [['plan'], ['balance', '--dry-run']])
        expect(await outputOf(...command, '--verbose')).to.match(/^ {4}.*(spread|has a load score of \d+)/m);
    });
  }
});
