// @extended: It is slow.

import { expect } from 'chai';
import { evenScenario } from '../../../bench/live/large-scenario.ts';
import { liveLabs, openLiveLab } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

describe('the preview of cslb reboot over a slow link', () => {
  const labs = liveLabs();
  const simulators = runningSimulators();

  /** Previews 500 guests. Time passes only while an answer is on its way. */
  async function open(nodes: number, delayMs: number) {
    const simulator = await simulators.start({ guests: [], ...evenScenario(nodes, 500) });
    const { clock } = simulators;
    await clock.advance(60_000);
    simulator.control.setSlow('pve1', delayMs);
    const { env } = openLiveLab(simulator, labs.folder, clock, OPERATOR_TOKEN);
    async function preview(...names: readonly string[]) {
      let isDone = false;
      const result = runCslb(['reboot', '--dry-run', ...names], { env, clock }).finally(() => {
        isDone = true;
      });
      while (!isDone) {
        const dueInMs = (clock.nextDue() ?? Number.POSITIVE_INFINITY) - clock.now();
        await clock.advance(dueInMs <= delayMs ? dueInMs : 0);
      }
      const { code, stdout, stderr } = await result;
      return { code, text: (stdout + stderr).replaceAll(/\s+/g, ' ') };
    }
    return { simulator, preview };
  }

  for (const nodes of [10, 32]) {
    it(`succeeds for 500 guests on ${nodes} nodes at 50 ms an answer, with three requests at once${searchUnless(nodes === 32)}`, async () => {
      const { simulator, preview } = await open(nodes, 50);
      const { code, text } = await preview();
      expect(code, text).to.equal(0);
      // The simulator does not delay errors, so only successful requests of one instant overlap.
      const delayed = simulator.requests().filter(({ status }) => status === 200);
      const atOnce = Map.groupBy(delayed, ({ time }) => time);
      expect(Math.max(...[...atOnce.values()].map(({ length }) => length))).to.equal(3);
    });
  }

  it('advises fewer nodes after a timeout, and then succeeds with two', async () => {
    const { preview } = await open(10, 300);
    const { code, text } = await preview();
    expect(code).to.equal(3);
    expect(text).to.include('longer than 60 s. Name fewer nodes at a time').and.not.include('Remove what');
    expect((await preview('pve1', 'pve2')).code).to.equal(0);
  });
});
