// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import { setRequestedState } from '../../../simulator/ha/requests.ts';
import { actAsUser } from '../../../simulator/ha/user-actions.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';
import { guestOf, wait } from '../../support/simulator/world.ts';

function openHaGuest() {
  const cluster = createWorld({
    guests: [{ vmid: 100, node: 'pve1', type: 'qemu', cpus: 2, memory: '4Gi', ha: {} }],
  });
  return { cluster, guest: guestOf(cluster, 100) };
}

describe("the simulator's HA manager", () => {
  for (const [seconds, status] of [
    [2, 'stopped'],
    [20, 'running'],
  ] as const)
    it(`leaves a VM ${status} whose start is requested ${seconds} seconds after its stop`, () => {
      const { cluster, guest } = openHaGuest();
      actAsUser(cluster, guest, 'stop');
      wait(cluster, seconds);
      const start = actAsUser(cluster, guest, 'start');
      wait(cluster, 120);
      expect([start.exitStatus, guest.status, guest.stops.length]).to.deep.equal(['OK', status, 1]);
    });

  it('refuses a start in the error state until it has read that the guest is disabled', () => {
    const { cluster, guest } = openHaGuest();
    Object.assign(guest, { status: 'stopped' });
    Object.assign(guest.service ?? {}, { state: 'error' });
    const start = actAsUser(cluster, guest, 'start');
    wait(cluster, 2);
    expect(start.exitStatus).to.include('must be disabled');
    setRequestedState(guest, 'disabled');
    expect(() => setRequestedState(guest, 'started')).to.throw('must be disabled');
    wait(cluster, 10);
    setRequestedState(guest, 'started');
    wait(cluster, 30);
    expect(guest.status).to.equal('running');
  });
});
