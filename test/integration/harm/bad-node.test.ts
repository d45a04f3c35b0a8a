import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { balancingWorlds } from '../../support/maintenance/balancing-world.ts';
import { guestsOn, type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const ONBOOT = { config: { onboot: 1 } };
const DRAIN = { action: 'Drain', nodes: ['pve1'] };
const KILLS_ARRIVALS = { effect: 'crash', when: 'arrival', node: 'pve3', after: '1m' } as const;

/** Lets time pass, while a script starts each guest that has been stopped for this long. */
async function withStarter(world: HarmWorld, minutes: number, afterSeconds: number): Promise<void> {
  const started = new Set<object>();
  await world.minutes(minutes, () => {
    for (const harm of world.simulator.cluster.harms()) {
      if (started.has(harm) || world.clock.now() - harm.time < afterSeconds * 1_000) continue;
      started.add(harm);
      world.control.actAsUser(harm.vmid, 'start');
    }
    return false;
  });
}

describe('a policy that fills a node which harms its arrivals', () => {
  const open = balancingWorlds();

  for (const [effect, state, command] of [
    ['crash', 'Stopped', 'qm start'],
    ['freeze', 'Frozen', 'qm reset'],
    ['hang', 'Frozen', 'qm reset'],
  ] as const) {
    it(`stalls at the second VM with the fault '${effect}', names both, and suggests \`${command}\`${effect === 'crash' ? '' : ' @extended'}${searchUnless(effect !== 'hang')}`, async () => {
      const world = await open();
      world.control.addHarm({ ...KILLS_ARRIVALS, effect });
      await world.untilHarmed();
      await world.minutes(6);

      const [first, second] = world.harmed();
      expect(world.harmed().map((guest) => `${guest.state} ${guest.node}`)).to.deep.equal([
        `${state} pve3`,
        `${state} pve3`,
      ]);
      expect(world.migrations()).to.have.lengthOf(2);
      expect(world.possiblyHarmed()).to.deep.equal([]);
      expect(world.policyStalled()).to.include({ reason: 'GuestHarmed' });
      expect(world.policyStalled()?.message)
        .to.contain(`\`${command} ${first?.vmid}\` on pve3`)
        .and.contain(String(second?.vmid));
      expect(world.policy().totals).to.deep.equal({ succeeded: 0, failed: 2 });
      expect(world.view().problems.map(({ kind }) => kind)).to.deep.equal(['GuestHarmed']);
    });
  }

  for (const seconds of [10, 60, 300]) {
    it(`loses two VMs although a script starts each of them after ${seconds} s @extended${searchUnless(seconds === 10)}`, async () => {
      const world = await open();
      world.control.addHarm(KILLS_ARRIVALS);
      await withStarter(world, 50, seconds);
      expect(world.victims()).to.have.lengthOf(2);
      expect(world.events('GuestHarmed')).to.not.deep.equal([]);
      expect(world.policyReady()?.message).to.match(/started again|pve3 receives no guests/);
    });
  }

  for (const [kind, traits] of [
    ['HA', HA],
    ['onboot', ONBOOT],
  ] as const) {
    for (const after of ['1m', '4m']) {
      it(`stalls if the node panics ${after} after an arrival of ${kind} VMs, and does not feed it after the harm is accepted @extended${searchUnless(kind === 'onboot' && after === '4m')}`, async () => {
        const world = await open(guestsOn(vm, [8, 8], traits));
        world.control.addHarm({ ...KILLS_ARRIVALS, effect: 'panic', after });
        await world.untilHarmed();
        await world.minutes(8);
        const sent = world.migrations().length;
        expect(world.down()).to.deep.equal([]);
        expect(world.harmed()).to.not.deep.equal([]);
        for (const guest of world.harmed())
          expect(guest).to.include({ state: 'Restarted', nodeWentDown: true });
        expect(world.policyStalled()?.message).to.contain('pve3 went down with it');
        expect(world.policy().hardToMigrate ?? []).to.deep.equal([]);

        world.accept(world.policyStalled()?.message);
        await world.minutes(12);
        expect(world.policyReady()?.message)
          .to.contain('pve3 receives no guests')
          .and.contain(
            '`kubectl annotate --overwrite --field-manager cslb -n lab bpol lab pve-cslb.io/retry-nodes="$(date)"`',
          );
        expect(
          world
            .migrations()
            .slice(sent)
            .filter(({ target }) => target === 'pve3'),
        ).to.deep.equal([]);
        expect(world.boots('pve3')).to.equal(1);
      });
    }
  }

  it('stalls if the node goes down after an arrival and stays off @extended', async () => {
    const world = await open();
    await world.minutes(30, () => world.watched().length > 0);
    world.control.setNodeOffline('pve3');
    expect(await world.untilHarmed(4)).to.equal(true);
    expect(world.harmed()[0]).to.include({ state: 'Stopped', nodeWentDown: true });
  });

  for (const [kind, traits] of [
    ['HA', HA],
    ['onboot', ONBOOT],
  ] as const) {
    it(`raises no alarm if an admin reboots the node in order after an arrival of ${kind} VMs @extended${searchUnless(kind === 'HA')}`, async () => {
      const world = await open(guestsOn(vm, [8, 8], traits), { maxMigrations: 1 });
      await world.minutes(30, () => world.watched().some(({ proven }) => proven));
      world.control.failBoot('pve3');
      world.control.reboot('pve3');
      const isListed = () => world.harmed().length + world.possiblyHarmed().length > 0;
      expect(await world.minutes(6, isListed)).to.equal(false);
      world.control.setNodeOnline('pve3');
      expect(await world.minutes(4, isListed)).to.equal(false);
    });
  }
});

describe('a maintenance that fills a node which harms its arrivals @extended', () => {
  const open = harmWorlds();

  it('tries one more VM, and no third, if a user starts each harmed VM without a repair', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [8, 13])), DRAIN);
    world.control.addHarm(KILLS_ARRIVALS);
    await withStarter(world, 40, 180);
    expect(world.victims()).to.have.lengthOf(2);
  });

  it('lists every VM that it has sent meanwhile if the harm comes after three minutes', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [4, 13])), DRAIN);
    world.control.addHarm({ ...KILLS_ARRIVALS, after: '3m' });
    await world.minutes(12);
    expect(world.victims()).to.have.lengthOf(4);
    expect(world.harmed().map(({ vmid }) => vmid)).to.have.members(world.victims());
    expect(world.stalled()?.reason).to.equal('GuestHarmed');
  });

  it('lists no VM and stays Complete if the harm comes after the ten minutes of the watch', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [4, 13])), DRAIN);
    world.control.addHarm({ ...KILLS_ARRIVALS, after: '15m' });
    await world.minutes(25);
    expect([world.victims().length, world.harmed(), world.isComplete()]).to.deep.equal([4, [], true]);
  });

  it('loses one VM on a node that took guests well an hour ago', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [8, 12])), { ...DRAIN, suspend: true });
    world.balance({ maxMigrationsPerDay: 1 });
    await world.minutes(60);
    expect(world.migrations().map(({ target }) => target)).to.deep.equal(['pve3']);
    world.control.addHarm(KILLS_ARRIVALS);
    world.edit({ suspend: false });
    await world.untilHarmed();
    await world.minutes(3);
    expect(world.victims()).to.have.lengthOf(1);
  });

  it('says why it waits for ten minutes if a VM has powered off on the target earlier', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [8, 12])), { ...DRAIN, suspend: true });
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    world.balance({ maxMigrationsPerDay: 1 });
    await world.untilListed(30);
    world.edit({ suspend: false });
    await world.minutes(6);
    const ready = findCondition(world.maintenance().status?.conditions, 'Ready');
    expect(ready).to.include({ status: 'True' });
    expect(ready?.message).to.contain('has run on pve3 for 10 minutes');
    await world.finish(30);
    expect(world.isComplete()).to.equal(true);
  });

  it('loses one VM to a kernel that freezes VMs, although a container has arrived well before it', async () => {
    const big = { memory: '8Gi', demand: { cpu: 0.5, memory: '6Gi' } };
    const containers = [1, 2, 3].map((at) => container(100 * at + 50, `pve${at}`, 8, big));
    const world = await open(outdatedCluster([...containers, ...guestsOn(vm, [4, 4, 4])]), {
      migration: { containers: 'Restart' },
    });
    world.control.addHarm({ effect: 'freeze', when: 'arrival', fromNextBoot: true, after: '30s' });
    await world.settle(60);
    expect(world.victims()).to.have.lengthOf(1);
    expect(world.rebooted()).to.have.lengthOf(1);
  });

  it('stalls at the first VM that powers itself off, because its next step is a reboot', async () => {
    const world = await open(outdatedCluster(guestsOn(vm, [2, 2, 2])));
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '3m', times: 1 });
    await world.settle(30);
    expect(world.stalled()).to.include({ reason: 'GuestHarmed' });
    expect(world.possiblyHarmed()).to.deep.equal([]);
  });

  for (const [make, action] of [
    [vm, 'reset'],
    [container, 'reboot'],
  ] as const) {
    it(`lists an HA guest that crashes after a user's ${action}, but not for that ${action} alone`, async () => {
      const spec = { ...DRAIN, migration: { containers: 'Restart' } };
      const world = await open(outdatedCluster(guestsOn(make, [1], HA)), spec);
      await world.finish(10);
      world.control.actAsUser(100, action);
      expect(await world.untilHarmed(1)).to.equal(false);
      world.control.harmGuest(100, 'crash');
      expect(await world.untilHarmed(2)).to.equal(true);
      expect(world.harmed()[0]).to.include({ state: 'Restarted' });
    });
  }
});
