import { expect } from 'chai';
import { createHaWorld } from '../../../../../support/policies/ha-worlds.ts';
import {
  expectConsistentRecord,
  history,
  inFlight,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../../../support/policies/policy-world.ts';
import { createSerialPolicyWorld } from '../../../../../support/policies/serial-policy-world.ts';

const MINUTE_MS = 60_000;

/** The first node to receive a guest does not answer from then on. */
function dieOnArrival({ proxmox }: PolicyWorld): void {
  proxmox.onCall = () => {
    const [request] = proxmox.requests;
    if (request && proxmox.guests.get(request.vmid)?.node === request.target)
      proxmox.unreachable.add(request.target);
  };
}

describe('when the target stops responding just after the guest has arrived,', () => {
  for (const [how, begin] of [
    ['the operator', createSerialPolicyWorld],
    ['HA', createHaWorld],
  ] as const) {
    it(`a migration by ${how} ends with the outcome Unknown, and balancing continues on the other nodes`, async () => {
      const world = begin();
      dieOnArrival(world);
      expect(await world.run(20 * MINUTE_MS, () => history(world).length === 2)).to.equal(true);
      expect(outcomes(world)).to.deep.equal(['100 Unknown', '200 Succeeded']);
      expect(history(world)[1]?.message).to.contain('pve3 does not respond: look for the guest there');
      expectConsistentRecord(world);
    });

    it(`a migration by ${how} succeeds if the target responds again within minutes @extended`, async () => {
      const world = begin();
      dieOnArrival(world);
      await world.run(4 * MINUTE_MS);
      expect(inFlight(world)).to.have.lengthOf(1);
      world.proxmox.onCall = () => undefined;
      world.proxmox.unreachable.clear();
      await world.run(MINUTE_MS);
      expect(outcomes(world)[0]).to.equal('100 Succeeded');
    });
  }
});

describe('when the source goes offline midway,', () => {
  for (const [how, begin] of [
    ['the operator', createSerialPolicyWorld],
    ['HA', createHaWorld],
  ] as const) {
    it(`a migration by ${how} ends with the outcome Unknown, and balancing continues on the other nodes @extended`, async () => {
      const world = begin();
      world.proxmox.course(100, { milliseconds: 24 * 60 * MINUTE_MS });
      await world.run(30_000);
      world.proxmox.unreachable.add('pve1');
      await world.run(20 * MINUTE_MS);
      expect(outcomes(world), 'while it only hangs').to.deep.equal([]);
      world.proxmox.offline.add('pve1');
      expect(await world.run(20 * MINUTE_MS, () => history(world).length === 2)).to.equal(true);
      expect(outcomes(world)).to.deep.equal(['100 Unknown', '200 Succeeded']);
      expect(history(world)[1]?.message).to.contain(
        'pve1 went offline during the migration: find out where the guest is',
      );
    });
  }
});

describe('the migration of an HA guest', () => {
  for (const status of ['paused', 'stopped']) {
    it(`fails, and the target is listed as failing, if the guest stays ${status} there`, async () => {
      const world = createHaWorld();
      await world.run(MINUTE_MS, () => world.proxmox.requests.length > 0);
      const vm = world.proxmox.guests.get(100);
      if (vm) vm.status = status;
      expect(await world.run(20 * MINUTE_MS, () => history(world).length > 0)).to.equal(true);
      expect(history(world)[0]).to.include({ vmid: 100, outcome: 'Failed' });
      expect(world.policy().status?.failingTargets).to.have.lengthOf(1);
    });
  }
});
