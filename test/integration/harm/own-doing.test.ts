import { expect } from 'chai';
import { blocksOf } from '../../support/documentation/documented-blocks.ts';
import { balancingWorlds } from '../../support/maintenance/balancing-world.ts';
import { guestsOn, type HarmWorld } from '../../support/maintenance/harm-world.ts';
import { container, HA, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const CONTAINERS = { migration: { containers: 'Restart', localDisks: true } };
const FILLED = { demand: { cpu: 0.15, memory: '3Gi' } };
const MINUTE_MS = 60_000;

/** Lets time pass, and fails if the cluster is stalled at any moment. */
async function expectNoStall(world: HarmWorld, minutes: number, done = () => false): Promise<void> {
  await world.minutes(minutes, () => world.harmed().length > 0 || done());
  expect(world.harmed()).to.deep.equal([]);
  expect(world.policyStalled()).to.equal(undefined);
}

describe('a policy whose migrated guest may have stopped itself', () => {
  const open = balancingWorlds();

  it('names a VM that powers off, sends the next VM alone for ten minutes, and then goes on', async () => {
    const world = await open();
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    await world.minutes(30, () => world.possiblyHarmed().length > 0);
    const [{ vmid } = { vmid: 0 }] = world.possiblyHarmed();
    await expectNoStall(world, 30, () => world.migrations().length > 2);

    const [, second, third] = world.migrations();
    expect(((third?.startTime ?? 0) - (second?.endTime ?? 0)) / MINUTE_MS).to.be.within(10, 11);
    expect(world.events('GuestPossiblyHarmed').map(({ type }) => type)).to.deep.equal(['Warning', 'Warning']);
    expect(world.view().problems.map(({ kind, severity }) => `${kind} ${severity}`)).to.deep.equal([
      'GuestPossiblyHarmed Warning',
    ]);
    await expectNoStall(world, 10, () => world.policy().activity === 'Idle');
    const [shown = ''] = blocksOf('docs/guides/harmed-guests.md', 'text');
    const { name, source } = world.possiblyHarmed()[0] ?? {};
    const expected = shown
      .trim()
      .replaceAll('\n', ' ')
      .replaceAll('pve2', 'pve3')
      .replace('pve1', `${source}`);
    expect(world.policyReady()?.message).to.contain(
      expected.replaceAll('101', `${vmid}`).replace('web', `${name}`),
    );
    expect(world.policy().totals?.failed).to.equal(0);
    expect(world.policy().hardToMigrate?.map((entry) => entry.vmid)).to.deep.equal([vmid]);
  });

  it('starts no migration until the other migrated VMs have had their ten minutes @extended', async () => {
    const world = await open(guestsOn(vm, [12, 12]), { maxMigrations: 2, interval: '2m' });
    await world.minutes(30, () => world.watched().length === 2);
    const [first, second] = world.watched();
    world.control.harmGuest(first?.vmid ?? 0, 'power-off');
    expect(await world.minutes(8, () => world.policyReady()?.reason === 'Watching')).to.equal(true);
    expect(world.policyReady()).to.include({ status: 'True' });
    await expectNoStall(world, 20, () => world.migrations().length > 2);
    const pauseMs = (world.migrations()[2]?.startTime ?? 0) - Date.parse(second?.since ?? '');
    expect(pauseMs / MINUTE_MS).to.be.within(10, 14);
  });

  for (const [title, make, traits, effect] of [
    ['an HA VM that powers off and is started by HA', vm, HA, 'power-off'],
    ['a VM that takes three minutes to reboot itself', vm, { boot: '3m' }, 'self-reboot'],
    ['an HA container that powers off and is started by HA', container, HA, 'power-off'],
  ] as const) {
    it(`names ${title}, stalls nothing, and ends its entry @extended${searchUnless(make === vm)}`, async () => {
      const world = await open(guestsOn(make, [10, 8], { ...FILLED, ...traits }), CONTAINERS);
      world.control.addHarm({ effect, when: 'arrival', after: '3m', times: 1 });
      await expectNoStall(world, 30, () => world.possiblyHarmed().length > 0);
      expect(world.possiblyHarmed()).to.have.lengthOf(1);
      await expectNoStall(world, 20, () => world.possiblyHarmed().length === 0);
      expect(world.possiblyHarmed()).to.deep.equal([]);
      expect(world.policy().totals?.failed).to.equal(0);
    });
  }

  it('does not stall for an HA container that reboots itself @extended', async () => {
    const world = await open(guestsOn(container, [10, 8], { ...FILLED, ...HA }), CONTAINERS);
    world.control.addHarm({ effect: 'self-reboot', when: 'arrival', after: '1m', times: 1 });
    await expectNoStall(world, 20, () => world.migrations().length > 2);
    expect(world.migrations()).to.have.length.above(2);
  });

  it('balances containers with local disks although one of them ends its job after the migration @extended', async () => {
    const world = await open(guestsOn(container, [10, 8], { ...FILLED, ...ON_ZFS }), CONTAINERS);
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    await expectNoStall(world, 90, () => world.migrations().length > 3);
    expect(world.migrations().length).to.be.above(3);
    expect(world.possiblyHarmed().map(({ state }) => state)).to.deep.equal(['Stopped']);
  });

  for (const action of ['start', 'destroy', 'template', 'stop'] as const) {
    it(`ends the entry of a VM that has powered off after a user's action '${action}' @extended${searchUnless(action !== 'destroy')}`, async () => {
      const world = await open(guestsOn(vm, [12, 12]), { maxMigrations: 1, maxMigrationsPerDay: 1 });
      world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m' });
      await world.minutes(30, () => world.possiblyHarmed().length > 0);
      world.control.actAsUser(world.possiblyHarmed()[0]?.vmid ?? 0, action);
      await expectNoStall(world, 1);
      expect(world.possiblyHarmed()).to.deep.equal([]);
    });
  }

  it('dismisses a possibly harmed VM with the command that `kubectl cslb status` prints @extended', async () => {
    const world = await open();
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    await world.minutes(30, () => world.possiblyHarmed().length > 0);
    world.accept(world.view().problems[0]?.message);
    await expectNoStall(world, 1);
    expect(world.view().problems).to.deep.equal([]);
  });

  it('takes a second VM for possibly harmed too once a later arrival has passed its watch @extended', async () => {
    const world = await open();
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    await world.minutes(60, () => world.migrations().length > 2);
    world.control.addHarm({ effect: 'power-off', when: 'arrival', after: '1m', times: 1 });
    await expectNoStall(world, 5);
    expect(world.possiblyHarmed()).to.have.lengthOf(2);
  });

  it('does not move a VM for balance again after it has crashed at its migration and was started @extended', async () => {
    const using = (gib: number) => ({ demand: { cpu: 0.2, memory: `${gib}Gi` } });
    const tied = (vmid: number, node: string, gib: number) =>
      vm(vmid, node, 48, { ...using(gib), config: { hostpci0: '0000:01:00.0' } });
    const guests = [
      vm(100, 'pve1', 12, using(10)),
      tied(201, 'pve1', 36),
      tied(202, 'pve2', 28),
      tied(203, 'pve3', 28),
    ];
    const world = await open(guests, { stabilization: { guestCooldown: '1m' }, load: { window: '0s' } });
    world.control.addHarm({ effect: 'crash', when: 'arrival', after: '20s' });
    await world.minutes(30, () => world.possiblyHarmed().length > 0);
    world.control.actAsUser(100, 'start');
    // The appliance's new node now needs relief, and the third node has room.
    const isOnSecond = world.guest(100)?.node === 'pve2';
    world.control.setDemand(isOnSecond ? 202 : 203, { memory: 40 * 1024 ** 3 });
    world.control.setDemand(isOnSecond ? 203 : 202, { memory: 20 * 1024 ** 3 });
    await world.minutes(20);
    expect(world.migrations()).to.have.lengthOf(1);
    expect(JSON.stringify(world.api.all('GuestReport'))).to.contain('HardToMigrate');
  });
});
