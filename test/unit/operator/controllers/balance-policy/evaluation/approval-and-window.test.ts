import { expect } from 'chai';
import { APPROVE, STOPPED } from '../../../../../../src/api/resource.ts';
import { conditionOf, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld } from '../../../../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const NIGHTLY = { schedule: '0 6 * * *', duration: '2h' };
/** The guests whose migrations balance the cluster, in the plan's order. */
const WHOLE_JOB = [100, 200, 101, 201, 102];

/** Makes a plan at midnight, from which all hours count. By default, it can be approved for 24 hours. */
async function planAtMidnight(own: object = {}) {
  const world = createPolicyWorld();
  const start = world.clock.now();
  const spec = { mode: 'Approve', interval: '5h', windows: [NIGHTLY], ...own };
  world.apply('lab', { spec });
  await world.run(60_000);
  const plan = () => world.policy().status?.plan;
  const id = plan()?.id ?? expect.fail('There is no plan.');
  const msUntil = (hour: number) => start + hour * HOUR - world.clock.now();
  return {
    ...{ world, spec, id, plan },
    timeAt: (hour: number) => new Date(start + hour * HOUR).toISOString().replace('.000', ''),
    runUntil: (hour: number) => world.run(msUntil(hour)),
    async stayDownUntil(hour: number) {
      await world.clock.advance(msUntil(hour));
      world.restart();
    },
    approve: (others = {}) => world.apply('lab', { annotations: { [APPROVE]: id, ...others } }),
    withdraw: () => world.apply('lab', { removedAnnotation: APPROVE }),
    moved: () => world.proxmox.requests.map(({ vmid }) => vmid),
  };
}

