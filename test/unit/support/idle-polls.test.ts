import { expect } from 'chai';
import { skippingIdlePolls } from '../../support/policies/idle-polls.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

/** Polls every 10 seconds for 10 minutes, and returns the seconds at which the reconciler was called. */
async function reconciledSeconds({ writeAt = -1, enqueueAt = -1 }) {
  const world = { clock: createVirtualClock(), api: { version: 1 } };
  const seconds: number[] = [];
  async function reconcile() {
    seconds.push(world.clock.monotonic() / 1_000);
    return { kind: 'RequeueAfter', milliseconds: 10_000 } as const;
  }
  const poll = skippingIdlePolls(reconcile, world, 600_000);
  for (let second = 0; second <= 600; second += 10) {
    if (second === writeAt) world.api.version += 1;
    await poll('lab', second === enqueueAt ? 'Change' : 'Timer');
    await world.clock.advance(10_000);
  }
  return seconds;
}

describe('skippingIdlePolls', () => {
  it('makes the first polls, then one at least every two minutes, and the last one', async () => {
    expect(await reconciledSeconds({})).to.deep.equal([
      0, 10, 20, 30, 40, 50, 70, 100, 150, 220, 330, 450, 570, 600,
    ]);
  });

  it('makes every poll again after a write', async () => {
    expect(await reconciledSeconds({ writeAt: 400 })).to.include.members([400, 410, 420]);
  });

  it('makes every poll again after the key was enqueued', async () => {
    expect(await reconciledSeconds({ enqueueAt: 400 })).to.include.members([400, 410, 420]);
  });
});
