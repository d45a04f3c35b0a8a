// @extended
import { join } from 'node:path';
import { expect } from 'chai';
import { besideOftenOffNode } from '../../support/closed-loop/often-off-node.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const HOUR_MS = 3_600_000;

describe('the commands, beside a node that is switched off every day', () => {
  const labs = liveLabs();

  async function startLab() {
    const { judge: _, users: __, ...scenario } = besideOftenOffNode();
    const lab = await labs.start({ ...scenario, cluster: { name: 'lab', version: '8.4' } });
    for (let day = 0; day < 3; day += 1) {
      lab.simulator.control.shutDownNode('pve3');
      await lab.advance(12 * HOUR_MS);
      lab.simulator.control.setNodeOnline('pve3');
      await lab.advance(12 * HOUR_MS);
    }
    return lab;
  }

  it('plan no migration to it, also from an anonymised snapshot', async () => {
    const { env } = await startLab();
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', '--anonymise', file], { env });
    for (const { stdout } of [await runCslb(['plan'], { env }), await runCslb(['plan', '--snapshot', file])])
      expect(stdout.replace(/\s+/g, ' ')).to.match(/(pve|node)3 receives no guests for balance/);
  });

  it('use it from a run with --retry-nodes onwards', async () => {
    const { env, clock } = await startLab();
    const balance = async (...args: readonly string[]) => {
      const command = ['balance', '--max-migrations', '1', '-o', 'json', ...args];
      return JSON.parse((await runCslb(command, { env, clock: clock() })).stdout);
    };
    expect((await balance()).message).to.include('run this command once with --retry-nodes');
    for (const args of [['--retry-nodes'], []])
      expect((await balance(...args)).plan.migrations[0]).to.include({ target: 'pve3' });
  });
});
