// @extended: It runs many variants on the simulator.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

describe('the retry command that a stalled cslb reboot prints', function () {
  this.timeout(60_000);
  const labs = liveLabs();

  it("has the user's steps, which are not stored, and finishes the reboot", async () => {
    const clock = createVirtualClock();
    const simulator = await startDirectSimulator({ scenario: ordinaryCluster([]), clock });
    try {
      simulator.control.addBootFault({ node: 'pve1', resetAfter: '30s' });
      await clock.advance(60_000);
      const step = join(labs.folder, 'private-step');
      writeFileSync(step, '#!/bin/sh\necho "checked $CSLB_NODE"\n', { mode: 0o755 });
      const cslb = standaloneCommand(simulator, labs.folder, (ms) => clock.advance(ms));
      const stalled = await cslb(`reboot pve1 --yes --after-reboot ${step}`);
      expect(stalled.code, stalled.text).to.equal(3);
      expect(stalled.text).to.include('--retry` with your --after-reboot').and.not.include('spec.');
      const states = join(labs.folder, 'state/cslb');
      for (const file of readdirSync(states))
        expect(readFileSync(join(states, file), 'utf8')).to.not.include('private-step');

      simulator.control.repairNode('pve1');
      const [, words = ''] = /^ {2}cslb (.* --retry .*)$/m.exec(stalled.stdout) ?? [];
      const { code, text } = await cslb(words);
      expect(code, text).to.equal(0);
      expect(text).to.include('checked pve1');
    } finally {
      await simulator.stop();
    }
  });
});
