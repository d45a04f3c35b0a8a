// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import {
  COMPANIONS,
  createGroupWorld,
  GROUP,
  guestsInCooldown,
  runToTheEnd,
} from '../../../../support/policies/ha-worlds.ts';
import { callsUpTo } from '../../../../support/policies/killable-calls.ts';
import {
  expectConsistentRecord,
  history,
  messageOf,
  outcomes,
} from '../../../../support/policies/policy-assertions.ts';
import { sampledKills, sampledMoments, sampledRuns } from '../../../../support/properties/searches.ts';
import type { TaskScript } from '../../../../support/proxmox-cluster/fake-task.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;

describe('guests that HA moves together', () => {
  it('get one migrate request and at most one history entry, whenever the status is wiped @sampled', async () => {
    for (const at of sampledMoments(100, 80_000, 1_300)) {
      const world = createGroupWorld();
      await world.run(at);
      world.wipeStatus();
      expect(await runToTheEnd(world), `wiped at ${at}`).to.equal(true);
      expect(world.violations, `wiped at ${at}`).to.deep.equal([]);
      expect(world.proxmox.requests, `wiped at ${at}`).to.have.lengthOf(1);
      const recorded = history(world).flatMap(({ vmid, companions = [] }) => [
        vmid,
        ...companions.map((each) => each.vmid),
      ]);
      expect(recorded, `wiped at ${at}`).to.have.lengthOf(new Set(recorded).size);
      expect(messageOf(world, 'Ready'), `wiped at ${at}`).to.not.contain('Another client');
    }
  });

  it('are followed to a successful end, whenever the operator restarts during their migration @sampled', async () => {
    for (const at of sampledMoments(500, 90_000, 3_500)) {
      const world = createGroupWorld();
      const slow: TaskScript = { milliseconds: 40 * SECOND_MS };
      world.proxmox.course(102, slow);
      await world.run(at);
      world.restart();
      expect(await runToTheEnd(world), `restarted at ${at}`).to.equal(true);
      expect(outcomes(world), `restarted at ${at}`).to.deep.equal(['100 Succeeded']);
      expectConsistentRecord(world);
    }
  });

  it('get the outcome Succeeded only if all are on the target, whatever HA does and whenever the operator is killed @sampled', async () => {
    const fate = fc.record({
      course: fc.constantFrom('Moves', 'Drops', 'MovesBack', 'Errs'),
      seconds: fc.integer({ min: 1, max: 200 }),
      exitStatus: fc.constantFrom('OK', 'OK', 'migration aborted', 'WARNINGS: 1'),
    } satisfies Record<string, fc.Arbitrary<unknown>>);
    const deaths = fc.array(fc.integer({ min: 1, max: 60 }), { maxLength: 3 });
    await fc.assert(
      fc.asyncProperty(fc.tuple(fate, fate, fate), deaths, async (fates, calls) => {
        const world = createGroupWorld({ stabilization: { guestCooldown: '24h' } });
        // The guests have run for longer than the cooldown.
        for (const guest of world.proxmox.guests.values()) guest.startTime -= 86_400 * SECOND_MS;
        for (const [index, { course, seconds, exitStatus }] of fates.entries()) {
          world.proxmox.haCourse(100 + index, course);
          world.proxmox.course(100 + index, { milliseconds: seconds * SECOND_MS, exitStatus });
        }
        for (const at of calls) {
          world.crashAt({ at, when: at % 2 === 0 ? 'Before' : 'After' });
          const from = world.ioCalls;
          await world.run(MINUTE_MS, () => world.ioCalls >= from + at);
        }
        const ended = () => outcomes(world).some((outcome) => !outcome.endsWith(' NotStarted'));
        expect(await world.run(HOUR_MS, ended), 'ended').to.equal(true);
        expectConsistentRecord(world);
        expect(world.proxmox.requests).to.have.lengthOf(1);
        const entry = history(world)[0];
        const arrived = GROUP.every((vmid) => {
          const guest = world.proxmox.guests.get(vmid);
          return guest?.node === entry?.target && guest?.haState === 'started';
        });
        expect(entry?.outcome === 'Succeeded', `${entry?.outcome}: ${entry?.message}`).to.equal(arrived);
        expect(guestsInCooldown(world)).to.deep.equal(GROUP);
      }),
      sampledRuns(60),
    );
  });

  it('are migrated and recorded exactly once if the operator is killed after any one call @sampled', async () => {
    const undisturbed = createGroupWorld();
    expect(await runToTheEnd(undisturbed)).to.equal(true);
    for (const at of sampledKills(callsUpTo(undisturbed.ioCalls), undisturbed.ioWrites)) {
      const world = createGroupWorld();
      world.crashAt({ at, when: 'After' });
      expect(await runToTheEnd(world), `balanced after a crash at ${at}`).to.equal(true);
      expectConsistentRecord(world);
      const ended = outcomes(world).filter((outcome) => outcome !== '100 NotStarted');
      expect(ended, `crash at ${at}`).to.deep.equal(['100 Succeeded']);
      for (const { companions } of history(world)) expect(companions).to.deep.equal(COMPANIONS);
      expect(guestsInCooldown(world), `crash at ${at}`).to.deep.equal(GROUP);
    }
  });
});
