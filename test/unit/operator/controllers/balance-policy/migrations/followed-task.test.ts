import { expect } from 'chai';
import {
  expectConsistentRecord,
  history,
  inFlight,
  isBalanced,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import { createSerialPolicyWorld } from '../../../../../support/policies/serial-policy-world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

describe('a migration that the operator follows', () => {
  it("gets its outcome from the guest's location if Proxmox no longer lists its task", async () => {
    const world = createSerialPolicyWorld();
    await world.run(5_000);
    world.proxmox.pruned.add(world.proxmox.tasks[0]?.upid ?? '');
    await world.run(1_000);
    expect(outcomes(world)).to.deep.equal([]);
    world.proxmox.unreachable.add('pve1');
    await world.run(30_000);
    expect(inFlight(world)).to.have.lengthOf(1);
    expect(world.policy().status).to.include({ inFlight: 1 });
    world.proxmox.unreachable.delete('pve1');
    await world.run(3_000);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(world.policy().status).to.include({ inFlight: inFlight(world).length });
  });

  it('becomes Overdue even while its node does not respond, and the read error is logged only once', async () => {
    const world = createSerialPolicyWorld({
      migration: { timeout: '5m', concurrency: { total: 1, perNode: 1 } },
    });
    world.proxmox.course(100, { milliseconds: 30 * MINUTE_MS });
    await world.run(10_000);
    world.proxmox.unreachable.add('pve1');
    await world.run(10 * MINUTE_MS);
    expect(inFlight(world).map(({ state }) => state)).to.deep.equal(['Overdue']);
    const lines = world.logger.lines.filter(({ message }) => message === 'Could not follow migration');
    expect(lines).to.have.lengthOf(1);
    world.proxmox.unreachable.delete('pve1');
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });

  it('is asked about every five seconds, although each attempt fails the reconcile', async () => {
    const world = createSerialPolicyWorld();
    await world.run(5_000);
    world.proxmox.fail('readTask', 'Forbidden', 12);
    await world.run(MINUTE_MS + 10_000);
    expect(outcomes(world)[0]).to.equal('100 Succeeded');
  });

  for (const [exitStatus, moves, outcome] of [
    ['migration problems', true, 'Succeeded'],
    ['migration problems', false, 'Failed'],
    ['unexpected status', true, 'Succeeded'],
    ['unexpected status', false, 'Failed'],
    ['WARNINGS: 2', true, 'Succeeded'],
    ['interrupted by signal', false, 'Failed'],
  ] as const) {
    it(`gets the outcome ${outcome} if its task ended with '${exitStatus}' and the guest is on the ${moves ? 'target' : 'source'}`, async () => {
      const world = createSerialPolicyWorld();
      world.proxmox.course(100, { exitStatus, moves });
      await world.run(40_000);
      expect(outcomes(world)[0]).to.equal(`100 ${outcome}`);
    });
  }
});

describe('a migration whose target has died', () => {
  for (const exitStatus of ['migration problems', 'unexpected status']) {
    it(`counts as failed if its task ended with '${exitStatus}', although the target cannot be asked`, async () => {
      const world = createSerialPolicyWorld();
      world.proxmox.course(100, { exitStatus, moves: false });
      await world.run(5_000);
      world.proxmox.unreachable.add(inFlight(world)[0]?.target ?? '');
      await world.run(40_000);
      expect(outcomes(world)[0]).to.equal('100 Failed');
      expect(history(world).at(-1)?.message).to.contain('The guest stayed on its source node (running)');
      expectConsistentRecord(world);
    });
  }
});
