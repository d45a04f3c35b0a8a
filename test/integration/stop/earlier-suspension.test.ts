// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import {
  FROM_GIT,
  POLICY_WORK,
  REBOOT_WORK,
  type StopWorld,
  stopWorlds,
  type Work,
} from '../../support/maintenance/stop-world.ts';

/** The ways in which a user keeps work for later. */
const PARKINGS: Readonly<Record<string, (world: StopWorld, work: Work) => Promise<unknown>>> = {
  'its manifest': (world, work) => world.create(work, { suspend: true }),
  'a patch of an object from Git': (world, work) => world.create(work, { suspend: true }, FROM_GIT),
  async 'kubectl cslb suspend on an object from Git'(world, work) {
    world.killOperator();
    await world.create(work, {}, FROM_GIT);
    await world.type(`suspend ${work.selection}`);
    world.startOperator();
  },
};

describe('a stop and its end', () => {
  const open = stopWorlds();

  for (const work of [REBOOT_WORK, POLICY_WORK]) {
    for (const [how, park] of Object.entries(PARKINGS)) {
      const tier = work === REBOOT_WORK && how === 'its manifest' ? ' @core' : '';
      it(`keep a ${work.title} as it was, suspended by ${how}, also after a repeated stop${tier}`, async () => {
        const world = await open();
        await park(world, work);
        await world.passMinutes(0.5);
        const stored = async () => {
          const { spec, metadata } = await world.read(work);
          return { spec, annotations: { ...metadata.annotations } };
        };
        const before = await stored();

        await world.type('stop --all');
        await world.type('stop --all');
        expect(await world.type('resume --all')).to.include(`kubectl cslb resume ${work.selection} `);
        expect(await world.startsWork()).to.equal(false);
        expect(await stored()).to.deep.equal(before);

        const printed = (await world.type('stop --all')).match(/(?<=^ {2}kubectl cslb )resume .*/gm) ?? [];
        expect(printed).to.have.lengthOf(1);
        for (const words of printed) await world.type(words);
        expect(await world.startsWork()).to.equal(false);
        expect(await stored()).to.deep.equal(before);

        await world.type(`resume ${work.selection}`);
        expect(await world.startsWork()).to.equal(true);
      });
    }
  }

  for (const [how, park] of Object.entries(PARKINGS).filter(([how]) => !how.includes('patch'))) {
    it(`keep a reboot suspended by ${how}, if the stop was made without the plugin`, async () => {
      const world = await open();
      await park(world, REBOOT_WORK);
      const stop = { metadata: { annotations: { 'pve-cslb.io/stopped': '2026-01-05T12:00:00Z' } } };
      await world.patch(POLICY_WORK.kind, 'lab', stop);
      await world.patch(REBOOT_WORK.kind, 'work', stop);
      await world.type('resume --all');
      expect(await world.startsWork()).to.equal(false);
      expect((await world.policy('lab')).status).to.not.have.property('suspension');
    });
  }

  for (const [how, park] of Object.entries(PARKINGS)) {
    it(`keep a reboot suspended by ${how}, if the stop is ended without the plugin`, async () => {
      const world = await open();
      await park(world, REBOOT_WORK);
      await world.type('stop --all');
      const end = { metadata: { annotations: { 'pve-cslb.io/stopped': null } } };
      await world.patch(REBOOT_WORK.kind, 'work', end);
      expect(await world.startsWork()).to.equal(false);
      await world.type('resume --maintenance work');
      expect(await world.startsWork()).to.equal(true);
    });
  }

  for (const [how, park] of Object.entries(PARKINGS)) {
    it(`keep a reboot suspended by ${how}, if only the policy was stopped, and resume --all is repeated`, async () => {
      const world = await open();
      await park(world, REBOOT_WORK);
      const stop = { metadata: { annotations: { 'pve-cslb.io/stopped': '2026-01-05T12:00:00Z' } } };
      await world.patch(POLICY_WORK.kind, 'lab', stop);
      for (const _ of ['first', 'second']) {
        expect(await world.type('resume --all')).to.include('kubectl cslb resume --maintenance work');
        expect(await world.startsWork()).to.equal(false);
      }
    });
  }

  it('keep a reboot suspended that a user has created during the stop', async () => {
    const world = await open();
    await world.type('stop --all');
    await world.create(REBOOT_WORK, { suspend: true });
    await world.type('resume --all');
    expect(await world.startsWork()).to.equal(false);
    expect((await world.policy('lab')).status).to.not.have.property('suspension');
  });

  for (const [origin, metadata] of Object.entries({ kubectl: {}, Git: FROM_GIT })) {
    it(`keep a reboot from ${origin} suspended that a user has suspended during the stop`, async () => {
      const world = await open();
      await world.createStopped(REBOOT_WORK, metadata);
      await world.type('suspend --maintenance work');
      await world.type('resume --all');
      expect(await world.startsWork()).to.equal(false);
    });

    it(`let a reboot from ${origin} go on that only the stop has held`, async () => {
      const world = await open();
      await world.createStopped(REBOOT_WORK, metadata);
      expect(await world.startsWork()).to.equal(false);
      await world.type('resume --all');
      expect(await world.startsWork()).to.equal(true);
    });
  }

  it('do not keep a user from starting a suspended reboot by its name during the stop', async () => {
    const world = await open();
    await world.create(REBOOT_WORK, { suspend: true });
    await world.type('stop --all');
    await world.type('resume --maintenance work');
    expect(await world.startsWork()).to.equal(true);
  });
});
