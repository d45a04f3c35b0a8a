import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';

describe('cslb check', () => {
  const labs = liveLabs();

  it('gives the same result for a live cluster and its snapshot', async () => {
    const { env } = await labs.start(everythingScenario('9.2'));
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', file], { env });
    const live = await runCslb(['check'], { env });

    expect(live.stderr).to.equal('');
    expect(live.stdout).to.match(/^Yes: the cluster survives the loss of any one node\./);
    expect(await runCslb(['check', '--snapshot', file])).to.deep.equal(live);
  });
});
