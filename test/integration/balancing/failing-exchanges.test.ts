// @extended: It is slow.
import { expect } from 'chai';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import {
  type BalancedCluster,
  balancedClusters,
  HOUR_MS,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { BUSY, fullCluster, highest, moves } from '../../support/closed-loop/full-cluster.ts';
import { container, nodes } from '../../support/maintenance/ordinary-clusters.ts';

const GIB = 2 ** 30;
const FAILED = 'migration aborted';
const UNDONE = ['100 to pve2: OK', `102 to pve1: ${FAILED}`, '100 to pve1: OK'];
const RETRY =
  'Once the cause is fixed, run `kubectl annotate --overwrite --field-manager cslb -n lab bpol soak pve-cslb.io/retry-nodes="$(date)"`.';
/** With this interval, whatever happens within minutes has not waited for the next evaluation. */
const SLOW = { interval: '30m' };
const ONE_PARTNER = { ...SLOW, exclusions: { vmids: [103] } };

/** Makes every matching migration fail. Returns a function that repairs them. */
function failAlways(world: BalancedCluster, fails: (vmid: number, target: string) => boolean): () => void {
  let isBroken = true;
  world.proxmox.cluster.tasks.onStart(({ migration }) => {
    if (isBroken && migration && fails(migration.vmid, migration.target))
      world.proxmox.control.failNextMigration(migration.vmid, FAILED);
  });
  return () => {
    isBroken = false;
  };
}

const isQuiet = (vmid: number) => !BUSY.includes(vmid);
const isRelieved = (world: BalancedCluster) => highest(world, 'memory') < 0.89;
const message = (world: BalancedCluster) => world.condition('Ready')?.message;
const retry = (world: BalancedCluster) => world.edit({ annotations: { [RETRY_NODES]: 'now' } });
const untilMigrationsEnd = (world: BalancedCluster, count: number) =>
  world.pass(3 * MINUTE_MS, () => world.migrations()[count - 1]?.exitStatus !== undefined);

describe('a node that an exchange has overfilled', () => {
  const start = balancedClusters();

  it('is relieved by the return of its guest before a second failure can close the busy node', async () => {
    const world = await start(fullCluster({ quietPerNode: 4 }), SLOW);
    failAlways(world, isQuiet);

    await world.pass(90_000);

    expect(moves(world)).to.deep.equal(UNDONE);
    expect(isRelieved(world)).to.equal(true);
  });

  it('is relieved by a move to a third node that has room, rather than by the return', async () => {
    const world = await start(fullCluster(), SLOW);
    failAlways(world, (_, target) => target === 'pve1');
    await untilMigrationsEnd(world, 1);

    world.proxmox.control.setGuestStatus(203, 'stopped');
    await world.pass(2 * MINUTE_MS);

    expect(moves(world).slice(0, 3)).to.deep.equal([...UNDONE.slice(0, 2), '100 to pve3: OK']);
  });

  describe('whose guest fails to return too', () => {
    async function stuck() {
      const world = await start(fullCluster(), SLOW);
      const repair = failAlways(world, (_, target) => target === 'pve1');
      await world.pass(3 * MINUTE_MS);
      repair();
      return world;
    }

    it('is named in the status, with the end of the wait and a command that relieves it at once', async () => {
      const world = await stuck();
      expect(message(world))
        .to.match(
          /^The migration of vm-100 \(100\) to pve1 has failed: simulated failure\. An exchange of guests has stopped halfway, and has left the memory of pve2 too full \(see relieveAbove\)\. After failed migrations, guest 100 may not return to pve1 until 2026-01-05T00:1\d:\d\dZ\./,
        )
        .and.include(RETRY);
      expect(message(world)?.match(/retry-nodes/g)).to.have.length(1);

      retry(world);

      expect(await world.pass(MINUTE_MS, () => isRelieved(world))).to.equal(true);
    });

    it('is relieved within a minute of the named time, which does not include guestCooldown', async () => {
      const world = await stuck();
      const named = Date.parse(/until (\S+)\./.exec(message(world) ?? '')?.[1] ?? '');

      await world.pass(12 * MINUTE_MS);

      expect(world.migrations()[3]?.startedAt).to.be.within(named, named + MINUTE_MS);
      expect(isRelieved(world)).to.equal(true);
    });
  });

  it("is relieved a minute later if the return's preflight check fails at first", async () => {
    const world = await start(fullCluster(), ONE_PARTNER);
    failAlways(world, isQuiet);
    // Only the preflight check sees a request that HA has not picked up.
    const request = { node: 'pve2', type: 'hamigrate', id: '100', user: 'root@pam', durationMs: 0 };
    world.proxmox.cluster.tasks.onStart(
      ({ migration }) => migration?.vmid === 102 && world.proxmox.control.runTask(request),
    );
    await world.pass(MINUTE_MS);
    expect(message(world)).to.include('None of the planned migrations could start');

    await world.pass(90_000);

    expect(moves(world)).to.deep.equal(UNDONE);
  });

  it('is relieved if the guest is a container that fills its memory only minutes after its restart', async () => {
    const spec = { ...ONE_PARTNER, migration: { containers: 'Restart' } };
    const world = await start(fullCluster({ kind: container }), spec);
    failAlways(world, isQuiet);
    await world.pass(10 * MINUTE_MS, () => moves(world).length > 0);
    world.proxmox.control.setDemand(100, { memory: GIB });
    await world.pass(5 * MINUTE_MS);

    world.proxmox.control.setDemand(100, { memory: 8 * GIB });
    await world.pass(2 * MINUTE_MS);

    expect(moves(world)).to.deep.equal(UNDONE);
  });

  it('is relieved before the exchange that the same plan has for another busy node', async () => {
    const { guests = [], ...scenario } = fullCluster();
    const pair = guests.filter(({ node }) => node !== 'pve3');
    const copies = pair.map((guest) => ({
      ...guest,
      vmid: guest.vmid + 10,
      node: guest.node === 'pve1' ? 'pve3' : 'pve4',
    }));
    const world = await start(
      { ...scenario, nodes: nodes(4, 16, '100Gi'), guests: [...pair, ...copies], judge: {} },
      { ...SLOW, migration: { concurrency: { total: 1 } } },
    );
    failAlways(world, (vmid) => vmid === 102);

    await world.pass(80_000);

    expect(moves(world)).to.deep.equal(UNDONE);
  });
});

describe('an exchange whose second migration has failed before', () => {
  const start = balancedClusters();
  /** pve1 is too full to take a quiet guest first. */
  const oneOrder = () =>
    fullCluster({ memoryOfContainers: (gib, node) => `${node === 'pve1' ? gib + 1.4 : gib}Gi` });
  const succeeded = (world: BalancedCluster) => moves(world).filter((move) => move.endsWith('OK'));

  it('begins with that migration, so that another failure leaves nothing to undo', async () => {
    const world = await start(fullCluster(), ONE_PARTNER);
    failAlways(world, isQuiet);

    await world.pass(65 * MINUTE_MS);

    expect(moves(world)).to.deep.equal([...UNDONE, `102 to pve1: ${FAILED}`]);
  });

  it('does not begin after two failures if it has no other order, and the status says until when and how to retry', async () => {
    const world = await start(oneOrder(), SLOW);
    const repair = failAlways(world, isQuiet);
    await world.pass(70 * MINUTE_MS);
    expect(moves(world)).to.have.length(6);
    expect(message(world))
      .to.match(
        /^The migration of vm-10\d \(10\d\) to pve1 has failed: simulated failure\. The exchange that would relieve the CPU of pve1 ends with moving guest 10\d to pve1\./,
      )
      .and.include('so it does not begin until 2026-01-06T00:')
      .and.include(RETRY);

    repair();
    retry(world);
    await world.pass(3 * MINUTE_MS);

    expect(moves(world).slice(6)).to.have.length(2);
    expect(highest(world, 'cpu')).to.be.below(0.6);
  });

  it('finds the one partner that can migrate, although the others leave their backoff first', async () => {
    const world = await start(fullCluster({ quietPerNode: 3 }), SLOW);
    failAlways(world, (vmid) => isQuiet(vmid) && vmid !== 107);

    await world.pass(4 * HOUR_MS, () => succeeded(world).length === 4);

    expect(highest(world, 'cpu')).to.be.below(0.6);
  });

  for (const [situation, scenario, spec, migrations, successes] of [
    ['its only partner', fullCluster(), ONE_PARTNER, 10, 2],
    ['both partners', fullCluster(), SLOW, 12, 2],
    ['both partners, and no other order is possible', oneOrder(), SLOW, 6, 4],
  ] as const) {
    it(`costs at most ${migrations} migrations in a day if it always fails with ${situation} @search`, async () => {
      const world = await start(scenario, spec);
      failAlways(world, isQuiet);

      await world.pass(24 * HOUR_MS);

      expect(moves(world).length).to.be.at.most(migrations);
      expect(succeeded(world)).to.have.length(successes);
      expect(isRelieved(world)).to.equal(true);
    });
  }
});
