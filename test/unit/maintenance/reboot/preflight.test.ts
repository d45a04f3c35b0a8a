import { expect } from 'chai';
import { quorumOf } from '../../../support/balancing/cluster-services.ts';
import {
  addManualGuest,
  BOUND,
  boundWorld,
  expectCleanEnd,
  freezeInventory,
  MINUTE,
  outdatedWorld,
  PVE1,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';
import { guestsOn, maintenanceCondition, stateOf } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';

/**
 * Changes the world once, after the reboot's intent is stored and before its preflight check reads anything.
 */
function afterIntent(world: PolicyWorld, change: () => void): void {
  world.proxmox.onCall = () => {
    if (stateOf(world, 'pve1') !== 'Rebooting') return;
    world.proxmox.onCall = () => undefined;
    change();
  };
}

function hideCeph({ proxmox }: PolicyWorld): void {
  proxmox.power.stake = { ceph: { kind: 'Unreadable', detail: 'timeout' } };
}

describe('a maintenance', () => {
  it('notes a guest that appears just before the reboot request, and starts that guest after the reboot @extended', async () => {
    const world = boundWorld();
    afterIntent(world, () => addManualGuest(world, 902));
    world.maintain(PVE1);
    await expectCleanEnd(world);
    expect(world.proxmox.power.starts).to.deep.equal([BOUND, 902]);
  });

  it('does not start a guest after the reboot if the guest was already stopped just before it', async () => {
    const world = boundWorld();
    world.proxmox.addGuest(903, 'pve1', { status: 'stopped' });
    world.maintain(PVE1);
    await runUntil(world, 'Done');
    expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
  });

  for (const [what, change] of [
    ['the quorum is lost', ({ proxmox }: PolicyWorld) => Object.assign(proxmox, { quorate: false })],
    ['Ceph becomes unreadable', hideCeph],
    [
      'a person takes the lock',
      ({ proxmox }: PolicyWorld) => Object.assign(proxmox.power, { lock: 'not tonight' }),
    ],
  ] as const) {
    it(`does not request the reboot if ${what} after the decision to reboot was stored`, async () => {
      const world = boundWorld();
      afterIntent(world, () => change(world));
      world.maintain(PVE1);
      await world.run(10 * MINUTE);
      expect(guestsOn(world, 'pve1')).to.deep.equal([BOUND]);
      expect(world.proxmox.power.requests).to.deep.equal([]);
      expect(world.maintenance().status).not.to.have.property('reboot');
      expect(world.proxmox.power.lock).not.to.contain('pve1 reboots');
    });
  }

  it('completes even if a failed preflight check has left the lock announcing a reboot that was never requested @extended', async () => {
    const world = boundWorld();
    const { proxmox } = world;
    proxmox.onCall = () => {
      if (!proxmox.power.lock?.startsWith('pve1 reboots')) return;
      proxmox.onCall = () => undefined;
      proxmox.fail('readRebootLock', 'Unreachable', 2);
    };
    world.maintain({ ...PVE1, timeouts: { reboot: '5m' } });
    await expectCleanEnd(world);
  });

  it('does not request the reboot if the inventory is older than the decision to reboot', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Drained');
    await freezeInventory(world);
    world.proxmox.offline.add('pve3');
    world.proxmox.power.stake = { quorum: quorumOf(['pve1', 'pve2', 'pve3']) };
    await world.clock.advance(MINUTE);
    await world.run(MINUTE);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False DataIncomplete');
    expect(world.proxmox.power.requests).to.deep.equal([]);
  });

  it('does not continue a drain after a suspension if Ceph has become unreadable meanwhile @extended', async () => {
    const world = outdatedWorld(4);
    world.maintain(PVE1);
    await runUntil(world, 'Draining');
    world.maintain({ ...PVE1, suspend: true });
    await world.run(5 * MINUTE);
    const left = guestsOn(world, 'pve1');
    hideCeph(world);
    world.maintain(PVE1);
    await world.run(10 * MINUTE);
    expect(guestsOn(world, 'pve1')).to.deep.equal(left).and.have.lengthOf.above(0);
  });

  it('counts only one reboot request although the operator is killed three times just after taking the lock', async () => {
    const world = outdatedWorld(0);
    let kills = 0;
    world.proxmox.onCall = (call) => {
      if (call !== 'takeRebootLock' || world.proxmox.power.lock !== undefined || kills === 3) return;
      kills += 1;
      void world.clock.sleep(5_000).then(() => {
        world.proxmox.power.lock = undefined;
        world.restart();
      });
    };
    world.maintain(PVE1);
    await runUntil(world, 'Settling');
    expect(kills).to.equal(3);
    expect(world.maintenance().status?.reboot?.requests).to.equal(1);
  });

  it('stalls with the reason InvalidSpec, and sends Proxmox no request, if this version does not know its action', async () => {
    const world = outdatedWorld();
    world.maintain(PVE1);
    const { spec, ...object } = world.maintenance();
    world.api.put({ ...object, spec: { ...spec, action: 'PowerOff' } });
    await world.run(10 * MINUTE);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True InvalidSpec');
    expect(world.proxmox.calls).to.deep.equal([]);
  });
});
