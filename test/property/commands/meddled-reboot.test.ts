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
import { sampledRuns } from '../../support/properties/searches.ts';

const STEPS = { 'before-reboot': 'before', 'after-reboot': 'after', return: true };
const REBOOT_TIMEOUT_MS = 20 * 60_000;

describe('cslb reboot that is killed at any call, and in which a person then steps in,', function () {
  this.timeout(600_000);
  let anyCall: fc.Arbitrary<number>;

  before(async () => {
    const undisturbed = killableReboot();
    await undisturbed.run(STEPS);
    anyCall = fc.noBias(fc.integer({ min: 1, max: undisturbed.calls.count - 1 }));
  });

  it('leaves every guest running, or names it and fails, and takes the second step after each boot @sampled', async () => {
    await fc.assert(
      fc.asyncProperty(anyCall, meddling, async (at, acts) => {
        const night = killableReboot();
        await night.run(STEPS, at);
        // The command cannot know of a step if it was killed before it could write its state file again.
        const unnoted = night.steps.filter(({ isFollowedByWrite }) => !isFollowedByWrite);
        const intended = night.status().reboot?.node;
        const isUnsent = intended !== undefined && !night.proxmox.power.requests.join().includes(intended);
        const rebootedByHand = await meddle(night, night.status(), acts);
        const earlier = night.output().length;
        const code = await night.run(STEPS);
        const text = night.output().slice(earlier);
        expectRunningOrNamed(night.proxmox, code === 0, text);
        // A command that is killed just before its request, and stays away past the timeout, needs a retry.
        // After a month, it starts over instead.
        const isPastTimeout = acts.awayMs >= REBOOT_TIMEOUT_MS && acts.awayMs < MONTH_MS;
        if (isUnsent && rebootedByHand === undefined && isPastTimeout) {
          expect(code, text).to.equal(3);
          expect(text.replaceAll(/\s+/g, ' ')).to.include('it has not gone down');
          return;
        }
        const noted = night.steps.filter((step) => !unnoted.includes(step)).map((step) => step.text);
        const unpatched = NODES.filter((node) => !noted.some((step) => step.startsWith(`before ${node}`)));
        const named = NODES.filter((node) => text.includes(`Ended without your steps for ${node}`));
        expect([code, named], text).to.deep.equal([unpatched.length > 0 ? 3 : 0, unpatched]);
        expect([rebootedByHand], 'the node that a person has rebooted').to.include.members(unpatched);
        const seconds = night.steps.map(({ text: step }) => step).filter((step) => step.startsWith('after'));
        for (const node of NODES) expect(seconds.join(), text).to.include(node);
      }),
      { ...sampledRuns(40), endOnFailure: true },
    );
  });

  it('reboots no node a month later without a new yes, and does not succeed @sampled', async () => {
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
      { ...sampledRuns(20), endOnFailure: true },
    );
  });
});
