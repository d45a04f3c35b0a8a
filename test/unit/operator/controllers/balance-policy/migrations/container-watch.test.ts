import { expect } from 'chai';
import { expectConsistentRecord } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE = 60_000;

/** A policy that has just failed to migrate container 400. */
async function failed(spec: object = {}): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  for (const vmid of [...world.proxmox.guests.keys()]) {
    if (vmid < 107) world.proxmox.removeGuest(vmid);
  }
  for (let vmid = 400; vmid < 408; vmid += 1) world.proxmox.addGuest(vmid, 'pve1', { type: 'lxc' });
  world.proxmox.course(400, { exitStatus: 'migration aborted', errorText: 'container did not stop' });
  world.apply('lab', { spec: { interval: '1h', migration: { containers: 'Restart' }, ...spec } });
  const ended = () => world.events.some(({ reason }) => reason === 'MigrationFailed');
  expect(await world.run(10 * MINUTE, ended)).to.equal(true);
  return world;
}

function stop(world: PolicyWorld): void {
  Object.assign(world.proxmox.guests.get(400) ?? {}, { status: 'stopped' });
}

function warnings(world: PolicyWorld): readonly string[] {
  return world.events.filter(({ reason }) => reason === 'ContainerStopped').map(({ message }) => message);
}

describe('a container whose migration failed', () => {
  it('is started again, and reported once, if it stops minutes later', async () => {
    const world = await failed();
    await world.run(4 * MINUTE);
    expect(warnings(world)).to.deep.equal([]);
    stop(world);
    await world.run(5 * MINUTE);

    expect(warnings(world)).to.have.lengthOf(1);
    expect(world.proxmox.power.starts).to.deep.equal([400]);
    expectConsistentRecord(world);
  });

  it('is left to HA if it is an HA guest, and reported if still stopped after a minute', async () => {
    const world = await failed();
    stop(world);
    Object.assign(world.proxmox.guests.get(400) ?? {}, { haManaged: true });
    await world.run(0.9 * MINUTE);
    expect(warnings(world)).to.deep.equal([]);
    await world.run(MINUTE);
    expect(warnings(world).join()).to.contain('`pct start 400`');
    expect(world.proxmox.power.starts).to.deep.equal([]);
  });

  it('is not started if a user has stopped it', async () => {
    const world = await failed();
    stop(world);
    world.proxmox.downCauses.set(400, { kind: 'Intended', user: 'root@pam' });
    await world.run(5 * MINUTE);
    expect(warnings(world)).to.deep.equal([]);
    expect(world.proxmox.power.starts).to.deep.equal([]);
  });

  it('is still watched with historyLimit: 0', async () => {
    const world = await failed({ historyLimit: 0 });
    expect(world.policy().status?.history).to.deep.equal([]);
    stop(world);
    await world.run(5 * MINUTE);
    expect(warnings(world)).to.have.lengthOf(1);
  });

  it('is still watched after the operator restarts', async () => {
    const world = await failed();
    world.restart();
    stop(world);
    await world.run(2 * MINUTE);

    expect(warnings(world)).to.have.lengthOf(1);
  });

  it('is no longer watched once it has kept running for ten minutes', async () => {
    const world = await failed();
    await world.run(15 * MINUTE);
    const reads = world.proxmox.calls.filter((call) => call === 'readGuest').length;
    stop(world);
    await world.run(10 * MINUTE);

    expect(world.proxmox.calls.filter((call) => call === 'readGuest')).to.have.lengthOf(reads);
    expect(warnings(world)).to.deep.equal([]);
  });
});
