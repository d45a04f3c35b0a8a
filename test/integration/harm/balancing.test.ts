// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { balancingWorlds } from '../../support/maintenance/balancing-world.ts';
import { guestsOn } from '../../support/maintenance/harm-world.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RESTART = { migration: { containers: 'Restart' } };

describe('a policy that fills an empty node', () => {
  const open = balancingWorlds();

  for (const [effect, state, command] of [
    ['pause', 'Paused', 'qm resume'],
    ['io-error', 'IoError', 'qm resume'],
    ['lock', 'Locked', 'qm unlock'],
  ] as const) {
    it(`stalls after the simulated fault '${effect}' has harmed one VM, and suggests \`${command}\`${searchUnless(effect === 'pause')}`, async () => {
      const world = await open();
      world.control.addHarm({ effect, node: 'pve3', after: '1m' });
      await world.minutes(20);

      const [guest] = world.harmed();
      expect(world.harmed()).to.have.lengthOf(1);
      expect(guest).to.include({ state, node: 'pve3', target: 'pve3' });
      expect(world.migrations()).to.have.lengthOf(1);
      expect(world.policyStalled()).to.include({ reason: 'GuestHarmed' });
      expect(world.policyStalled()?.message)
        .to.contain(`migration from ${guest?.source} to pve3`)
        .and.contain(`\`${command} ${guest?.vmid}\` on pve3`);
      expect(world.policy().history?.map(({ outcome }) => outcome)).to.deep.equal(['Failed']);
      expect(world.policy().totals).to.deep.equal({ succeeded: 0, failed: 1 });
      expect(world.events('GuestHarmed').map(({ type }) => type)).to.include('Warning');
      expect(world.view().problems.map(({ kind }) => kind)).to.deep.equal(['GuestHarmed']);
      expect(world.view().headline).to.contain(String(guest?.vmid));
    });
  }

  it('lists a VM as possibly harmed if it crashes nine minutes after its migration, but not after eleven', async () => {
    const world = await open(guestsOn(vm, [12, 12]), { maxMigrations: 2, maxMigrationsPerDay: 2 });
    world.control.addHarm({ effect: 'crash', node: 'pve3', after: '11m', times: 1 });
    await world.untilMigrated();
    world.control.addHarm({ effect: 'crash', node: 'pve3', after: '9m', times: 1 });
    await world.minutes(16);
    expect(world.down()).to.have.lengthOf(2);
    expect(world.possiblyHarmed().map(({ vmid }) => vmid)).to.deep.equal([world.migrations()[1]?.vmid]);
  });

  it('keeps two VMs listed as harmed after HA has restarted them, until a user reboots them', async () => {
    const world = await open(guestsOn(vm, [12, 12], HA));
    world.control.addHarm({ effect: 'crash', node: 'pve3', when: 'arrival', after: '1m' });
    await world.minutes(25);
    expect(world.harmed().map(({ state }) => state)).to.deep.equal(['Restarted', 'Restarted']);
    expect(world.policyStalled()?.message).to.contain('A guest that powers itself off looks the same');
    expect(world.down()).to.deep.equal([]);
    expect(world.migrations()).to.have.lengthOf(2);

    for (const { vmid } of world.harmed()) world.control.actAsUser(vmid, 'reboot');
    expect(await world.minutes(5, () => world.policyStalled() === undefined)).to.equal(true);
    expect(world.harmed()).to.deep.equal([]);
  });

  for (const action of ['resume', 'stop'] as const) {
    it(`continues once a user has run the action '${action}' on the harmed VM${searchUnless(action === 'resume')}`, async () => {
      const world = await open();
      world.control.addHarm({ effect: 'pause', after: '1m', times: 1 });
      await world.untilHarmed();
      world.control.actAsUser(world.harmed()[0]?.vmid ?? 0, action);
      expect(await world.minutes(15, () => world.migrations().length > 1)).to.equal(true);
      expect(world.harmed()).to.deep.equal([]);
      expect(world.policyStalled()).to.equal(undefined);
    });
  }

  for (const [kind, make] of [
    ['VM', vm],
    ['container', container],
  ] as const) {
    it(`does not list a ${kind} as harmed if it stops after a user's shutdown has timed out${searchUnless(kind === 'VM')}`, async () => {
      const slow = { shutdown: '150s', demand: { cpu: 0.15, memory: '3Gi' } };
      const world = await open(guestsOn(make, [12, 12], slow), { ...RESTART, maxMigrations: 1 });
      await world.minutes(30, () => world.watched().length > 0);
      const vmid = world.watched()[0]?.vmid ?? 0;
      world.control.actAsUser(vmid, 'shutdown');
      expect(await world.untilListed(4)).to.equal(false);
      expect(world.guest(vmid)).to.include({ status: 'stopped' });
    });
  }

  it("keeps a VM with an I/O error listed as harmed after a user's shutdown has timed out", async () => {
    const world = await open(guestsOn(vm, [12, 12], { shutdown: '1h' }));
    world.control.addHarm({ effect: 'io-error', after: '10s' });
    await world.untilHarmed();
    world.control.actAsUser(world.harmed()[0]?.vmid ?? 0, 'shutdown');
    await world.minutes(2);
    expect(world.harmed().map(({ state }) => state)).to.deep.equal(['IoError']);
  });

  it('sends no second VM there if the first VM is paused again after a user has resumed it', async () => {
    const world = await open();
    world.control.addHarm({ effect: 'pause', node: 'pve3', after: '1m' });
    await world.untilHarmed();
    const [{ vmid } = { vmid: 0 }] = world.harmed();
    world.control.actAsUser(vmid, 'resume');
    await world.minutes(1);
    world.control.harmGuest(vmid, 'pause');
    await world.minutes(15);
    expect(world.harmed()).to.have.lengthOf(1);
    expect(world.migrations()).to.have.lengthOf(1);
  });

  it('sends no more guests to a node that harmed one, even after the harm is accepted, until a user sets retry-nodes', async () => {
    const world = await open(guestsOn(vm, [14, 6]));
    world.control.addHarm({ effect: 'pause', node: 'pve3', after: '1m' });
    await world.minutes(30, () => world.policyStalled() !== undefined);
    const toBrokenNode = () => world.migrations().filter(({ target }) => target === 'pve3');
    world.accept(world.policyStalled()?.message);
    await world.minutes(15);
    expect(world.policyStalled()).to.equal(undefined);
    expect(toBrokenNode()).to.have.lengthOf(1);

    const policy = world.api.read('BalancePolicy', 'lab/lab') ?? expect.fail('There is no policy.');
    world.api.put({ ...policy, metadata: { ...policy.metadata, annotations: { [RETRY_NODES]: 'now' } } });
    await world.minutes(20);
    // The annotation that accepted the first guest is still there.
    expect(toBrokenNode()).to.have.lengthOf(2);
    expect(world.policyStalled()).to.include({ reason: 'GuestHarmed' });
  });

  it('stays stalled if the annotation accept-harm gives a time in the future', async () => {
    const world = await open();
    world.control.addHarm({ effect: 'pause', after: '1m' });
    await world.untilHarmed();
    world.accept('pve soak pve-cslb.io/accept-harm=2999-01-01T00:00:00Z`');
    await world.minutes(2);
    expect(world.policyStalled()).to.include({ reason: 'GuestHarmed' });
  });

  it('lists a VM as harmed if it froze while the operator was down', async () => {
    const world = await open();
    world.control.addHarm({ effect: 'freeze', node: 'pve3' });
    await world.minutes(30, () => world.migrations().length > 0);
    world.operators.leader()?.kill();
    expect(await world.untilHarmed()).to.equal(true);
    expect(world.harmed()[0]).to.include({ state: 'Frozen' });
    await world.minutes(1, () => world.policyStalled() !== undefined);
    expect(world.policyStalled()?.message).to.match(
      /If the reset fails, run `qm stop \d+ && sleep 20 && qm start /,
    );
    expect(world.migrations()).to.have.lengthOf(2);
  });

  it('sends the second guest 90 seconds after the first has arrived, and the third at once', async () => {
    const world = await open();
    await world.minutes(30, () => world.migrations().length === 3);
    const [first, second, third] = world.migrations();
    const gapSeconds = (one: typeof first, next: typeof first) =>
      ((next?.startTime ?? 0) - (one?.endTime ?? 0)) / 1_000;
    expect(gapSeconds(first, second)).to.be.within(90, 100);
    expect(gapSeconds(second, third)).to.be.below(10);
  });

  it('stops reading the status of migrated guests once none is watched for harm any more', async () => {
    const world = await open(guestsOn(vm, [8, 8]));
    await world.untilMigrated();
    await world.minutes(30, () => world.migrations().length > 1 && world.watched().length === 0);
    const reads = () => world.simulator.requests().filter(({ path }) => path.endsWith('/status/current'));
    const last = reads().at(-1);
    await world.minutes(10);
    expect(last).to.not.equal(undefined);
    expect(reads().filter((request) => request.time > (last?.time ?? 0))).to.deep.equal([]);
  });

  describe('raises no alarm for a migrated guest', () => {
    type World = Awaited<ReturnType<typeof open>>;
    const byUser = (action: Parameters<World['control']['actAsUser']>[1]) => (world: World, vmid: number) =>
      world.control.actAsUser(vmid, action);
    const CASES = [
      ['that a user stops', vm, {}, byUser('stop')],
      ['that a user reboots', vm, {}, byUser('reboot')],
      ['that a user pauses', vm, {}, byUser('pause')],
      ['that a user hibernates', vm, {}, byUser('hibernate')],
      ['that is a container and is rebooted by a user', container, {}, byUser('reboot')],
      ['that a user stops through HA', vm, HA, byUser('shutdown')],
      ['that HA manages and a user reboots', vm, HA, byUser('reboot')],
      ['that HA manages and nobody touches', container, HA, () => undefined],
      ['that has no balloon driver', vm, { config: { balloon: 0 } }, () => undefined],
      [
        'that a backup stops',
        container,
        {},
        (world: World, vmid: number) => world.control.backup(vmid, 90_000, 'stop'),
      ],
      [
        'that a backup restarts',
        vm,
        {},
        (world: World, vmid: number) => world.control.backup(vmid, 90_000, 'stop'),
      ],
      ['that is deleted', vm, {}, (world: World, vmid: number) => world.control.removeGuest(vmid)],
    ] as const;

    const SEARCHES: readonly (typeof CASES)[number][0][] = [
      'that a user stops',
      'that a user reboots',
      'that HA manages and nobody touches',
      'that is deleted',
    ];

    for (const [title, make, more, act] of CASES) {
      it(`${title}${searchUnless(!SEARCHES.includes(title))}`, async () => {
        const guests = guestsOn(make, [8, 8], { ...more, demand: { cpu: 0.15, memory: '3Gi' } });
        const world = await open(guests, RESTART);
        await world.minutes(30, () => world.watched().length > 0);
        await world.minutes(0.5);
        act(world, world.watched()[0]?.vmid ?? 0);
        expect(await world.untilListed(8)).to.equal(false);
        expect(world.migrations().length).to.be.above(1);
      });
    }

    it('that cannot be read, but sends no other guest to the same node', async () => {
      const world = await open();
      await world.minutes(30, () => world.watched().length > 0);
      const path = new RegExp(`/${world.watched()[0]?.vmid}/status/current$`);
      const effect = { kind: 'answer', status: 500, reason: 'got timeout', body: '{"data":null}' } as const;
      world.control.addFault({ matches: { method: 'GET', path }, times: 1_000_000, effect });
      expect(await world.untilListed(12)).to.equal(false);
      expect(world.migrations()).to.have.lengthOf(1);
    });
  });
});
