// @extended: It is slow.

import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';

describe('cslb place', () => {
  const labs = liveLabs();

  for (const release of ['8.4', '9.2'] as const) {
    it(`gives the same result for Proxmox VE ${release} and its snapshot`, async () => {
      const { env } = await labs.start(everythingScenario(release));
      const file = join(labs.folder, 'lab.json');
      await runCslb(['snapshot', file], { env });
      for (const wanted of [
        ['--memory', '4Gi', '--cpus', '2'],
        ['--like', '100'],
        ['--like', '200'],
      ]) {
        const live = await runCslb(['place', ...wanted], { env });
        expect(live).to.deep.include({ code: 0, stderr: '' });
        expect(live.stdout).to.match(/^pve\d is the best node\./);
        expect(await runCslb(['place', ...wanted, '--snapshot', file])).to.deep.equal(live);
      }
    });
  }
});
