// @extended: It is slow.
import { expect } from 'chai';
import { type BalanceWorld, createBalanceWorld } from '../../support/commands/balance-world.ts';
import { type CrashPoint, callsUpTo } from '../../support/policies/killable-calls.ts';
import { sampledKills } from '../../support/properties/searches.ts';

/** Repeats the command as cron would, until a run completes and finds the cluster balanced. */
async function untilBalanced(crash?: CrashPoint): Promise<BalanceWorld> {
  const world = createBalanceWorld();
  if (crash) world.calls.crashAt(crash);
  for (let runs = 1; runs <= 5; runs += 1) {
    const result = await world.run();
    if (result && world.status.evaluation?.result === 'Balanced') return world;
  }
  throw new Error(`not balanced after a crash at ${JSON.stringify(crash)}`);
}

function movedGuests({ proxmox }: BalanceWorld): readonly number[] {
  return proxmox.tasks.map(({ vmid }) => vmid).toSorted();
}

describe('a killed run of cslb balance', () => {
  it('is settled by the next one, whichever call it was killed at @sampled', async () => {
    const undisturbed = await untilBalanced();
    expect(movedGuests(undisturbed)).to.have.lengthOf(2);
    expect(undisturbed.calls.count).to.be.above(30);
    for (const at of sampledKills(callsUpTo(undisturbed.calls.count), undisturbed.calls.writes)) {
      const world = await untilBalanced({ at, when: 'After' });
      const { migrations = [], history = [] } = world.status;
      const what = `crash at ${at}`;
      expect(world.violations, what).to.deep.equal([]);
      expect(movedGuests(world), what).to.deep.equal(movedGuests(undisturbed));
      expect(migrations, what).to.deep.equal([]);
      expect(history.flatMap(({ upid }) => upid ?? []).toSorted(), what).to.deep.equal(
        world.proxmox.tasks.map(({ upid }) => upid).toSorted(),
      );
    }
  });
});
