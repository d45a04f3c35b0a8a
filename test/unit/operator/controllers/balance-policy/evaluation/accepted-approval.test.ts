import { expect } from 'chai';
import { APPROVE } from '../../../../../../src/api/resource.ts';
import { acceptApproval } from '../../../../../../src/policy/evaluation/approval.ts';
import type { Policy } from '../../../../../../src/policy/policy.ts';
import { byOperator } from '../../../../../support/guards/balancers.ts';
import { lockByCommand } from '../../../../../support/guards/earlier-work.ts';

/** Returns a policy whose plan waits for a window, and the steps that can happen meanwhile. */
async function waitingPolicy() {
  const windows = [{ schedule: '0 12 * * *', duration: '1h' }];
  const { world, proxmox, run, status } = byOperator({ mode: 'Approve', interval: '1m', windows });
  await run(1);
  const { id } = status().plan ?? expect.fail('There is no plan.');
  return {
    run,
    approve: () => world.apply('lab', { annotations: { [APPROVE]: id } }),
    migrateForMaintenance() {
      lockByCommand(proxmox, 'pve6');
      proxmox.startForeign(601, 'pve5', { milliseconds: 600_000 });
    },
    hasItsPlan: () => status().plan?.id === id,
    isAccepted: () => status().acceptedApproval === id,
  };
}

describe('a waiting plan, while a maintenance migrates a guest,', () => {
  it('is replaced if its approval comes after the migration has begun', async () => {
    const policy = await waitingPolicy();
    policy.migrateForMaintenance();
    policy.approve();
    await policy.run(70);
    expect([policy.hasItsPlan(), policy.isAccepted()]).to.deep.equal([false, false]);
  });

  it('stays if its approval was accepted before the migration began', async () => {
    const policy = await waitingPolicy();
    policy.approve();
    await policy.run(70);
    policy.migrateForMaintenance();
    await policy.run(70);
    expect([policy.hasItsPlan(), policy.isAccepted()]).to.deep.equal([true, true]);
  });

  it('stays if nobody has approved the plan', async () => {
    const policy = await waitingPolicy();
    policy.migrateForMaintenance();
    await policy.run(70);
    expect([policy.hasItsPlan(), policy.isAccepted()]).to.deep.equal([true, false]);
  });
});

describe('acceptApproval', () => {
  for (const [situation, approved, suspend, acceptedApproval] of [
    ['an approved plan', true, false, '1-abc'],
    ['no plan without an approval', false, false, undefined],
    ['no plan of a suspended policy', true, true, undefined],
  ] as const) {
    it(`accepts ${situation}`, () => {
      const update = acceptApproval({ spec: { suspend } } as Policy, { id: '1-abc', approved });
      expect(update({}).acceptedApproval).to.equal(acceptedApproval);
    });
  }
});
