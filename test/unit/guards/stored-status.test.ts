import { expect } from 'chai';
import { APPROVE } from '../../../src/api/resource.ts';
import { byOperator, storeWatch } from '../../support/guards/balancers.ts';
import { harmedGuest, incidents, operatorTime } from '../../support/guards/earlier-work.ts';
import {
  atFirstRequest,
  BOTH,
  FIRST,
  NODE_COUNT,
  ONLY_FIRST,
  showNode,
  using,
  WITHOUT_PVE4,
} from '../../support/guards/small-cluster.ts';

/** What a policy stores decides what its later evaluations may request. */

describe('the status after an evaluation', () => {
  it('has no empty lists, and nothing of an approval that nobody has given', async () => {
    const { proxmox, run, status } = byOperator();
    expect(await run(3)).to.deep.equal(BOTH);
    expect(status()).to.not.have.any.keys(
      ...['cooldowns', 'dailyMigrations', 'exemptMigrations', 'departures', 'failingTargets'],
      ...['movedBack', 'displaced', 'lastHandledApproval', 'exclusionWarningDigest'],
    );
    expect(status().plan).to.not.have.property('specDigest');
    expect(proxmox.calls).to.not.include('seesAllGuests');
  });

  for (const [situation, vmids, isSoon] of [
    ['no guest can leave', [101, 102, 103, 104], true],
    ['the plan relieves', [102, 103, 104], false],
  ] as const) {
    it(`schedules the next ${isSoon ? 'in a minute' : 'after the interval'} if an exchange has overfilled a node that ${situation}`, async () => {
      const exclusions = { ...ONLY_FIRST.exclusions, vmids };
      const { proxmox, remember, run, status } = byOperator({
        ...ONLY_FIRST,
        exclusions,
        mode: 'DryRun',
        interval: '30m',
      });
      showNode(proxmox, 'pve1', using(95));
      remember({ halfwayGuests: [{ vmid: 101, node: 'pve1' }] });
      const expected = operatorTime(proxmox, isSoon ? 60 : 1_800);
      await run(1);
      expect(status().nextEvaluationTime).to.equal(expected);
    });
  }

  for (const [mode, continues] of [
    ['Automatic', true],
    ['Approve', false],
  ] as const) {
    it(`${continues ? 'notes' : 'does not note'} that balancing goes on after a partial plan in the mode ${mode}`, async () => {
      const { world, run, status } = byOperator({ mode, strategy: 'Optimize', maxMigrations: 1 });
      await run(1);
      world.apply('lab', { annotations: { [APPROVE]: status().plan?.id ?? '' } });
      expect(await run(1)).to.have.lengthOf(1);
      expect('balancingSince' in status()).to.equal(continues);
    });
  }

  it('keeps a displaced guest, and drops counts of migrations that are older than a day', async () => {
    const { proxmox, remember, run, status } = byOperator({ mode: 'DryRun' });
    const counts = [{ time: operatorTime(proxmox, -200_000), count: 1 }];
    const displaced = [{ vmid: 101, home: 'pve4', ties: ['BackupJob' as const], maintenanceUid: 'deleted' }];
    remember({ dailyMigrations: counts, exemptMigrations: counts, displaced });
    await run(1);
    expect(status()).to.deep.include({ dailyMigrations: [], exemptMigrations: [], displaced });
  });

  for (const [situation, seesAllGuests] of [
    ['forgets a displaced guest that is deleted', true],
    ['keeps a displaced guest that may only be hidden from the token', false],
  ] as const) {
    it(situation, async () => {
      const { proxmox, remember, run, status } = byOperator({ mode: 'DryRun' });
      proxmox.hidesGuests = !seesAllGuests;
      remember({ displaced: [{ vmid: 999, home: 'pve4', ties: ['BackupJob'], maintenanceUid: 'deleted' }] });
      await run(1);
      expect((status().displaced ?? []).map(({ vmid }) => vmid)).to.deep.equal(seesAllGuests ? [] : [999]);
    });
  }
});