describe('a plan for approval with migration windows', () => {
  it('runs in the next window after approvalTimeout, also if the operator restarts meanwhile @extended', async () => {
    const { world, id, plan, timeAt, runUntil, approve, moved } = await planAtMidnight();
    await runUntil(18);
    approve();
    await runUntil(26);
    world.restart();
    await runUntil(29.9);
    expect(plan()).to.include({ id, approvedUntil: timeAt(32) });
    expect(moved()).to.deep.equal([]);
    await runUntil(30.1);

    expect(moved()).to.deep.equal(WHOLE_JOB);
  });

  it('keeps its approval if its guests stop for three minutes before the window @extended', async () => {
    const windows = [{ schedule: '12 0 * * *', duration: '1h' }];
    const { world, runUntil, approve, moved } = await planAtMidnight({ windows, interval: '1m' });
    approve();
    for (const status of ['stopped', 'running']) {
      for (const vmid of WHOLE_JOB) Object.assign(world.proxmox.guests.get(vmid) ?? {}, { status });
      await world.run(180_000);
    }
    await runUntil(0.25);
    expect(moved()).to.deep.equal(WHOLE_JOB);
  });

  for (const [what, window, opens] of [
    ['a weekly window', { schedule: '0 6 * * 3', duration: '2h' }, 6 * 24 + 6],
    ['a window that consists of many short ones', { schedule: '* 6-7 * * *', duration: '1m' }, 6],
  ] as const) {
    it(`keeps its approval until ${what}`, async () => {
      const spec = { windows: [window], interval: '24h', approvalTimeout: '1h' };
      const { runUntil, approve, moved } = await planAtMidnight(spec);
      approve();
      await runUntil(opens - 0.1);
      expect(moved()).to.deep.equal([]);
      await runUntil(opens + 0.1);

      expect(moved()).to.deep.equal(WHOLE_JOB);
    });
  }

  it('runs in the following window if it was approved in a window in which it could not start @extended', async () => {
    const { runUntil, approve, moved } = await planAtMidnight({ stabilization: { window: '10h' } });
    await runUntil(7);
    approve();
    await runUntil(30.1);

    expect(moved()).to.deep.equal(WHOLE_JOB);
  });

  it('does not run if the approval comes after approvalTimeout, but before the plan is replaced', async () => {
    const { world, id, plan, runUntil, approve, moved } = await planAtMidnight({ approvalTimeout: '1h' });
    await runUntil(2);
    expect(plan()?.id).to.equal(id);
    approve();
    await runUntil(3);
    expect(messageOf(world, 'Ready')).to.include(
      `The last approval is ignored, because '${id}' is not this plan's ID.`,
    );
    await runUntil(9);

    expect(moved()).to.deep.equal([]);
  });

  it('is replaced once its window has passed unused, so that a new plan can be approved for the next', async () => {
    const { id, plan, runUntil, stayDownUntil, approve, moved } = await planAtMidnight();
    approve();
    await runUntil(5);
    await stayDownUntil(9);
    await runUntil(9.1);
    expect(plan()?.id).to.be.a('string').and.not.equal(id);
    await runUntil(33);

    expect(moved()).to.deep.equal([]);
  });

  it('outlasts an unused window if another opens within approvalTimeout @extended', async () => {
    const { runUntil, stayDownUntil, approve, moved } = await planAtMidnight({ approvalTimeout: '48h' });
    approve();
    await runUntil(5);
    await stayDownUntil(9);
    await runUntil(30.1);

    expect(moved()).to.deep.equal(WHOLE_JOB);
  });

  it('is replaced at once if its approval is removed after approvalTimeout', async () => {
    const { id, plan, runUntil, approve, withdraw, moved } = await planAtMidnight({ approvalTimeout: '1h' });
    approve();
    await runUntil(2);
    withdraw();
    await runUntil(2.1);
    expect(plan()?.id).to.not.equal(id);
    approve();
    await runUntil(9);

    expect(moved()).to.deep.equal([]);
  });

  it('can be approved again for a later window after its approval was removed @extended', async () => {
    const { world, id, plan, runUntil, approve, withdraw, moved } = await planAtMidnight();
    approve();
    await runUntil(1);
    withdraw();
    await runUntil(1.1);
    expect(messageOf(world, 'Ready')).to.include(`Plan ${id} waits for approval`);
    expect(plan()).to.not.have.property('approvedUntil');
    await runUntil(18);
    expect(moved()).to.deep.equal([]);
    approve();
    await runUntil(30.1);

    expect(moved()).to.deep.equal(WHOLE_JOB);
  });

  it('brings no evaluation forward once its run has used the approval up', async () => {
    const { world, runUntil, approve, moved } = await planAtMidnight();
    approve();
    await world.run(7 * HOUR, () => moved().length > 0);
    const due = world.policy().status?.nextEvaluationTime ?? expect.fail('No evaluation is due.');
    await runUntil(7);

    expect(world.policy().status?.nextEvaluationTime).to.equal(due);
  });

  it('loses its approval when the policy is suspended and resumed', async () => {
    const { world, spec, runUntil, approve, moved } = await planAtMidnight();
    approve();
    await runUntil(1);
    world.apply('lab', { spec: { ...spec, suspend: true } });
    await runUntil(2);
    world.apply('lab', { spec });
    await runUntil(9);

    expect(moved()).to.deep.equal([]);
  });

  it('does not run a day later if the policy was stopped throughout its window', async () => {
    const { world, timeAt, runUntil, approve, moved } = await planAtMidnight();
    approve({ [STOPPED]: timeAt(0) });
    await runUntil(9);
    world.apply('lab', { removedAnnotation: STOPPED });
    await runUntil(31);

    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
    expect(moved()).to.deep.equal([]);
  });

  it('has a policy that says whether it is stopped or suspended', async () => {
    const { world, spec, timeAt } = await planAtMidnight();
    world.apply('lab', { spec: { ...spec, suspend: true } });
    await world.run(60_000);
    expect(messageOf(world, 'Ready')).to.include('The policy is suspended');
    const stopped = await planAtMidnight();
    stopped.approve({ [STOPPED]: timeAt(0) });
    await stopped.world.run(60_000);
    expect(messageOf(stopped.world, 'Ready')).to.include('The policy is stopped');
  });

  it('does not run if the cluster no longer needs it when the window opens @extended', async () => {
    const { world, runUntil, approve, moved } = await planAtMidnight({ approvalTimeout: '1h' });
    approve();
    await runUntil(5.9);
    for (const guest of world.proxmox.guests.values()) Object.assign(guest, { status: 'stopped' });
    await runUntil(9);

    expect(moved()).to.deep.equal([]);
  });

  it('is described in Ready as approved or as waiting for approval while no window is open', async () => {
    const { world, id, timeAt, runUntil, approve } = await planAtMidnight();
    const closed = `No window is open. The next one opens at ${timeAt(6)}. Plan ${id}`;
    expect(conditionOf(world, 'Ready')).to.equal('True OutsideWindow');
    expect(messageOf(world, 'Ready'))
      .to.include(
        `Plan ${id} waits for approval until ${timeAt(24)}. Once approved, it can run in the window that opens at ${timeAt(6)}.`,
      )
      .and.include(`To approve plan ${id}, run: `)
      .and.include(`${APPROVE}=${id}`);
    approve();
    await runUntil(0.1);

    expect(conditionOf(world, 'Ready')).to.equal('True OutsideWindow');
    expect(messageOf(world, 'Ready')).to.include(`${closed} is approved`).and.not.include(APPROVE);
  });

  it('is not mentioned in Ready if the policy is automatic or plans no migration', async () => {
    for (const spec of [{ mode: 'Automatic' }, { exclusions: { types: ['qemu', 'lxc'] } }]) {
      const { world } = await planAtMidnight(spec);
      expect(messageOf(world, 'Ready')).to.include('No window is open.').and.not.include('approv');
    }
  });
});
