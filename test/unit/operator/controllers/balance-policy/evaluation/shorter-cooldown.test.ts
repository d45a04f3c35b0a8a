import { expect } from 'chai';
import { formatTime } from '../../../../../../src/lib/timestamp.ts';
import { createPolicyWorld } from '../../../../../support/policies/policy-world.ts';

describe('the first evaluation after guestCooldown is set to 0s', () => {
  for (const [result, failures, held] of [
    ['frees a guest that has just migrated', 0, undefined],
    ['keeps the backoff of a guest whose migration has failed', 1, 1],
  ] as const) {
    it(result, async () => {
      const world = createPolicyWorld();
      world.apply('lab', { spec: { mode: 'DryRun' } });
      await world.run(5_000);
      const cooldowns = [{ vmid: 100, until: formatTime(world.clock.now() + 3_000_000), failures }];
      world.editStatus('lab', (status) => ({ ...status, cooldowns }));
      world.apply('lab', { spec: { mode: 'DryRun', stabilization: { guestCooldown: '0s' } } });
      await world.run(5_000);

      const { blocked = [], migrations = [] } = world.policy().status?.plan ?? {};
      expect(blocked.find(({ reason }) => reason === 'CoolingDown')?.count).to.equal(held);
      expect(migrations.some(({ vmid }) => vmid === 100)).to.equal(held === undefined);
    });
  }
});
