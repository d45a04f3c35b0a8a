// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { REBOOT_WORK, type StopWorld, stopWorlds } from '../../support/maintenance/stop-world.ts';

describe('a maintenance on a bad day', () => {
  const open = stopWorlds();
  const readyMessage = async (world: StopWorld) =>
    findCondition((await world.read(REBOOT_WORK)).status?.conditions, 'Ready')?.message;

  for (const [work, path, sentence] of [
    [
      'a reboot',
      '/status',
      'The work is stopped, and only this reboot is followed to its end. pve1 reboots.',
    ],
    ['a migration', '/migrate', 'The work is stopped, and only the migrations in flight are followed'],
  ] as const) {
    it(`says in Ready that it is stopped while it follows ${work}`, async () => {
      const world = await open();
      await world.create(REBOOT_WORK);
      const hasBegun = () =>
        world
          .simulator()
          .requests()
          .some((request) => request.method === 'POST' && request.path.endsWith(path));
      expect(await world.pass(3_600_000, hasBegun)).to.equal(true);
      await world.pass(1_000);
      expect(await readyMessage(world)).to.not.include('stopped');
      await world.type('stop --all');
      expect(await readyMessage(world)).to.include(sentence);
    });
  }

  it('lists no ended migration in the dry run of a drained node, and says once that node is off', async () => {
    const world = await open();
    expect(await world.type('drain pve2 --yes')).to.include('migrate live');
    expect(await world.type('drain pve2 --dry-run')).to.include('pve2 is drained.');
    world.simulator().control.setNodeOffline('pve2');
    await world.passMinutes(3);
    const text = await world.type('drain pve2 --dry-run');
    expect(text).to.include('pve2 is drained, and is off.');
    expect(text).to.not.match(/migrate live|fills memory/);
  });
});

describe('the dry run of cslb drain', () => {
  const open = patchNightLabs();

  it('says that a drained node is off, and does not call it blocked', async () => {
    const { cslb, control, clock } = await open(ordinaryCluster([vm(100, 'pve1', 4), vm(300, 'pve3', 4)]));
    await cslb('drain pve3 --yes');
    expect((await cslb('drain pve3 --dry-run')).text).to.not.include('is off');
    control.setNodeOffline('pve3');
    await clock.advance(180_000);
    expect((await cslb('drain pve3 --dry-run')).text)
      .to.include('pve3 is drained, and is off.')
      .and.not.include('Blocked');
  });
});
