import { expect } from 'chai';
import type { GuestImpact } from '../../../../../../src/proxmox/tasks/migration-log.ts';
import { history, inFlight, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';
import { createSerialPolicyWorld } from '../../../../../support/policies/serial-policy-world.ts';

const MINUTE_MS = 60_000;
const pause = (milliseconds: number): GuestImpact => ({ downtime: { type: 'qemu', milliseconds } });

/** Lets the task logs of guest 100, which Cslb moves first, report an impact. */
function withImpact(world: PolicyWorld, impact: () => GuestImpact): PolicyWorld {
  const { readTask } = world.proxmox;
  world.proxmox.readTask = async (upid, signal) => ({
    ...(await readTask(upid, signal)),
    ...(upid.includes(':qmigrate:100:') && impact()),
  });
  world.setCluster('Ready');
  return world;
}

const eventsOf = ({ events }: PolicyWorld, wanted: string) =>
  events.filter(({ reason }) => reason === wanted);
const listed = (world: PolicyWorld) => world.policy().status?.hardToMigrate?.map(({ vmid }) => vmid) ?? [];

describe('the downtime of a migration', () => {
  for (const [milliseconds, downtime, harmed] of [
    [45, '45ms', []],
    [9_400, '9.4s', [100]],
  ] as const) {
    it(`is recorded ${harmed.length > 0 ? 'with' : 'without'} a LongDowntime warning if it is ${downtime}`, async () => {
      const world = withImpact(createSerialPolicyWorld(), () => pause(milliseconds));
      await world.run(MINUTE_MS);
      expect(history(world).at(-1)).to.include({ vmid: 100, outcome: 'Succeeded', downtime });
      expect(eventsOf(world, 'MigrationSucceeded')[0]?.message).to.include(`Downtime: ${downtime}.`);
      expect(eventsOf(world, 'LongDowntime')).to.have.lengthOf(harmed.length);
      expect(listed(world)).to.deep.equal(harmed);
      expect(world.violations).to.deep.equal([]);
    });
  }

  it("keeps the guest in the policy's status.hardToMigrate if it was long, even after the maintenance that moved the guest is deleted @extended", async () => {
    const world = withImpact(createPolicyWorld(3, 1), () => pause(9_400));
    world.apply('lab', { spec: { mode: 'DryRun', interval: '1m' } });
    world.maintain({ action: 'Drain', nodes: ['pve1'] }, 'drain');
    await world.run(5 * MINUTE_MS);
    world.removeMaintenance('drain');
    await world.run(5 * MINUTE_MS);
    expect(listed(world)).to.deep.equal([100]);
    expect(world.violations).to.deep.equal([]);
  });
});

describe('a migration that does not converge', () => {
  it('is reported with the pause that Proxmox now allows instead of a progress, causes one warning, and keeps running', async () => {
    let impact: GuestImpact = { allowedDowntimeMs: 100 };
    const world = withImpact(createSerialPolicyWorld(), () => impact);
    world.proxmox.course(100, { milliseconds: 10 * MINUTE_MS });
    await world.run(MINUTE_MS);
    expect(inFlight(world)[0]).to.have.property('progress');
    impact = { notConverging: true, allowedDowntimeMs: 12_800 };
    await world.run(MINUTE_MS);
    impact = {};
    world.restart();
    await world.run(MINUTE_MS);
    expect(inFlight(world)[0])
      .to.include({ state: 'Running', notConverging: true })
      .and.not.have.property('progress');
    expect(messageOf(world, 'Ready')).to.include(
      'qemu/100 is not converging within the allowed downtime of 12.8s, so Proxmox VE slows the VM down',
    );
    expect(eventsOf(world, 'MigrationNotConverging')).to.have.lengthOf(1);
  });

  it('is not tried again for 30 days after a user has stopped it, even with historyLimit: 0 @extended', async () => {
    const world = withImpact(
      createSerialPolicyWorld({ historyLimit: 0, interval: '24h', tolerance: '1%' }),
      () => ({ notConverging: true }),
    );
    world.proxmox.course(100, { exitStatus: 'migration problems', moves: false });
    await world.run(MINUTE_MS);
    world.restart();
    await world.run(29 * 24 * 60 * MINUTE_MS);
    expect(world.proxmox.requests.filter(({ vmid }) => vmid === 100)).to.have.lengthOf(1);
    expect(listed(world)).to.deep.equal([100]);
    world.apply('lab', { spec: { mode: 'DryRun', interval: '24h' } });
    await world.run(3 * 24 * 60 * MINUTE_MS);
    expect(listed(world)).to.deep.equal([]);
  });
});