describe('a plan that awaits approval', () => {
  it('does not run after a change of the spec, if an older operator has stored it without a digest', async () => {
    const { world, run, status } = byOperator({ mode: 'Approve' });
    await run(1);
    const { specDigest: _, ...plan } = status().plan ?? expect.fail('There is no plan.');
    world.editStatus('lab', (stored) => ({ ...stored, plan }));
    world.apply('lab', { spec: { mode: 'Approve', maxMigrations: 1 }, annotations: { [APPROVE]: plan.id } });
    expect(await run(1)).to.deep.equal([]);
  });

  it('keeps its approval until its window opens', async () => {
    const windows = [
      { schedule: '59 23 * * *', duration: '2m' },
      { schedule: '2 0 * * *', duration: '1h' },
    ];
    const { world, run, status } = byOperator({ mode: 'Approve', windows });
    await run(61);
    world.apply('lab', { annotations: { [APPROVE]: status().plan?.id ?? '' } });
    expect(await run(1)).to.deep.equal([]);
    expect(status()).to.not.have.property('lastHandledApproval');
    expect(await run(60)).to.deep.equal(BOTH);
  });

  it('is withdrawn once the cluster has been balanced for five minutes @extended', async () => {
    const { proxmox, run, status } = byOperator({ mode: 'Approve', interval: '10s' });
    await run(1);
    expect(status().activity).to.equal('AwaitingApproval');
    for (let node = 1; node <= NODE_COUNT; node += 1)
      showNode(proxmox, `pve${node}`, { ...using(50), cpuUsedShare: 0.2, loadAverage: [3, 3, 3] });
    await run(290);
    expect(status().plan?.migrationCount).to.be.above(0);
    await run(32);
    expect(status().plan?.migrations ?? []).to.deep.equal([]);
  });

  it('is withdrawn once a guest is harmed', async () => {
    const { world, proxmox, run, status } = byOperator({ mode: 'Approve', interval: '10s' });
    await run(1);
    storeWatch(world, harmedGuest(proxmox));
    await run(12);
    expect(status()).to.include({ activity: 'Stalled' }).and.not.have.property('plan');
  });
});

describe('a policy', () => {
  it('keeps its plan and its evaluation while its leadership is uncertain, and then goes on', async () => {
    const { world, proxmox, run, status } = byOperator();
    let isCertain = true;
    world.leadership = { isCertain: () => isCertain };
    atFirstRequest(proxmox, () => {
      isCertain = false;
    });
    expect(await run(1)).to.deep.equal([FIRST]);
    expect(status()).to.have.property('evaluation');
    expect(status().activity).to.not.equal('Stalled');
    isCertain = true;
    expect(await run(6)).to.deep.equal(BOTH);
  });

  it('gets no status if it is already being deleted', async () => {
    const { world, run, status } = byOperator();
    world.markDeleted();
    expect(await run(1)).to.deep.equal([]);
    expect(status()).to.deep.equal({});
  });

  it('records the outcome of a migration that was in flight when it was deleted', async () => {
    const { world, proxmox, run, status } = byOperator({ maxMigrations: 1 });
    proxmox.course(101, { milliseconds: 3_000 });
    await run(1);
    world.markDeleted();
    await run(5);
    expect(status().history?.[0]).to.include({ vmid: 101, outcome: 'Succeeded' });
  });

  it('keeps guests off a node that has harmed two guests, if nobody asks for a retry', async () => {
    const { proxmox, remember, run } = byOperator();
    remember({}, incidents(proxmox, 'pve4'));
    expect(await run(1)).to.deep.equal(WITHOUT_PVE4);
  });

  it('is Idle if the preflight checks have dropped its whole plan', async () => {
    const { proxmox, run, status } = byOperator();
    proxmox.fail('readGuest', 'NodeUnreachable', 2);
    expect(await run(0.5)).to.deep.equal([]);
    expect(status().activity).to.equal('Idle');
  });

  it("is not polled every two seconds while it only waits for users' migrations", async () => {
    const { world, proxmox, run } = byOperator();
    proxmox.startForeign(501, 'pve6');
    proxmox.startForeign(601, 'pve5');
    await run(1);
    const { reconciles } = world;
    expect(await run(7)).to.deep.equal([]);
    expect(world.reconciles).to.equal(reconciles);
  });
});
