// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../../../src/resources/kinds.ts';
import {
  FROM_GIT,
  POLICY_WORK,
  REBOOT_WORK,
  type StopWorld,
  stopWorlds,
  type Work,
} from '../../support/maintenance/stop-world.ts';
import { searchUnless } from '../../support/properties/searches.ts';

describe('an object that a GitOps tool creates again', () => {
  const open = stopWorlds();

  async function stopped(work: Work, metadata: object = FROM_GIT): Promise<StopWorld> {
    const world = await open();
    await world.createStopped(work, metadata);
    return world;
  }

  async function suspended(): Promise<StopWorld> {
    const world = await open();
    world.killOperator();
    await world.create(REBOOT_WORK, {}, FROM_GIT);
    await world.type('suspend --maintenance work');
    world.startOperator();
    await world.passMinutes(0.5);
    return world;
  }

  async function recreate(world: StopWorld, work: Work, metadata: object = FROM_GIT): Promise<void> {
    await world.remove(work);
    await world.create(work, {}, metadata);
  }

  const readCluster = async ({ client, namespace }: StopWorld) =>
    (await client.get<StoredCluster>(PVE_CLUSTERS, namespace, 'lab', NEVER_ABORTED)) ??
    expect.fail('The PveCluster is gone.');

  async function recreateCluster(world: StopWorld): Promise<void> {
    const { apiVersion, kind, spec, metadata } = await readCluster(world);
    const cluster = { apiVersion, kind, spec, metadata: { name: 'lab', namespace: world.namespace } };
    await world.client.delete(PVE_CLUSTERS, metadata, NEVER_ABORTED);
    await world.passMinutes(1);
    await world.client.create(PVE_CLUSTERS, cluster, NEVER_ABORTED);
  }

  for (const work of [REBOOT_WORK, POLICY_WORK]) {
    it(`stays stopped as a ${work.title} through two deletions, until resume --all${searchUnless(work === REBOOT_WORK)}`, async () => {
      const world = await stopped(work);
      for (const _ of ['first', 'second']) {
        await recreate(world, work);
        expect(await world.startsWork()).to.equal(false);
      }
      await world.type('resume --all');
      expect(await world.startsWork()).to.equal(true);
      expect((await readCluster(world)).status).to.not.have.property('stops');
    });

    it(`stays stopped as a ${work.title} if the operator is down meanwhile, until the status's command${work === POLICY_WORK ? ' @core' : ''}`, async () => {
      const world = await stopped(work);
      world.killOperator();
      await recreate(world, work);
      world.startOperator();
      expect(await world.startsWork()).to.equal(false);

      const { message = '' } = (await world.read(work)).status?.suspension ?? {};
      const [, name = '', value] = /To resume: kubectl annotate .* (\S+)=(\S+)$/.exec(message) ?? [];
      await world.patch(work.kind, 'work', { metadata: { annotations: { [name]: value } } });
      world.killOperator();
      world.startOperator();
      expect(await world.startsWork()).to.equal(true);
    });

    it(`works at once as a ${work.title} if its stop has ended before the deletion${searchUnless(work === POLICY_WORK)}`, async () => {
      const world = await stopped(work);
      await world.remove(work);
      await world.create(work, { suspend: true }, FROM_GIT);
      await world.passMinutes(0.1);
      await world.type('resume --all');
      await recreate(world, work);
      expect(await world.startsWork()).to.equal(true);
    });
  }

  it('stays stopped if its PveCluster is created again too, also after a later restart', async () => {
    const world = await stopped(POLICY_WORK);
    await world.remove(POLICY_WORK);
    await recreateCluster(world);
    await world.create(POLICY_WORK, {}, FROM_GIT);
    expect(await world.startsWork()).to.equal(false);

    world.killOperator();
    await recreate(world, POLICY_WORK);
    world.startOperator();
    expect(await world.startsWork()).to.equal(false);
  });

  it('stays stopped if its PveCluster is created again after the deletion and a restart', async () => {
    const world = await stopped(POLICY_WORK);
    await world.remove(POLICY_WORK);
    world.killOperator();
    world.startOperator();
    await world.passMinutes(0.5);
    await recreateCluster(world);
    await world.create(POLICY_WORK, {}, FROM_GIT);
    expect(await world.startsWork()).to.equal(false);
  });

  for (const [when, before, after] of [
    ['before a stop', [], ['stop --all']],
    ['during a stop', ['stop --all'], []],
  ] as const) {
    it(`keeps the suspension of kubectl cslb suspend after resume --all, if it is deleted ${when}`, async () => {
      const world = await suspended();
      for (const words of before) await world.type(words);
      await world.passMinutes(0.1);
      world.killOperator();
      await recreate(world, REBOOT_WORK);
      world.startOperator();
      await world.passMinutes(0.5);
      for (const words of after) await world.type(words);
      expect(await world.type('resume --all')).to.match(/keeps\s+its\s+own\s+suspension/);
      expect(await world.startsWork()).to.equal(false);
      await world.type('resume --maintenance work');
      expect(await world.startsWork()).to.equal(true);
    });
  }

  it('keeps the suspension of kubectl cslb suspend through a stop with plain kubectl, and its end', async () => {
    const world = await suspended();
    await recreate(world, REBOOT_WORK);
    for (const value of ['2026-01-05T12:00:00Z', null]) {
      await world.passMinutes(0.1);
      const annotations = { 'pve-cslb.io/stopped': value };
      await world.patch(REBOOT_WORK.kind, 'work', { metadata: { annotations } });
    }
    expect(await world.startsWork()).to.equal(false);
  });

  it('is resumed by its name after a further stop', async () => {
    const world = await stopped(POLICY_WORK);
    await recreate(world, POLICY_WORK);
    await world.passMinutes(0.1);
    await world.type('stop --all');
    await world.type('resume work');
    expect(await world.startsWork()).to.equal(true);
  });

  it('works at once if a person has created it instead', async () => {
    const world = await stopped(REBOOT_WORK, {});
    await recreate(world, REBOOT_WORK, {});
    expect(await world.startsWork()).to.equal(true);
  });

  it('stays stopped after more stopped objects were deleted than the PveCluster can list', async () => {
    const world = await open();
    const annotations = { ...FROM_GIT.annotations, 'pve-cslb.io/stopped': '2026-01-05T12:00:00Z' };
    for (let index = 0; index <= 32; index += 1) {
      const { metadata } = await world.create(POLICY_WORK, {}, { name: `old-${index}`, annotations });
      await world.pass(100);
      await world.client.delete(POLICY_WORK.kind, metadata, NEVER_ABORTED);
    }
    await world.create(POLICY_WORK, {}, { annotations });
    await world.passMinutes(0.1);
    expect((await readCluster(world)).status?.stops).to.have.lengthOf(32);
    world.killOperator();
    await recreate(world, POLICY_WORK);
    world.startOperator();
    expect(await world.startsWork()).to.equal(false);
  });
});
