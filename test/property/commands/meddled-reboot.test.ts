// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { isOperatorError } from '../../../src/lib/errors.ts';
import { killableReboot, NODES } from '../../support/maintenance/killable-command.ts';
import {
  expectRunningOrNamed,
  MONTH_MS,
  meddle,
  meddling,
} from '../../support/maintenance/meddling-person.ts';

const STEPS = { 'before-reboot': 'before', 'after-reboot': 'after', return: true };

describe('cslb reboot that is killed at any call, and in which a person then steps in,', function () {
  this.timeout(600_000);
  let anyCall: fc.Arbitrary<number>;

  before(async () => {
    const undisturbed = killableReboot();
    await undisturbed.run(STEPS);
    anyCall = fc.noBias(fc.integer({ min: 1, max: undisturbed.calls.count - 1 }));
  });

  it('leaves every guest running, or names it and fails, and takes the second step after each boot', async () => {
    await fc.assert(
      fc.asyncProperty(anyCall, meddling, async (at, acts) => {
        const night = killableReboot();
        await night.run(STEPS, at);
        await meddle(night, night.status(), acts);
        const earlier = night.output().length;
        const code = await night.run(STEPS);
        const text = night.output().slice(earlier);
        expectRunningOrNamed(night.proxmox, code === 0, text);
        // A command that is killed just before its request, and stays away past the timeout, needs a retry.
        if (code === 3 && text.replaceAll(/\s+/g, ' ').includes('it has not gone down')) return;
        const firsts = night.steps.map(({ text: step }) => step).filter((step) => step.startsWith('before'));
        const unpatched = NODES.filter((node) => !firsts.join().includes(node));
        // A first step that has run counts as missing too, if the command was killed before it could note that.
        const namesUnpatched = acts.reboots && text.includes('Ended without your steps for');
        expect(code, text).to.equal(unpatched.length > 0 || namesUnpatched ? 3 : 0);
        for (const node of unpatched) expect(text).to.include(`Ended without your steps for ${node}`);
        const seconds = night.steps.map(({ text: step }) => step).filter((step) => step.startsWith('after'));
        for (const node of NODES) expect(seconds.join(), text).to.include(node);
      }),
      { numRuns: 40, endOnFailure: true },
    );
  });

  it('reboots no node a month later without a new yes, and does not succeed', async () => {
    await fc.assert(
      fc.asyncProperty(anyCall, meddling, async (at, acts) => {
        const night = killableReboot();
        await night.run(STEPS, at);
        await meddle(night, night.status(), { ...acts, awayMs: MONTH_MS });
        const requests = [...night.proxmox.power.requests];
        const earlier = night.output().length;
        const code = await night.run({ ...STEPS, yes: false }).catch((error: unknown) => {
          if (isOperatorError(error, 'Usage')) return 2;
          throw error;
        });
        const text = night.output().slice(earlier);
        expect(night.proxmox.power.requests, text).to.deep.equal(requests);
        expect(code, text).not.to.equal(0);
        expectRunningOrNamed(night.proxmox, false, text);
      }),
      { numRuns: 20, endOnFailure: true },
    );
  });
});
