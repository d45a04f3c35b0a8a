// @extended: It is slow.
import { expect } from 'chai';
import { createBalanceWorld } from '../../../support/commands/balance-world.ts';

const HOUR_MS = 3_600_000;

describe('a run of cslb balance', () => {
  it('stores a sample of the loads for cslb history', async () => {
    const world = createBalanceWorld();
    await world.run();

    expect(world.status).to.include.keys('nodes').and.to.have.property('loadSeries').with.lengthOf(1);
  });

  it('reports a migration that failed, and executes the others', async () => {
    const world = createBalanceWorld();
    world.proxmox.course(100, { exitStatus: 'migration aborted', errorText: 'no space left' });
    const result = await world.run();

    expect(result).to.deep.equal({ isGood: false, message: '1 of 2 migrations succeeded.' });
    expect(world.warnings.join('')).to.include('qemu/100').and.to.include('no space left');
  });

  it('tolerates an outage while its migrations are in flight', async () => {
    const world = createBalanceWorld();
    world.proxmox.fail('readTask', 'Unreachable', 4);
    const result = await world.run();

    expect(result).to.deep.equal({ isGood: true, message: '2 of 2 migrations succeeded.' });
    expect(world.warnings).to.have.lengthOf(1);
  });

  it('gives up after a long outage, and the next run continues', async () => {
    const world = createBalanceWorld();
    world.proxmox.fail('readTask', 'Unreachable', 10);
    const error = await world.run().then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    const inFlight = world.status.migrations?.length;
    const next = await world.run();

    expect(error).to.have.property('code', 'Unreachable');
    expect(inFlight).to.be.above(0);
    expect(next?.isGood).to.equal(true);
    expect(world.violations).to.deep.equal([]);
    expect(new Set(world.proxmox.tasks.map(({ vmid }) => vmid)).size).to.equal(world.proxmox.tasks.length);
  });

  it('ends immediately when it cannot start', async () => {
    const world = createBalanceWorld();
    world.proxmox.quorate = false;
    const error = await world.run().then(
      () => undefined,
      (thrown: unknown) => thrown,
    );

    expect(error).to.have.property('code', 'NotQuorate');
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('does not wait for a migration that is overdue, and starts nothing beside it', async () => {
    const world = createBalanceWorld();
    world.proxmox.course(100, { milliseconds: 5 * HOUR_MS });
    const late = await world.run();
    const requests = world.proxmox.requests.length;
    const still = await world.run();
    await world.advance(5 * HOUR_MS);
    const ended = await world.run();

    expect(late?.isGood).to.equal(false);
    expect(late?.message).to.include('1 migration in flight, longer than it should be');
    expect(still?.isGood).to.equal(false);
    expect(world.proxmox.requests).to.have.lengthOf(requests);
    expect(ended?.isGood).to.equal(true);
  });

  it('migrates nothing while an excluded node is probably misspelled', async () => {
    const world = createBalanceWorld({ flags: { 'exclude-node': ['PVE-1'] } });
    const error = await world.run().catch((thrown: unknown) => thrown);

    expect(error).to.include({
      code: 'InvalidInput',
      message:
        'The exclusions have entries that match nothing: PVE-1 (did you mean pve1?). Correct or remove them.',
    });
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('continues without the excluded guests and nodes that are gone, and names them', async () => {
    const world = createBalanceWorld({ flags: { 'exclude-node': ['pve9'], 'exclude-vmid': ['999'] } });
    const result = await world.run();

    expect(result?.isGood).to.equal(true);
    expect(world.proxmox.requests).to.have.lengthOf(2);
    expect(world.warnings).to.deep.equal([
      'Warning: In the exclusions, `nodes` has an entry that matches no node: pve9; `vmids` has an entry that matches no guest: 999.\n',
    ]);
  });

  it('evaluates the cluster once, however long its migrations take', async () => {
    const world = createBalanceWorld();
    for (const vmid of [100, 200]) world.proxmox.course(vmid, { milliseconds: HOUR_MS });
    await world.run();

    expect(world.status.evaluation?.result).to.equal('Imbalanced');
    expect(world.proxmox.requests).to.have.lengthOf(2);
  });
});
