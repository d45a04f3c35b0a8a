import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

describe('a programming error', () => {
  const bug = new TypeError('x is undefined');
  const fail = () => {
    throw bug;
  };

  it('fails the policy world if a reconciler throws it', async () => {
    const world = createPolicyWorld();
    world.apply();
    Object.assign(world.api, { get: fail });
    expect(await world.run(1_000).catch((error: unknown) => error)).to.equal(bug);
  });

  for (const kind of ['policy', 'maintenance']) {
    it(`fails the policy world if the reconciler of a ${kind} stores it in the status`, async () => {
      const world = createPolicyWorld();
      if (kind === 'policy') world.apply();
      else world.maintain();
      world.proxmox.onCall = fail;
      expect(await world.run(1_000).catch((error: unknown) => error)).to.equal(bug);
    });
  }

  it('is reported to the test if a command exits with it', async () => {
    const bugs: unknown[] = [];
    const io = recordedIo({ onBug: (each) => bugs.push(each) });
    await runCommandLine(['broken'], io, [{ name: 'broken', summary: '', load: fail }]);
    expect(String(bugs)).to.include(bug.message);
  });
});
